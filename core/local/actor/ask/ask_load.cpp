#include "core/local/actor/ask/ask_load.h"

#include <algorithm>

#include "core/base/random.h"
#include "core/local/actor/ask/ask.h"

namespace motet {

// The pace is a noisy estimate. So it counts only as far as it is more than twice that of the other receiver, and
// receivers of one kind are compared by their work alone.
bool Busyness::is_below(const Busyness &other) const {
    const auto weighted = [](const Busyness &own, const Busyness &rival) {
        constexpr Nanos kShortest = 25 * kMillisecond;
        const double slower = static_cast<double>(own.pace) / static_cast<double>(std::max(rival.pace, kShortest));
        return own.work * std::max(1.0, slower / 2);
    };
    return rank != other.rank ? rank < other.rank : weighted(*this, other) < weighted(other, *this);
}

// An ask of this node always ends. That of another node can be dropped here, and the record of its end can be lost, so
// the wait for it needs a timer. It also takes memory that the other node controls, which is why it has a limit.
void AskLoad::count(const ActorRef *sender) {
    constexpr int64_t kMaxOfOtherNodes = 10'000;
    Call *const call = Call::of(sender);
    const bool is_own = Ask::from(sender) != nullptr;
    if (!call || (!is_own && open_.load() >= kMaxOfOtherNodes)) {
        return;
    }
    const Clock &clock = sender->system().clock();
    const auto ended = [self = Ptr<AskLoad>(this), call, &clock] {
        self->end(outcome_of(call->result()), clock.mono());
    };
    begin(clock.mono());
    bool waits = false;
    if (is_own) {
        const uint64_t key = Random::keyed(reinterpret_cast<uintptr_t>(this), counted_++).next();
        call->wait(key, Call::Until::ended, [ended](Code) { ended(); });
        waits = true;
    } else {
        call->want_end();
        const auto done = [ended, kept = hold(sender)](const Status &, Envelope *) { ended(); };
        waits = Ask::wait_for(*sender, Call::Until::ended, done).ok();
    }
    if (!waits) {
        end(CallOutcome::neutral, clock.mono());
    }
}

Busyness AskLoad::busyness(Nanos now) const {
    const int64_t open = open_.load();
    return {.rank = now < fails_until_.load() ? Busyness::Rank::failing : Busyness::Rank::working,
            .work = static_cast<double>(open),
            .pace = std::max(pace_.load(), open > 0 ? now - progress_at_.load() : 0)};
}

void AskLoad::begin(Nanos now) {
    if (open_.fetch_add(1) == 0) {
        progress_at_.store(now);
    }
}

// The pause after failures grows with the time for which they have lasted. So a short burst of bad requests costs
// a healthy receiver next to nothing, and a broken one is tried every few seconds.
void AskLoad::end(CallOutcome outcome, Nanos now) {
    constexpr int64_t kFailuresInARow = 3;
    const Nanos took = now - progress_at_.exchange(now);
    if (outcome == CallOutcome::success) {
        const Nanos pace = pace_.load();
        pace_.store(pace == 0 ? took : pace + (took - pace) / 8);
        failures_.store(0);
        fails_until_.store(0);
    } else if (outcome == CallOutcome::failure) {
        if (const int64_t failures = ++failures_; failures == 1) {
            first_failure_at_.store(now);
        } else if (failures >= kFailuresInARow) {
            fails_until_.store(now + std::clamp(now - first_failure_at_.load(), 100 * kMillisecond, 5 * kSecond));
        }
    }
    open_.fetch_sub(1);
}

}  // namespace motet
