// An actor below /system sends the last changes of a map that has stopped. So a stop of the map loses none, and does
// not wait for other nodes. A close waits for this actor. Changes that reach no other copy are logged, and are dead
// letters.
#pragma once

#include "core/features/map/copies.h"
#include "core/features/map/replica.h"

namespace motet {

// Call it at the end of an instance of a map.
void send_last_changes(Cell &map, const Replica &replica, const Copies &copies);

}  // namespace motet
