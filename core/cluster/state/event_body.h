// Event bodies: the content of the messages to subscribers of "cluster", as documented in motet/types.h.
#pragma once

#include <utility>
#include <vector>

#include "core/cluster/state/events.h"
#include "core/local/message/signals.h"

namespace motet {

// Returns the message type of an event.
TypeId type_of(ClusterEvent::Kind kind);

ByteVector encode_event(const ClusterEvent &event);
using EncodedEvents = std::vector<std::pair<TypeId, ByteVector>>;
EncodedEvents encode_events(const std::vector<ClusterEvent> &events);
ByteVector encode_state(const ClusterSnapshot &snapshot);

}  // namespace motet
