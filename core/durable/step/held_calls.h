// HeldCalls has the calls that wait for earlier posts of their own processes, so that the calls of others can pass.
// Only the turns of its actor use it.
#pragma once

#include <deque>
#include <map>

#include "core/durable/step/incoming_posts.h"

namespace motet::durable {

class HeldCalls {
  public:
    HeldCalls(Cell &actor, IncomingPosts &posts, const Output &output)
        : actor_(actor), posts_(posts), output_(output) {}

    // Takes a message of the mailbox, and returns true, if it must wait. load: see Step::load.
    bool hold(Envelope *message, const std::string &key, uint32_t load);

    // Follows hold(), unless the actor has put the message back.
    void note_taken() { released_ = nullptr; }

    // Notes that a step has ended a post in this line.
    void note_ended(int64_t line);

    bool has_due(uint32_t load) const;

    // Moves a call whose wait is over to the front of the actor's messages. Returns false if there is none. Lost steps
    // can have counted as ended posts, so after another load all calls go back, and must wait anew.
    bool release_one(uint32_t load);

    // Moves all calls to the front of the actor's messages.
    void release_all();

  private:
    struct Line {
        int64_t ended = 0;
        std::deque<std::pair<int64_t, OwnedEnvelope>> calls;  // each waits until so many posts have ended
    };
    bool is_due(const std::pair<const int64_t, Line> &entry) const;

    Cell &actor_;
    IncomingPosts &posts_;
    const Output &output_;
    std::map<int64_t, Line> lines_;
    const Envelope *released_ = nullptr;  // it must not wait for the posts that have come after it
    uint32_t load_ = 0;
};

}  // namespace motet::durable
