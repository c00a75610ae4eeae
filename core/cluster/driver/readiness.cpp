#include "core/cluster/driver/readiness.h"

namespace motet {

void Readiness::on_effect(const Effect &effect) {
    const auto *emitted = std::get_if<EmitEvent>(&effect);
    if (!emitted) {
        return;
    }
    const ClusterEvent &event = emitted->event;
    if (event.kind == ClusterEvent::Kind::join_refused && machine_.refused()) {
        refusal_ = Status(Code::JOIN_REFUSED, event.error);
    } else if (event.of_member() && event.member.node == machine_.self()) {
        refusal_ = {};  // another node has admitted it
    }
}

// A member that is Up is ready for work when it may act. The others need a moment to allow that; they may be unable to.
bool Readiness::update(Nanos now, bool holds_lease) {
    constexpr Nanos kQuorumLeaseWait = 2 * kSecond;
    const Member *own = machine_.state().own();
    if (ready_ || !own || own->up_number == 0) {
        return false;
    }
    up_at_ = up_at_.value_or(now);
    ready_ = holds_lease || now >= *up_at_ + kQuorumLeaseWait;
    return ready_;
}

std::optional<Status> Readiness::outcome(bool closed) const {
    if (!refusal_.ok() && machine_.refused()) {  // first, because a permanently refused node ends
        return refusal_;
    }
    if (closed) {
        return Status(Code::CLOSED, "the system is closed");
    }
    if (machine_.ended()) {
        return Status(Code::CLOSED, "this node is no longer a member of its cluster");
    }
    return ready_ ? std::optional(Status()) : std::nullopt;
}

}  // namespace motet
