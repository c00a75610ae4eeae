#include "core/local/actor/lifecycle/actor_lifecycle.h"

#include <utility>

namespace motet {

ActorLifecycle::Transition ActorLifecycle::after(Event event) const {
    ActorLifecycle next = *this;
    const LifecycleEffects effects = state_ == State::terminated ? LifecycleEffects() : next.take(event);
    return {next, effects};
}

LifecycleEffects ActorLifecycle::take(Event event) {
    const State before = state_;
    switch (event) {
    case Event::start:
        state_ = before == State::fresh ? State::starting : before;
        return before == State::rested ? recreate() : LifecycleEffects{.create_instance = before == State::fresh};
    case Event::created:
    case Event::creation_failed:
        return end_creation(event == Event::created);
    case Event::signal_taken:
        if (taken_ == Signal::none) {
            taken_ = signal_;
            signal_ = Signal::none;
        }
        return {};
    case Event::signal_returned:
        signal_ = taken_ == Signal::none ? signal_ : taken_;
        taken_ = Signal::none;
        return {};
    case Event::signal_handled:
    case Event::signal_failed:
        return end_signal(event == Event::signal_handled);
    case Event::fail:
    case Event::kill:
        return fail(event == Event::kill ? FailedAt::kill : FailedAt::work);
    case Event::suspend:
        ++suspensions_;
        return {.suspend_children = true};
    case Event::resume:
        return resume();
    case Event::restart:
    case Event::restart_with_pause:
        return restart(event == Event::restart_with_pause);
    case Event::pause_ended:
        state_ = before == State::pausing ? State::rested : before;
        return {.end_pause = before == State::pausing};
    case Event::finish:
        state_ = before == State::running ? State::finishing : before;
        return {};
    case Event::stop:
        return stop();
    case Event::children_stopped:
        return children_stopped();
    case Event::terminate:
        state_ = State::terminated;
        signal_ = taken_ = Signal::none;
        return {.end_pause = before == State::pausing, .drop_instance = true, .refuse_children = true};
    }
    std::unreachable();
}

LifecycleEffects ActorLifecycle::end_creation(bool ok) {
    if (state_ != State::starting && state_ != State::recreating) {
        return {};
    }
    const bool is_first = state_ == State::starting;
    state_ = State::running;
    if (!ok) {
        return fail(is_first ? FailedAt::start : FailedAt::restart);
    }
    has_instance_ = true;
    signal_ = is_first ? Signal::pre_start : Signal::post_restart;
    return {};
}

LifecycleEffects ActorLifecycle::end_signal(bool ok) {
    const Signal signal = taken_;
    taken_ = Signal::none;
    switch (signal) {
    case Signal::pre_start:
    case Signal::post_restart:
        if (state_ == State::restarting) {
            signal_ = Signal::pre_restart;
        }
        return ok ? LifecycleEffects() : fail(signal == Signal::pre_start ? FailedAt::start : FailedAt::restart);
    case Signal::pre_restart:
        return {.drop_failed_message = true, .stop_children = state_ == State::restarting};
    case Signal::post_stop:
        state_ = State::stopped;
        break;
    case Signal::none:
        break;
    }
    return {};
}

LifecycleEffects ActorLifecycle::fail(FailedAt at) {
    if (state_ == State::running || at == FailedAt::start || at == FailedAt::restart) {
        failed_at_ = at;  // an instance that could not start must not be resumed, also if a child has failed first
    }
    if (state_ == State::running) {
        state_ = State::failed;
        return {.suspend_children = true, .notify_supervisor = true};
    }
    // The handlers that still wait cannot rely on an instance that has failed.
    LifecycleEffects effects = state_ == State::finishing ? stop() : LifecycleEffects();
    effects.log_late_failure = true;
    return effects;
}

// An actor without an instance that can continue is restarted instead.
LifecycleEffects ActorLifecycle::resume() {
    if (suspensions_ > 0) {
        --suspensions_;
        return {.resume_children = true};
    }
    if (state_ != State::failed) {
        return {};
    }
    if (failed_at_ != FailedAt::work) {
        return restart(false);
    }
    state_ = State::running;
    return {.drop_failed_message = true, .resume_children = true};
}

// An instance that has neither failed nor started is as good as its successor would be.
LifecycleEffects ActorLifecycle::restart(bool with_pause) {
    if (state_ != State::failed && (state_ != State::running || has_signal())) {
        return {};
    }
    state_ = State::restarting;
    will_pause_ = with_pause;
    // A child can fail before this instance has got its first signal. Then pre-restart follows that signal.
    if (!has_signal()) {
        signal_ = Signal::pre_restart;
    }
    return {.refuse_children = true};
}

LifecycleEffects ActorLifecycle::stop() {
    if (is_ending()) {
        return {};
    }
    const bool was_pausing = state_ == State::pausing;
    state_ = State::stopping;
    has_instance_ = always_post_stop_ || (has_instance_ && signal_ != Signal::pre_start);
    signal_ = Signal::none;
    return {.end_pause = was_pausing, .drop_instance = !has_instance_, .refuse_children = true, .stop_children = true};
}

LifecycleEffects ActorLifecycle::children_stopped() {
    if (has_signal()) {
        return {};
    }
    if (state_ == State::restarting) {
        state_ = State::pausing;
        has_instance_ = false;
        LifecycleEffects effects = will_pause_ ? LifecycleEffects{.begin_pause = true} : recreate();
        effects.drop_instance = effects.unwatch_descendants = true;
        return effects;
    }
    if (state_ == State::stopping && has_instance_) {
        signal_ = Signal::post_stop;
    } else if (state_ == State::stopping) {
        state_ = State::stopped;
    }
    return {};
}

// An actor that has never started gets pre-start again, instead of post-restart.
LifecycleEffects ActorLifecycle::recreate() {
    state_ = failed_at_ == FailedAt::start ? State::starting : State::recreating;
    failed_at_ = FailedAt::work;
    will_pause_ = false;
    suspensions_ = 0;
    return {.unstash_all = true, .accept_children = true, .create_instance = true};
}

}  // namespace motet
