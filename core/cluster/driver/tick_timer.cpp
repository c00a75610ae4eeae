#include "core/cluster/driver/tick_timer.h"

namespace motet {

void TickTimer::set(const Ptr<Cell> &receiver, Nanos deadline) {
    if (deadline == deadline_) {
        return;
    }
    cancel();
    deadline_ = deadline;
    if (deadline == INT64_MAX) {
        return;
    }
    // The parent of the receiver holds it. A tick after its end is not a dead letter.
    auto tick = [](RefCounted &object, int64_t type, uint64_t) {
        auto &actor = static_cast<Cell &>(object);
        Envelope *envelope = actor.stopped() ? nullptr : Envelope::make(static_cast<TypeId>(type), {}, nullptr, {});
        if (envelope) {
            actor.deliver(envelope);
        }
    };
    system_->timers().schedule_at(timer_, deadline, {tick, receiver, type_});
}

}  // namespace motet
