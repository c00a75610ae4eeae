#include "core/local/actor/lifecycle/actor_lifecycle.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace motet {
namespace lifecycle_test {

using State = ActorLifecycle::State;
using Signal = ActorLifecycle::Signal;
using Event = ActorLifecycle::Event;
using Effects = LifecycleEffects;
using E = Event;
using S = State;

constexpr int kEvents = std::to_underlying(E::terminate) + 1;

constexpr Effects kCreate{.create_instance = true};
constexpr Effects kFailure{.suspend_children = true, .notify_supervisor = true};
constexpr Effects kLate{.log_late_failure = true};
constexpr Effects kRestart{.refuse_children = true};
constexpr Effects kStopChildren{.drop_failed_message = true, .stop_children = true};
constexpr Effects kPause{.drop_instance = true, .unwatch_descendants = true, .begin_pause = true};
constexpr Effects kRecreate{.unstash_all = true, .accept_children = true, .create_instance = true};
constexpr Effects kReplace{.drop_instance = true,
                           .unwatch_descendants = true,
                           .unstash_all = true,
                           .accept_children = true,
                           .create_instance = true};
constexpr Effects kStop{.refuse_children = true, .stop_children = true};
constexpr Effects kStopWithoutInstance{.drop_instance = true, .refuse_children = true, .stop_children = true};

ActorLifecycle after(ActorLifecycle actor, std::initializer_list<Event> events) {
    for (const Event event : events) {
        actor = actor.after(event).next;
    }
    return actor;
}

ActorLifecycle handled(const ActorLifecycle &actor) { return after(actor, {E::signal_taken, E::signal_handled}); }

const ActorLifecycle kFresh(false);
const ActorLifecycle kCreated = after(kFresh, {E::start, E::created});
const ActorLifecycle kRunning = handled(kCreated);
const ActorLifecycle kFailed = after(kRunning, {E::fail});
const ActorLifecycle kFailedStart = after(kCreated, {E::signal_taken, E::signal_failed});
const ActorLifecycle kPausing = after(handled(after(kFailed, {E::restart_with_pause})), {E::children_stopped});
const ActorLifecycle kRecreating = after(kPausing, {E::pause_ended, E::start});
const ActorLifecycle kStopping = after(kRunning, {E::stop});

struct Row {
    Event event;
    State state;
    Effects effects = {};
    Signal signal = Signal::none;
};

// An event without a row must change nothing.
struct Situation {
    std::string_view name;
    ActorLifecycle actor;
    std::vector<Row> rows;
};

// These rows hold wherever a situation has none for their event.
std::vector<Row> usual_rows(const ActorLifecycle &actor) {
    const State state = actor.state();
    if (state == S::terminated) {
        return {};
    }
    return {{E::suspend, state, {.suspend_children = true}, actor.signal()},
            {E::fail, state, kLate, actor.signal()},
            {E::kill, state, kLate, actor.signal()},
            {E::signal_taken, state},
            {E::terminate,
             S::terminated,
             {.end_pause = state == S::pausing, .drop_instance = true, .refuse_children = true}}};
}

const std::vector<Situation> kTable{
    {"fresh", kFresh, {{E::start, S::starting, kCreate}, {E::stop, S::stopping, kStopWithoutInstance}}},
    {"its first instance is being created",
     after(kFresh, {E::start}),
     {{E::created, S::running, {}, Signal::pre_start},
      {E::creation_failed, S::failed, kFailure},
      {E::stop, S::stopping, kStopWithoutInstance}}},
    {"before PreStart",
     kCreated,
     {{E::fail, S::failed, kFailure, Signal::pre_start},
      {E::kill, S::failed, kFailure, Signal::pre_start},
      {E::finish, S::finishing, {}, Signal::pre_start},
      {E::stop, S::stopping, kStopWithoutInstance}}},
    {"in PreStart",
     after(kCreated, {E::signal_taken}),
     {{E::signal_handled, S::running},
      {E::signal_returned, S::running, {}, Signal::pre_start},
      {E::signal_failed, S::failed, kFailure},
      {E::fail, S::failed, kFailure},
      {E::kill, S::failed, kFailure},
      {E::finish, S::finishing},
      {E::stop, S::stopping, kStop}}},
    {"running",
     kRunning,
     {{E::fail, S::failed, kFailure},
      {E::kill, S::failed, kFailure},
      {E::restart, S::restarting, kRestart, Signal::pre_restart},
      {E::restart_with_pause, S::restarting, kRestart, Signal::pre_restart},
      {E::finish, S::finishing},
      {E::stop, S::stopping, kStop}}},
    {"finishing",
     after(kRunning, {E::finish}),
     {{E::fail, S::stopping, {.log_late_failure = true, .refuse_children = true, .stop_children = true}},
      {E::kill, S::stopping, {.log_late_failure = true, .refuse_children = true, .stop_children = true}},
      {E::stop, S::stopping, kStop}}},
    {"failed",
     kFailed,
     {{E::resume, S::running, {.drop_failed_message = true, .resume_children = true}},
      {E::restart, S::restarting, kRestart, Signal::pre_restart},
      {E::restart_with_pause, S::restarting, kRestart, Signal::pre_restart},
      {E::stop, S::stopping, kStop}}},
    {"failed and suspended",
     after(kFailed, {E::suspend}),
     {{E::resume, S::failed, {.resume_children = true}},
      {E::restart, S::restarting, kRestart, Signal::pre_restart},
      {E::restart_with_pause, S::restarting, kRestart, Signal::pre_restart},
      {E::stop, S::stopping, kStop}}},
    {"PreStart has failed, also if a child has failed first",
     after(kCreated, {E::fail, E::signal_taken, E::signal_failed}),
     {{E::resume, S::restarting, kRestart, Signal::pre_restart},
      {E::restart, S::restarting, kRestart, Signal::pre_restart},
      {E::restart_with_pause, S::restarting, kRestart, Signal::pre_restart},
      {E::stop, S::stopping, kStop}}},
    {"a child has failed before PreStart",
     after(kCreated, {E::fail}),
     {{E::resume, S::running, {.drop_failed_message = true, .resume_children = true}, Signal::pre_start},
      {E::restart, S::restarting, kRestart, Signal::pre_start},
      {E::restart_with_pause, S::restarting, kRestart, Signal::pre_start},
      {E::stop, S::stopping, kStopWithoutInstance}}},
    {"restarting, in PreStart",
     after(kCreated, {E::fail, E::restart, E::signal_taken}),
     {{E::signal_handled, S::restarting, {}, Signal::pre_restart},
      {E::signal_failed, S::restarting, kLate, Signal::pre_restart},
      {E::signal_returned, S::restarting, {}, Signal::pre_start},
      {E::stop, S::stopping, kStop}}},
    {"before PreRestart", after(kFailed, {E::restart}), {{E::stop, S::stopping, kStop}}},
    {"in PreRestart",
     after(kFailed, {E::restart, E::signal_taken}),
     {{E::signal_handled, S::restarting, kStopChildren},
      {E::signal_failed, S::restarting, kStopChildren},
      {E::signal_returned, S::restarting, {}, Signal::pre_restart},
      {E::stop, S::stopping, kStop}}},
    {"restarting, and waits for its children",
     handled(after(kFailed, {E::restart})),
     {{E::children_stopped, S::recreating, kReplace}, {E::stop, S::stopping, kStop}}},
    {"restarting with a pause, and waits for its children",
     handled(after(kFailed, {E::restart_with_pause})),
     {{E::children_stopped, S::pausing, kPause}, {E::stop, S::stopping, kStop}}},
    {"pausing",
     kPausing,
     {{E::pause_ended, S::rested, {.end_pause = true}},
      {E::stop,
       S::stopping,
       {.end_pause = true, .drop_instance = true, .refuse_children = true, .stop_children = true}}}},
    {"rested",
     after(kPausing, {E::pause_ended}),
     {{E::start, S::recreating, kRecreate}, {E::stop, S::stopping, kStopWithoutInstance}}},
    {"rested after a failed start",
     after(handled(after(kFailedStart, {E::restart_with_pause})), {E::children_stopped, E::pause_ended}),
     {{E::start, S::starting, kRecreate}, {E::stop, S::stopping, kStopWithoutInstance}}},
    {"its next instance is being created",
     kRecreating,
     {{E::created, S::running, {}, Signal::post_restart},
      {E::creation_failed, S::failed, kFailure},
      {E::stop, S::stopping, kStopWithoutInstance}}},
    {"its next instance could not be created",
     after(kRecreating, {E::creation_failed}),
     {{E::resume, S::restarting, kRestart, Signal::pre_restart},
      {E::restart, S::restarting, kRestart, Signal::pre_restart},
      {E::restart_with_pause, S::restarting, kRestart, Signal::pre_restart},
      {E::stop, S::stopping, kStopWithoutInstance}}},
    {"stopping", kStopping, {{E::children_stopped, S::stopping, {}, Signal::post_stop}}},
    {"stopping instead of PreRestart",
     after(kFailed, {E::restart, E::stop}),
     {{E::children_stopped, S::stopping, {}, Signal::post_stop}}},
    {"stopping before PreStart", after(kCreated, {E::stop}), {{E::children_stopped, S::stopped}}},
    {"stopping in a pause", after(kPausing, {E::stop}), {{E::children_stopped, S::stopped}}},
    {"stopping without a start, but always gets PostStop",
     after(ActorLifecycle(true), {E::stop}),
     {{E::children_stopped, S::stopping, {}, Signal::post_stop}}},
    {"before PostStop", after(kStopping, {E::children_stopped}), {}},
    {"in PostStop",
     after(kStopping, {E::children_stopped, E::signal_taken}),
     {{E::signal_handled, S::stopped},
      {E::signal_failed, S::stopped},
      {E::signal_returned, S::stopping, {}, Signal::post_stop}}},
    {"stopped", handled(after(kStopping, {E::children_stopped})), {}},
    {"terminated", after(kRunning, {E::terminate}), {}},
};

TEST(ActorLifecycle, EachEventInEachSituationFollowsTheTable) {
    for (const auto &[name, actor, own_rows] : kTable) {
        std::vector<Row> rows = own_rows;
        std::ranges::copy(usual_rows(actor), std::back_inserter(rows));
        for (int number = 0; number < kEvents; ++number) {
            SCOPED_TRACE(testing::Message() << name << ", event " << number);
            const auto [next, effects] = actor.after(Event(number));
            if (const auto row = std::ranges::find(rows, Event(number), &Row::event); row != rows.end()) {
                EXPECT_EQ(next.state(), row->state);
                EXPECT_EQ(next.signal(), row->signal);
                EXPECT_EQ(effects, row->effects);
            } else {
                EXPECT_EQ(next, actor);
                EXPECT_EQ(effects, Effects());
            }
        }
    }
}

TEST(ActorLifecycle, TableHasEachState) {
    for (int state = 0; state <= std::to_underlying(S::terminated); ++state) {
        EXPECT_TRUE(std::ranges::any_of(kTable, [&](const Situation &each) {
            return each.actor.state() == State(state);
        })) << state;
    }
}

TEST(ActorLifecycle, OnlyRunningAndFinishingActorsAreActive) {
    for (const Situation &each : kTable) {
        const State state = each.actor.state();
        EXPECT_EQ(each.actor.is_running(), state == S::running) << each.name;
        EXPECT_EQ(each.actor.is_active(), state == S::running || state == S::finishing) << each.name;
    }
    EXPECT_FALSE(kCreated.runs_without_signal());
    EXPECT_TRUE(kRunning.runs_without_signal());
}

TEST(ActorLifecycle, FailureNotesWhatTheActorDid) {
    EXPECT_EQ(kFailed.failed_at(), FailedAt::work);
    EXPECT_EQ(after(kRunning, {E::kill}).failed_at(), FailedAt::kill);
    EXPECT_EQ(kFailedStart.failed_at(), FailedAt::start);
    EXPECT_EQ(after(kRecreating, {E::creation_failed}).failed_at(), FailedAt::restart);
}

TEST(ActorLifecycle, EachSuspensionNeedsAResume) {
    const ActorLifecycle suspended = after(kRunning, {E::suspend, E::suspend});
    EXPECT_FALSE(after(suspended, {E::resume}).is_active());
    EXPECT_EQ(after(suspended, {E::resume, E::resume}), kRunning);
}

TEST(ActorLifecycle, RestartLeavesNothingOfTheOldInstance) {
    const ActorLifecycle restarting = handled(after(kFailed, {E::suspend, E::restart_with_pause}));
    EXPECT_EQ(handled(after(restarting, {E::children_stopped, E::pause_ended, E::start, E::created})), kRunning);
}

// Tries each order of so many further events. last: the signal that the present instance has got last.
void explore(const ActorLifecycle &actor, Signal last, int depth) {
    for (const Event event : {E::fail, E::restart, E::restart_with_pause, E::resume, E::suspend, E::stop, E::start,
                              E::children_stopped, E::pause_ended, E::signal_handled, E::signal_failed}) {
        ActorLifecycle before = actor;
        Signal got = last;
        if (const Signal signal = actor.signal();
            signal != Signal::none && (event == E::signal_handled || event == E::signal_failed)) {
            const bool is_first = signal == Signal::pre_start || signal == Signal::post_restart;
            // A stop can replace post-restart, so post-stop may come first too.
            ASSERT_TRUE(is_first == (last == Signal::none) || signal == Signal::post_stop);
            ASSERT_NE(last, Signal::post_stop);
            got = signal;
            before = after(actor, {E::signal_taken});
        }
        auto [next, effects] = before.after(event);
        if (effects.begin_pause || effects.create_instance) {
            ASSERT_EQ(got, Signal::pre_restart);
        }
        if (effects.create_instance) {
            got = Signal::none;
            next = after(next, {E::created});
        }
        if (depth > 1 && next != actor) {
            ASSERT_NO_FATAL_FAILURE(explore(next, got, depth - 1)) << "after event " << int{std::to_underlying(event)};
        }
    }
}

// Threads can bring the events in any order, also between two steps of one turn, which a test kit never does.
TEST(ActorLifecycle, EachOrderOfEventsGivesAnInstanceItsSignalsInOrder) { explore(kCreated, Signal::none, 10); }

}  // namespace lifecycle_test
}  // namespace motet
