// The actor /system/tickets finishes spans for the programs of its node, and answers other nodes that finish a span of
// this one.
//
// A finish first asks the home for its time, and then sends the result. It repeats each question until it has an
// answer. It watches a home that does not answer, and exports the span itself if the home is lost.
//
// Knows: the finishes that wait. Must never know: membership, connections.
#pragma once

#include "core/features/ticket/tickets.h"

namespace motet {

Ptr<const Props> ticket_actor_props(Ptr<Tickets> tickets);

}  // namespace motet
