// A worker process answers the caller of a job directly. But behind NAT, other nodes cannot reach it with the credit of
// a stream or a cancel, because no port is mapped to it. So there the parent asks in place of such a caller, and passes
// on the reply or the items.
#pragma once

#include "core/local/actor/context.h"

namespace motet {

// Gives the present message to the intake of a process. Errors: those of Context::forward() and Ask::send().
Code pass_job(Context &context, ActorRef &intake, bool is_behind_nat) MOTET_OUTWARD;

}  // namespace motet
