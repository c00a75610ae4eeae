#include "core/local/actor/lifecycle/grace_period.h"

#include <algorithm>
#include <set>
#include <unordered_map>
#include <unordered_set>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_calls.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

// The start of the oldest call of an actor and those below it, or of the node.
struct OldestCalls {
    Nanos any = INT64_MAX;
    Nanos under_way = INT64_MAX;
};

// A call that is stashed, or waits for an actor that cannot run, could take all the time without any progress.
bool is_under_way(const OpenCall &call, const Cell *actor) {
    if (call.place.stage == CallPlace::Stage::sent) {
        return true;
    }
    if (!actor || actor->stopped() || actor->inbox().pauses() || actor->tree().is_system_actor()) {
        return false;
    }
    if (call.place.stage != CallPlace::Stage::queued) {
        return call.place.stage == CallPlace::Stage::unanswered;
    }
    if (actor->routing()) {
        return !actor->children().empty();
    }
    // An actor that moves leaves to its successor what waits behind its gate.
    const bool opens_soon =
        actor->input_gate() && !actor->inbox().skips_messages() && actor->input_gate()->opens_soon();
    return !MailboxLoad(*actor).is_idle() || opens_soon;
}

// oldest: has a key for each actor that matters, and nullptr for the node.
void find_oldest(const std::vector<OpenCall> &calls, std::unordered_map<const Cell *, OldestCalls> &oldest) {
    for (const OpenCall &call : calls) {
        const Cell *actor = Cell::from(call.place.actor.get());
        const bool counts = is_under_way(call, actor);
        const auto note = [&](const Cell *key) {
            if (const auto found = oldest.find(key); found != oldest.end()) {
                found->second.any = std::min(found->second.any, call.start);
                found->second.under_way = std::min(found->second.under_way, counts ? call.start : INT64_MAX);
            }
        };
        // A program that closes its system and has stopped reading a stream will not continue with that.
        if (!call.is_unread) {
            note(nullptr);
        }
        for (; actor && call.place.stage != CallPlace::Stage::sent; actor = actor->parent()) {
            note(actor);
        }
    }
}

// This ends the calls only for their producers. The readers learn of it when the actors stop, with that reason.
// roots: the streams of these actors and of those below them are meant; nullptr stands for all.
void cancel_streams(System &system, const std::vector<OpenCall> &calls, const std::unordered_set<const Cell *> &roots) {
    std::set<std::pair<const Call *, Nanos>> streams;
    for (const OpenCall &call : calls) {
        const Cell *actor = Cell::from(call.place.actor.get());
        if (!actor || !call.is_stream || call.place.stage == CallPlace::Stage::sent ||
            call.place.stage == CallPlace::Stage::stashed) {
            continue;
        }
        while (actor && !roots.contains(actor)) {
            actor = actor->parent();
        }
        if (roots.contains(actor)) {
            streams.emplace(call.id, call.start);
        }
    }
    if (streams.empty()) {
        return;
    }
    const auto is_chosen = [&streams](const Call &call) { return streams.contains({&call, call.start()}); };
    for (const Ref &ask : system.asks().all()) {
        if (is_chosen(*ask->call())) {
            ask->call()->end(Code::CANCELED).notify();
        }
    }
    if (auto *remote = system.extensions().find<RemoteProvider>()) {
        remote->cancel_calls(is_chosen);
    }
}

}  // namespace

void GracePeriod::cancel_all_streams(System &system) { cancel_streams(system, list_open_calls(system), {nullptr}); }

void GracePeriod::await_actor(Cell &actor, Nanos longest, std::function<void()> done) {
    const Nanos now = actor.system().clock().mono();
    add(actor.system(), std::vector<Waiter>{{Ptr<Cell>(&actor), now, now + longest, done}}, 0);
}

// Messages can still be on their way from nodes and clients that have only just learned that this one leaves. They are
// accepted for a moment, but only if the node has to wait anyway.
void GracePeriod::await_node(System &system, std::function<void()> done) {
    constexpr Nanos kInFlight = kSecond;
    const Nanos cutoff = system.clock().mono() + kInFlight;
    system.asks().set_cutoff(cutoff);
    check(system, std::vector<Waiter>{{nullptr, cutoff, INT64_MAX, done}});
}

