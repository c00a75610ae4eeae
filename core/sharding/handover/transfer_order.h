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

// For a message that is handed over once more, after a host has had it in its right place. Its old number would
// otherwise be sorted among the new ones of the same node.
void forget_transfers(Envelope *message);

// The previous host of a busy entity can hand its messages over only when it has stopped, and by then newer ones wait
// on the next host, or on several. So it marks them. The second function moves the marked messages to the front, and
// the fields of entities before even those, because the first other message of a key would start it without them.
// REQUIRES: the message is addressed to an entity.
void mark_as_oldest(Envelope &message);
void put_oldest_first(std::vector<Envelope *> &messages);

}  // namespace motet
