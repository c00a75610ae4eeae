// The proxy is the local actor for an actor in a worker process. It passes messages to its Worker, and fails when the
// process does. Messages wait in its mailbox until the worker accepts them.
//
// Knows: its mailbox and supervision. Must never know: processes.
#pragma once

#include "core/features/worker/worker.h"
#include "core/local/actor/props.h"

namespace motet {

// Returns the props of the proxy. It has the mailbox and supervision of the actor, with a backoff by default.
Ptr<const Props> worker_proxy_props(const Props &actor, const std::shared_ptr<Worker> &worker);

}  // namespace motet
