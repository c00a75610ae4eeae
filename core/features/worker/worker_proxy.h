// The proxy is the local actor for an actor in a worker process. It starts the process, forwards messages to it, and
// fails when the process does. Messages wait while there is no actor to receive them.
//
// Knows: when the process must run. Must never know: system calls, the channel.
#pragma once

#include "core/features/worker/worker_settings.h"
#include "core/local/actor/props.h"

namespace motet {

// Returns the props of the proxy. It has the mailbox and supervision of the actor, with a backoff by default.
Ptr<const Props> worker_proxy_props(const Props &actor, WorkerSettings settings);

}  // namespace motet
