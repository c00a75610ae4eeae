#include "core/sharding/instance/stragglers.h"

#include <algorithm>
#include <utility>

#include "core/durable/step/durable_actor.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/system.h"

namespace motet {

static void warn_of_straggler(const Cell &actor, Nanos now, const std::string &what) {
    Logger &log = actor.system().log();
    if (const std::optional<std::string> more = log.admit("actors that do not end", now)) {
        log.warning(actor.public_path() + " must stop, because its partition leaves this node, but " + what + *more);
    }
}

std::set<std::string> Stragglers::names() const {
    std::set<std::string> names;
    for (const auto &[name, straggler] : all_) {
        names.insert(name);
    }
    return names;
}

void Stragglers::advance(Nanos now) {
    constexpr Nanos kPatience = 5 * kSecond;
    for (auto &[name, straggler] : all_) {
        const Nanos age = now - straggler.since;
        if (age >= kPatience && !std::exchange(straggler.is_logged, true)) {
            warn_of_straggler(*straggler.actor, now,
                              "still runs after " + std::to_string(kPatience / kSecond) +
                                  " s: messages for its key wait");
        }
        if (age >= grace_period_ && !std::exchange(straggler.is_interrupted, true)) {
            warn_of_straggler(*straggler.actor, now, "has outlasted actor.grace-period, and is interrupted");
            interrupt(*straggler.actor);
        }
    }
}

void Stragglers::hurry() const {
    for (const auto &[name, straggler] : all_) {
        if (durable::DurableActor *stored = durable::DurableActor::of(straggler.actor.get())) {
            stored->stalls_partition.store(true);
        }
    }
}

// A thread that is blocked does not notice its interruption, and must not keep the partition for ever.
bool Stragglers::is_working(const Straggler &straggler, Nanos now) const {
    durable::DurableActor *stored = durable::DurableActor::of(straggler.actor.get());
    return stored && (!stored->is_stopping.load() || stored->output().is_locked_out(now)) &&
           now - straggler.since < grace_period_ + kTimeToCleanUp + kSecond / 2;
}

bool Stragglers::are_working(Nanos now) const {
    return std::ranges::any_of(all_, [&](const auto &each) { return is_working(each.second, now); });
}

bool Stragglers::need_claim(Nanos now) const {
    constexpr Nanos kForLastStep = 6 * kSecond;
    return std::ranges::any_of(all_, [&](const auto &each) {
        const durable::DurableActor *stored = durable::DurableActor::of(each.second.actor.get());
        return is_working(each.second, now) ||
               (stored && stored->is_stopping.load() &&
                now - each.second.since < grace_period_ + kTimeToCleanUp + kForLastStep);
    });
}

}  // namespace motet
