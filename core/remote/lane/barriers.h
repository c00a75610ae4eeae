// Barriers tell when certain messages have left a queue in which some messages pass others. A barrier waits for the
// earlier messages of one sender, and for those to one receiver. So a slow receiver holds up no barrier of other
// actors.
//
// Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace motet {

class Barriers {
  public:
    // A sender and a receiver, as numbers; 0: none. If two actors get the same number, a barrier only waits longer.
    using Actors = std::array<uint64_t, 2>;
    static Actors between(uint64_t incarnation_of_sender, std::string_view path_of_receiver);

    // A message enters or leaves the queue. Messages are numbered from 1, in the order in which they enter.
    void add(const Actors &actors, uint64_t message);
    void remove(const Actors &actors, uint64_t message);

    // All messages leave the queue.
    void clear();

    // Sets a barrier behind all messages that are in the queue now. id: chosen by the caller.
    void set(uint64_t id, const Actors &actors) { wait({id, actors, last_}); }

    // Returns the barriers whose messages have left, each once.
    std::vector<uint64_t> take_passed() { return std::exchange(passed_, {}); }

  private:
    struct Barrier {
        uint64_t id;
        Actors actors;
        uint64_t last;  // the message before it
    };

    void wait(const Barrier &barrier);

    std::set<std::pair<uint64_t, uint64_t>> messages_;  // an actor, and the number of a message from or to it
    std::multimap<uint64_t, Barrier> waiting_;          // by the latest message that each waits for
    std::vector<uint64_t> passed_;
    uint64_t last_ = 0;
};

}  // namespace motet
