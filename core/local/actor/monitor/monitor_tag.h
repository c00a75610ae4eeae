// MonitorTag is what the monitor knows about an actor. It is fixed at the spawn, so any thread can read it.
// Knows: a few values. Must never know: their use.
#pragma once

#include <cstdint>

namespace motet {

// The number of a group of actors; see Groups. 0: none, as for the actors of the engine below /system.
using Group = uint8_t;

struct MonitorTag {
    Group group = 0;
    bool is_metered : 1 = false;    // a program has written its handlers
    bool is_entity : 1 = false;     // it belongs to a key
    bool has_entities : 1 = false;  // the names of its children are keys
    bool has_methods : 1 = false;   // its handlers are those of a class
};

}  // namespace motet
