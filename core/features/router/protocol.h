// Encodes and decodes the messages between users and routers: those that manage a router, and those that contain a
// message for its routees.
#pragma once

#include <optional>
#include <string>

#include "core/features/router/routees.h"
#include "core/local/message/signals.h"

namespace motet {

// Encodes Routees: {routees}.
ByteVector encode_routees(const std::vector<Routee> &routees);

// Returns the path in AddRoutee and RemoveRoutee, {routee}; nothing if the body is malformed.
std::optional<std::string> decode_routee(Bytes body);

// Returns the number in AdjustPoolSize, {change}.
std::optional<int64_t> decode_change(Bytes body);

// Returns the message inside a Broadcast or ConsistentHashableEnvelope, {type, payload, key}, with the sender, trace
// and hops of the outer message. key: the hash of the key, if there is one. Errors: MALFORMED, NO_MEMORY.
struct Unwrapped {
    Envelope *envelope = nullptr;
    std::optional<uint64_t> key;
};
Code unwrap(const Envelope &wrapper, System &system, Unwrapped &inner);

// Returns the hash of the key in the payload of a ConsistentHashableEnvelope; nothing if that is malformed.
std::optional<uint64_t> key_of_wrapper(Bytes wrapper);

}  // namespace motet
