// BatchAsks has the asks that one handler has taken as a batch, in case that handler fails.
//
// The failure does not say which member has caused it. If the instance continues, each ask without an answer is
// therefore handled again, alone, so that only the faulty one fails. If the instance ends, they all fail. Other
// messages are never repeated, because the engine cannot see whether the handler has finished them.
// Knows: asks, supervision. Must never know: the language of the handler.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "core/local/message/actor_ref.h"

namespace motet {

class Cell;

// Returns whether an error of the handler of a batch is about all its members, and not only the first.
constexpr bool fails_batch(Code code) { return code != Code::UNHANDLED && code != Code::TYPE_MISMATCH; }

class BatchAsks {
  public:
    // Adds the next member. Has no effect on the message.
    void add(const Envelope &member);

    // Repeats or fails the asks that have no answer. Returns the outcome for the actor: the code, or OK if the handler
    // has only noticed that a caller has given up. REQUIRES: a turn of the actor; the code is that of a failure.
    Code fail(Cell &cell, Code code, std::string_view text);

  private:
    struct Destroy {
        void operator()(Envelope *envelope) const { envelope->destroy(); }
    };

    size_t members_ = 0;
    std::vector<std::unique_ptr<Envelope, Destroy>> asks_;
};

// Returns whether a message is repeated after the failure of its batch, so that no other one may join it.
bool comes_alone(const Envelope &message);

}  // namespace motet
