// RemoteChild is an actor that was created on another node for a parent on this one. The parent supervises a proxy for
// it, which is a local actor. The proxy forwards its messages, fails when the child fails, and passes on what the
// parent decides.
//
// Knows: the state of the child. Must never know: how reports and orders travel; that is RemoteDeployment.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "core/local/actor/props.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

// What the proxy and RemoteDeployment share.
struct RemoteChild final : RefCounted {
    Ptr<RemoteRef> actor;
    std::string type;
    std::shared_ptr<const ByteVector> arguments;
    Ptr<Cell> proxy;                     // thread of the transport; from the first turn of the proxy to its end
    std::atomic<bool> undecided{false};  // it has failed, and the parent has not decided yet
    std::atomic<bool> refused{false};    // the other node has not created it

    // Only the proxy uses these.
    bool created = false;  // it exists
    TypeId poison = 0;     // the pill with which it must stop after the messages that were sent before; 0: none
};

// What RemoteDeployment reports to a proxy: the first byte of a message that only proxies get.
enum class ChildReport : uint8_t {
    created = 1,  // the child exists, so its messages can be forwarded
    decide = 2,   // it has failed; if the parent has not decided by now, the child resumes
};

// Returns the props of the proxy of a child. supervision: what the parent does about failures.
Ptr<const Props> proxy_props(Ptr<RemoteChild> child, const Supervision &supervision);

}  // namespace motet
