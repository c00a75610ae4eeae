#include "core/actor/actor_state.h"

#include "core/actor/actor_timers.h"
#include "core/actor/continuations.h"
#include "core/actor/stash.h"
#include "core/actor/system.h"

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
        cold_ = patiently([] { return std::make_unique<ColdState>(); });
    }
    return *cold_;
}

void ActorState::set_cause(const TraceContext &cause) {
    if (cold_ || !cause.none()) {
        cold().cause = cause;
    }
}

}  // namespace motet
