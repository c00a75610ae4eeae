#include "core/node/simulate/scheduler.h"

#include <algorithm>

namespace motet {

void Scheduler::at(Nanos time, std::function<void()> what) {
    if (!closed_) {
        events_.push({std::max(time, now_), ++sequence_, std::move(what)});
    }
}

void Scheduler::close() {
    closed_ = true;
    events_ = {};
    jump_ = nullptr;
}

bool Scheduler::step() {
    if (events_.empty()) {
        return false;
    }
    // The element is removed directly afterwards. Until then the queue needs only its order, which does not change.
    Event event = std::move(const_cast<Event &>(events_.top()));
    events_.pop();
    now_ = event.time;
    ++steps_;
    ++depth_;
    event.what();
    --depth_;
    return true;
}

bool Scheduler::step_now() { return !events_.empty() && events_.top().time <= now_ && step(); }

Nanos Scheduler::skip(Nanos most) {
    const Nanos passed = events_.empty() ? most : std::clamp<Nanos>(events_.top().time - now_, 0, most);
    if (const Nanos jump = jump_ && !stepping() ? jump_(passed, most) : 0; jump > 0) {
        jumped_ += jump;
        return jump;
    }
    now_ += passed;
    return passed;
}

void Scheduler::run_until(Nanos time) {
    run_until(time, [] { return false; });
}

bool Scheduler::run_until(Nanos time, const std::function<bool()> &condition) {
    Nanos present = now_;
    uint64_t at_once = 0;
    while (!condition()) {
        while (elapsed() < time && skip(time - elapsed()) > 0) {
        }
        if (elapsed() > time || !step_now()) {
            return condition();
        }
        at_once = now_ == present ? at_once + 1 : 0;
        present = now_;
        if (at_once >= kMaxAtOnce) {
            return false;
        }
    }
    return true;
}

}  // namespace motet
