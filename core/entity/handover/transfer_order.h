// A node that hands messages over numbers them in their hops. If the next owner changes meanwhile, they take different
// ways, and the last owner restores their order.
#pragma once

#include <string>
#include <vector>

#include "core/local/message/message.h"

namespace motet {

// Returns the hop "NUMBER:NODE:PATH". node: its uid. path: of the actor that hands the message over.
Ptr<const Hop> transfer_hop(uint64_t number, uint64_t node, const std::string &path);

// Sorts the messages that the same node has handed over first under this path, within the places that they have. Others
// stay where they are. Changes nothing if it throws.
void restore_transfer_order(std::vector<Envelope *> &messages, const std::string &path);

}  // namespace motet