void GracePeriod::add(System &system, std::vector<Waiter> waiters, Nanos delay) {
    const auto tick = [](RefCounted &object, int64_t, uint64_t) {
        auto &self = static_cast<GracePeriod &>(object);
        std::unique_lock lock(self.mutex_);
        std::vector<Waiter> due = std::exchange(self.waiters_, {});
        const Ptr<System> owner = std::exchange(self.system_, nullptr);
        lock.unlock();
        if (owner) {
            self.check(*owner, std::move(due));
        }
    };
    const std::lock_guard lock(mutex_);
    if (is_closed_ || waiters.empty()) {
        return;
    }
    if (waiters_.empty()) {
        system_ = Ptr<System>(&system);
        system.timers().schedule(timer_, delay, {tick, Ptr<RefCounted>(this)});
    }
    for (Waiter &waiter : waiters) {
        waiters_.push_back(std::move(waiter));
    }
}

// The place of a call and the state of its actor are read at different moments, so a call that makes progress can
// look stuck once. That is why such a call counts until a second reading agrees.
void GracePeriod::check(System &system, std::vector<Waiter> waiters) {
    constexpr Nanos kPause = 10 * kMillisecond;
    constexpr Nanos kPausePerItem = 5 * kMicrosecond;  // so that the readings take a small share of the timer thread
    const std::vector<OpenCall> calls = list_open_calls(system);
    std::unordered_map<const Cell *, OldestCalls> oldest;
    const Nanos now = system.clock().mono();
    std::unordered_set<const Cell *> late;
    for (const Waiter &waiter : waiters) {
        oldest.try_emplace(waiter.actor.get());
        if (now >= waiter.deadline) {
            late.insert(waiter.actor.get());
        }
    }
    find_oldest(calls, oldest);
    if (!late.empty()) {
        cancel_streams(system, calls, late);
    }
    for (Waiter &waiter : waiters) {
        const OldestCalls &its = oldest.find(waiter.actor.get())->second;
        const bool is_quiet = its.under_way > waiter.cutoff;
        const bool is_over = its.any > waiter.cutoff || (std::exchange(waiter.was_quiet, is_quiet) && is_quiet);
        if (is_over || now >= waiter.deadline || (!waiter.actor && is_waived_.load())) {
            if (!waiter.actor) {
                system.asks().set_cutoff(std::min(now, waiter.cutoff));
            }
            std::exchange(waiter.done, nullptr)();
        }
    }
    std::erase_if(waiters, [](const Waiter &waiter) { return !waiter.done; });
    const Nanos pause = kPause + kPausePerItem * static_cast<Nanos>(calls.size() + waiters.size());
    add(system, std::move(waiters), pause);
}

void GracePeriod::abandon() {
    Ptr<System> system;  // these are released after the lock
    std::vector<Waiter> waiters;
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    waiters.swap(waiters_);
    system = std::exchange(system_, nullptr);
}

// While an actor is handed over, the messages for its successor wait, so that time has a limit. A routee that its pool
// has removed delays nothing, and its calls have their own deadlines.
bool delay_stop_for_calls(Cell &cell) {
    const ColdState *cold = cell.state().cold_if_any();
    if (cell.children().empty() &&
        !(cold && std::ranges::any_of(cold->open_asks, [](const Ref &ask) { return ask->awaits_answer(); }))) {
        return false;
    }
    System &system = cell.system();
    const auto stop = [self = Ptr<Cell>(&cell)] {
        self->deliver_unbounded(Envelope::certain(types::poison_pill, {}, nullptr, {}));
    };
    const Nanos longest = cell.inbox().returns_messages() ? system.config().duration("actor.grace-period") : kMaxDelay;
    system.extensions().get<GracePeriod>().await_actor(cell, longest, stop);
    return true;
}

}  // namespace motet
