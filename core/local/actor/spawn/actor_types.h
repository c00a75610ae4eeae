// ActorTypes are the registered types of actors. The configuration and other nodes create actors by these names.
// Knows: names and props. Must never know: the callers, nodes.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/props.h"

namespace motet {

class ActorTypes {
  public:
    // Errors: BAD_NAME; ALREADY_EXISTS; INVALID, for props without a behavior, or those of a single actor; BAD_VALUE,
    // for a property that has no effect on a type.
    Status add(const std::string &type, Ptr<const Props> props);

    // Completes props that only name a registered type. The behavior comes from the type, and so do the dispatcher,
    // mailbox, stash and supervision unless asked sets them. The arguments and the node come from asked. Returns other
    // props unchanged.
    Ptr<const Props> complete(Ptr<const Props> asked) const;

    // Returns the props of a type; nullptr if it is not registered.
    Ptr<const Props> find(const std::string &type) const;

    std::vector<std::string> names() const;

    // Releases all props, because they can own the system.
    void clear();

  private:
    mutable std::mutex mutex_;
    std::map<std::string, Ptr<const Props>> types_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
