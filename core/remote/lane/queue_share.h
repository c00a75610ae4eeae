// QueueShare counts the bytes that were recently queued for one actor of another node. The last eighth of a queue is
// reserved for actors with few waiting bytes. So a flood of messages to one actor does not block the others. Knows:
// bytes. Must never know: what the queue contains.
#pragma once

#include <cstddef>
#include <cstdint>

namespace motet {

// Returns whether a message to any actor fits in a queue with the limit most. A message that is larger than the common
// part fits if the queue is empty.
inline bool has_common_space(size_t queued, size_t size, size_t most) {
    return queued == 0 ? size <= most : queued + size <= most - most / 8;
}

// Returns whether a message fits in the common or the reserved part. own: the bytes that wait for its actor.
inline bool has_space(size_t queued, size_t size, size_t most, size_t own) {
    return has_common_space(queued, size, most) || (queued + size <= most && own <= most / 64);
}

class QueueShare {
  public:
    // round: how often the whole queue was filled.
    void add(uint32_t round, size_t size) {
        if (round != round_) {
            before_ = round == round_ + 1 ? current_ : 0;
            current_ = 0;
            round_ = round;
        }
        current_ += size;
    }

    // Returns the bytes that may still wait: those of this round and the one before.
    size_t waiting(uint32_t round) const {
        return round == round_ ? before_ + current_ : round == round_ + 1 ? current_ : 0;
    }

  private:
    uint32_t round_ = 0;
    size_t before_ = 0;
    size_t current_ = 0;
};

}  // namespace motet
