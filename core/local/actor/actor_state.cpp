#include "core/local/actor/actor_state.h"

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/flow/forwarding.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

ColdState::ColdState() = default;
ColdState::~ColdState() { drop_failed_message(); }

void ColdState::drop_failed_message() {
    if (failed_message) {
        std::exchange(failed_message, nullptr)->destroy();
    }
}

ColdState &ActorState::cold() {
    if (!cold_) {
        cold_ = std::make_unique<ColdState>();
    }
    return *cold_;
}

void ActorState::set_cause(const TraceContext &cause) {
    if (cold_ || !cause.none()) {
        cold().cause = cause;
    }
}

}  // namespace motet
