// The properties that every actor has: its dispatcher, mailbox, stash and supervision.
// Knows: how they are written. Must never know: actors, the properties of other modules.
#pragma once

#include "core/local/actor/modules.h"

namespace motet {

extern const Module kActorModule;

// The modules of a system that is not part of a node.
inline constexpr const Module *kActorModuleOnly[] = {&kActorModule};

}  // namespace motet
