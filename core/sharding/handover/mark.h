// A HandoverMark is the payload of a question to the proxy of another node: the uid of a node, and a secret number. The
// answer contains it, so only the asked node can answer.
#pragma once

#include <cstring>

#include "core/local/message/message.h"

namespace motet {

struct HandoverMark {
    uint64_t node = 0;
    uint64_t number = 0;
    uint64_t state = 0;  // the Assignment::state that the asked node must have; 0: any

    // As the state of an answer: the owner does not run the partition yet, and the node of the mark still has it.
    static constexpr uint64_t kAskThere = UINT64_MAX;

    static HandoverMark read(Bytes payload) {
        HandoverMark mark;
        if (payload.size() == sizeof mark) {
            std::memcpy(&mark, payload.data(), sizeof mark);
        }
        return mark;
    }
    Bytes bytes() const { return {reinterpret_cast<const uint8_t *>(this), sizeof *this}; }
    bool operator==(const HandoverMark &) const = default;
};

}  // namespace motet
