// A remote child is an actor that was created on another node for a parent on this one. The parent has a proxy for it,
// a local cell with a StandIn. The proxy forwards messages and the orders of the parent, and gives the parent the
// failures of the child. The child runs its lifecycle itself, so it restarts and pauses exactly as a local one does.
//
// The proxy ends only after death watch has reported the end of the child, or the loss of its node. So the name stays
// taken until then, and no successor can start. There is one exception, because a closing node starts no actors anyway:
// it does not wait for a host that has become silent.
//
// Knows: the state of the child. Must never know: how reports and orders travel; that is RemoteDeployment.
#pragma once

#include "core/local/actor/props.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

// The name of a report that RemoteDeployment makes up itself; see RemoteDeployment::check_contact().
constexpr std::string_view kSilentReport = "silent";

// Returns the props of the proxy of an actor that is to be created from these props. The proxy takes each report as the
// payload of a RemoteChild message.
Ptr<const Props> proxy_props(Ptr<RemoteRef> actor, const Props &props);

}  // namespace motet
