// Publishes and logs the events of an association.
// Knows: their texts and levels. Must never know: when they happen.
#pragma once

#include "core/remote/peer/association.h"

namespace motet {

class Peer;

// Returns whether a peer is a member, or messages of actors wait for it. Otherwise only protocols of the engine try the
// address, such as that of a removed member, and they report what matters themselves.
bool is_needed(const Peer &peer);

// A peer that was not needed and does not answer causes no warning.
void publish_event(const Peer &peer, const Association::Effect &effect, bool was_needed);

}  // namespace motet
