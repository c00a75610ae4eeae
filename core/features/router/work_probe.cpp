#include "core/features/router/work_probe.h"

#include <algorithm>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/polled/checkout.h"
#include "core/local/actor/stash.h"

namespace motet {

static bool has_message_or_turn(const Ptr<Cell> &actor) {
    const MailboxLoad load(*actor);
    return !load.is_idle() || load.waiting() > 0;
}

// REQUIRES: a turn of the actor.
static bool has_work_before(const Cell &actor, Nanos deadline) {
    if (MailboxLoad(actor).waiting() > 0 || open_checkout(actor)) {
        return true;
    }
    const ColdState *cold = actor.state().cold_if_any();
    return cold &&
           ((cold->stash && cold->stash->size() > 0) || (cold->continuations && !cold->continuations->empty()) ||
            (cold->timers && cold->timers->time_left() < deadline - actor.system().clock().mono()));
}

// All actors must be idle before the marks are sent. Otherwise one could pass its job to another that has answered.
Ptr<WorkProbe> WorkProbe::start(Cell &actor, Nanos deadline) {
    const auto probe = Ptr<WorkProbe>::adopt(new WorkProbe(actor.system(), deadline));
    std::vector<Ptr<Cell>> actors{Ptr<Cell>(&actor)};
    for (size_t i = 0; i < actors.size(); ++i) {
        std::ranges::move(actors[i]->children().all(), std::back_inserter(actors));
    }
    if (std::ranges::any_of(actors, has_message_or_turn)) {
        probe->has_work_.store(true);
        return probe;
    }
    probe->actors_ = std::move(actors);
    for (const Ptr<Cell> &each : probe->actors_) {
        each->deliver_unbounded(Envelope::certain(types::catch_up_mark, {}, probe.get(), {}));
    }
    return probe;
}

// An actor that has stopped may never answer, and its end can be work for its parent.
WorkProbe::Result WorkProbe::result() const {
    if (has_work_.load() || std::ranges::any_of(actors_, &Cell::stopped)) {
        return Result::has_work;
    }
    return without_work_.load() == actors_.size() ? Result::no_work : Result::pending;
}

Code WorkProbe::deliver(Envelope *mark) {
    if (has_work_before(static_cast<const Cell &>(*mark->sender()), deadline_)) {
        has_work_.store(true);
    } else {
        ++without_work_;
    }
    mark->destroy();
    return Code::OK;
}

std::string WorkProbe::path() const { return system_.address().text() + "/system/work-probe"; }

}  // namespace motet
