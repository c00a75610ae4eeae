// RemoteProvider gives the actors of a node access to those of other nodes. core/remote implements it.
// Knows: addresses and refs. Must never know: transports.
#pragma once

#include <functional>

#include "core/local/actor/extensions.h"
#include "core/local/actor/path.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class RemoteProvider : public Extension {
  public:
    // Returns the address by which other nodes reach this one.
    virtual const Address &address() const = 0;

    // Returns whether an address is this node, under any of its names.
    virtual bool is_own(const Address &address) const = 0;

    // Returns the ref of an actor or selection on another node. REQUIRES: path has the address of another node. Errors:
    // BAD_ADDRESS.
    virtual Result<Ref> ref(const ActorPath &path) = 0;

    // Ends some calls of other nodes with CANCELED, for their receivers here. chosen: is called under a lock.
    virtual void cancel_calls(const std::function<bool(const Call &)> & /*chosen*/) {}
};

}  // namespace motet
