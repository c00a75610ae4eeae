// Room is the question whether a receiver would accept a tell now. ActorRef::check_room() passes it along the way that
// the message would take. See docs/internals/backpressure.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

struct Room {
    // The question.
    size_t size = 0;               // of the payload
    TypeId type = 0;               // 0: only the size is known
    Bytes payload = {};            // if the type is known
    std::string_view entity = {};  // the lasting path of the entity for which it is; mostly empty
    bool waits = false;            // the queues on the way must report their next change to Backpressure

    // What the receivers add to their answer.
    size_t free = SIZE_MAX;             // at most so many messages fit
    std::vector<uint64_t> causes = {};  // the numbers under which the full queues report; only if it waits
    bool needs_payload = false;         // the way depends on the content of the message
    int depth = 0;

    // Notes a full queue, and returns its code.
    Code is_full_at(uint64_t queue, Code code) {
        if (waits) {
            causes.push_back(queue);
        }
        return code;
    }
};

// Returns whether a refusal with this code ends when the receiver has caught up.
constexpr bool is_lack_of_room(Code code) { return code == Code::MAILBOX_FULL || code == Code::QUEUE_FULL; }

// Returns what a station that passes messages on answers, if its next receiver has this answer. It accepts a message
// for one that has stopped or cannot be reached, because another one may take its place.
constexpr Code passed_back(Code code) { return is_lack_of_room(code) || code == Code::TOO_LARGE ? code : Code::OK; }

}  // namespace motet
