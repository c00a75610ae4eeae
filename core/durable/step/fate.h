// What becomes of stored work whose run has not succeeded. It is one rule for posts, reminders, outcomes, calls with an
// idempotency key, and tasks: work ends when its caller or its `failed` is told, and otherwise it is parked.
// Knows: that rule. Must never know: errors as texts, the store.
#pragma once

#include <algorithm>
#include <cstdint>

namespace motet::durable {

// Why a run has not succeeded.
enum class Cause : uint8_t {
    refusal,       // by the method, or by a constraint
    error,         // also its time limit
    release,       // this release does not understand the work, or data that it needs
    interruption,  // a move, a close or the store has cut it off
};

// What can take the news of a failure.
enum class Listener : uint8_t {
    none,
    caller,    // that waits for the result
    failed,    // the method with this role
    schedule,  // no one, but the work is one of the times of a repeating reminder
};

enum class Fate : uint8_t {
    ends,            // and its listener gets the failure. So do repetitions with the same idempotency key
    is_withdrawn,    // its caller gets the failure, and its idempotency key stays unused
    is_repeated,     // after a pause. That costs an attempt
    runs_again,      // and spends no attempt
    awaits_release,  // and spends no attempt
    is_parked,
};

// A crash costs no attempt, because killed machines are far more common than work that kills them. So many end it.
constexpr int32_t kMostCrashes = 20;

// Returns the least pause in milliseconds. With it, work ends at most three processes in a minute, and six in ten.
constexpr int64_t pause_after_crashes(int32_t crashes) { return int64_t{60'000} * std::clamp(crashes - 2, 0, 4); }

// is_last: an error would use up the attempts of the work.
constexpr Fate fate_of(Cause cause, Listener listener, bool is_last) {
    switch (cause) {
    case Cause::refusal:  // a schedule comes again anyway, and a million that refuse each minute would fill the disk
        return listener == Listener::none ? Fate::is_parked : Fate::ends;
    case Cause::error:
        if (listener == Listener::caller) {  // it has been promised nothing yet, and can decide for itself
            return Fate::is_withdrawn;
        }
        return !is_last ? Fate::is_repeated : listener == Listener::failed ? Fate::ends : Fate::is_parked;
    case Cause::release:  // the node of a caller sends the call again, until its timeout
        return listener == Listener::caller ? Fate::is_withdrawn : Fate::awaits_release;
    case Cause::interruption:
        break;
    }
    return Fate::runs_again;
}

// Returns whether the work will run again without an operator.
constexpr bool comes_again(Fate fate) {
    return fate == Fate::is_repeated || fate == Fate::runs_again || fate == Fate::awaits_release;
}

}  // namespace motet::durable
