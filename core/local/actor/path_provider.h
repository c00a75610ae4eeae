// A PathProvider has receivers that are not in the tree of actors, below names of its own beside /user and /system.
// Knows: paths. Must never know: the work of these receivers.
#pragma once

#include "core/local/actor/extensions.h"
#include "core/local/actor/path.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class PathProvider : public Extension {
  public:
    // Returns the receiver at a path of this node; nullptr if the path is not below its names. Can be called from any
    // thread. Errors: BAD_NAME.
    virtual Result<Ref> find(System &system, const ActorPath &path) = 0;
};

}  // namespace motet
