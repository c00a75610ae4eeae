// Passes a payload with large arrays to another process of this machine, in the segment that it already has.
//
// The sender can still change that segment. So the receiver shares only the pages that hold nothing but elements of
// arrays. It copies all other bytes, and finds the arrays in that copy itself.
// Knows: segments, where the arrays of a payload are. Must never know: connections, receivers.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "core/local/message/message.h"
#include "core/local/message/wire.h"

namespace motet {

// Returns whether payloads of a type can be shared: those of the program, in MessagePack.
bool can_share(TypeId type, std::string_view name);

// Returns the offer of a message, without its number; nothing if it must be sent in pieces.
std::optional<wire::Offer> offer_payload(const Message &message);

// Returns the message that a process offers, with one reference; nullptr if the offer is not valid or cannot be taken.
Message *take_payload(int process, const wire::Offer &offer, TypeId type, size_t size);

}  // namespace motet
