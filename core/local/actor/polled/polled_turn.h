// A turn of an actor whose handlers run in another language. The actor stays busy between its two halves.
// Knows: which messages can be given out together. Must never know: the language.
#pragma once

#include <string_view>

#include "core/base/status.h"

namespace motet {

class Cell;

// Claims up to most messages. Returns false if there is nothing to do. The turn has then ended, and the caller must
// no longer touch the state of the cell. The claim of an actor with direct messages can be empty.
bool begin_polled_turn(Cell &cell, size_t most);

// The first handled messages of the claim were handled. If code is not OK, the next one has failed. The others go back.
// An empty claim counts as one message. The caller must then end the turn, or lend it.
void complete_polled_claim(Cell &cell, size_t handled, Code code, std::string_view text);

// Returns whether the actor can run direct messages, and the engine seems to have no work for it.
bool may_lend_turn(Cell &cell);

}  // namespace motet
