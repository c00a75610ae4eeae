// A PathProvider has receivers that are not in the tree of actors, below names of its own beside /user and /system.
// Knows: paths. Must never know: the work of these receivers.
#pragma once

#include "core/actor/extensions.h"
#include "core/actor/path.h"
#include "core/message/actor_ref.h"

namespace motet {

class PathProvider : public Extension {
  public:
    // Returns the receiver at an exact path of this node; nullptr if it has none. Can be called from any thread.
    virtual Ref find(System &system, const ActorPath &path) = 0;
};

}  // namespace motet
