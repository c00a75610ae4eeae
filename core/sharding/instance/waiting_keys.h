// WaitingKeys keeps the messages of the keys that wait for their next instance. Each key has its own queue, so that a
// long one costs the other keys of the partition neither time nor room.
//
// An entity that stops returns all messages that it has not handled. If it stops after each one, and each successor got
// them all, the work would grow with the square of their number. So a successor gets portions: the first is twice what
// its predecessor has handled, and each further one is twice as large again.
//
// Knows: the stash of the entities' parent. Must never know: when a key can have an instance.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/local/actor/stash.h"

namespace motet {

// `parent` is the parent of the entities, whose handlers are the only callers.
class WaitingKeys {
  public:
    bool has(std::string_view name) const { return queues_.contains(name); }
    std::vector<std::string> names() const;

    // Appends a message, and always takes it. It has the errors of Stash::push().
    Code add(Cell &parent, const std::string &name, Envelope *message);

    // Takes the messages that entities have returned to the stash. They are older than all others of their keys.
    void take_returned(Cell &parent);

    // The instance of a key on another node has ended, and its messages have arrived. They are older than all others.
    void take_handed_over(const std::string &name);

    // handled: the number of messages that the last instance has handled.
    void begin_portions(const std::string &name, int64_t handled);

    // REQUIRES: has(name), for these three.
    bool exceeds_portion(const std::string &name) const;
    void take_portion(const std::string &name, const std::function<void(Envelope *)> &take);
    void release(const std::string &name);  // moves its messages to the front of the parent's inbox

    // Moves all messages to the stash, from where they go to the next owner of the partition.
    void give_up(Cell &parent);

  private:
    struct Queue {
        Queue(Cell &parent, const std::string &name);

        Stash messages;
        int64_t portion = INT64_MAX;
    };

    std::map<std::string, Queue, std::less<>> queues_;
};

}  // namespace motet
