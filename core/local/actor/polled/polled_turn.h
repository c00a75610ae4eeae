// A turn of an actor whose handlers run in another language. The actor stays busy between its two halves.
// Knows: which messages can be given out together. Must never know: the language.
#pragma once

#include <string_view>

#include "core/base/status.h"

namespace motet {

class Cell;

// Checks out up to most messages. Returns false if there is nothing to do. The turn has then ended, and the caller must
// no longer touch the state of the cell. The checkout of an actor with direct messages can be empty.
bool begin_polled_turn(Cell &cell, size_t most);

// The first handled messages of the checkout were handled. If code is not OK, the next one has failed. The others go
// back. An empty checkout counts as one message. The caller must then end the turn, or delegate it.
void complete_checkout(Cell &cell, size_t handled, Code code, std::string_view text);

// Returns whether the actor can run direct messages, and the engine seems to have no work for it.
bool may_delegate_turn(Cell &cell);

}  // namespace motet
