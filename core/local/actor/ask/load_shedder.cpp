#include "core/local/actor/ask/load_shedder.h"

#include <algorithm>

namespace motet {

static constexpr int kSeveralMisses = 3;
static constexpr Nanos kLongestMargin = 3600 * kSecond;

// Returns the time in which a margin fades. It causes the next miss when it has fallen to the time of the handler. So
// the actor works in vain for a few percent of its time.
static Nanos fading_time(Nanos margin) { return kSecond + 64 * std::min(margin, kLongestMargin); }

Nanos LoadShedder::value(Nanos now) const {
    const Nanos margin = margin_.load();
    const double faded = static_cast<double>(now - missed_at_.load()) / static_cast<double>(fading_time(margin));
    return static_cast<Nanos>(static_cast<double>(margin) * std::clamp(1 - faded, 0.0, 1.0));
}

bool LoadShedder::applies_to(const Attempt &attempt) const {
    return attempt.waited >= (misses_.load() < kSeveralMisses ? attempt.left : attempt.left / 7);
}

bool LoadShedder::admits(const Attempt &attempt, Nanos now) const {
    return what_.load() != attempt.what || !applies_to(attempt) || attempt.left >= value(now);
}

// The next ask must have twice as much time left, or have waited half as long.
void LoadShedder::missed(const Attempt &attempt, Nanos now) {
    const bool is_known = what_.exchange(attempt.what) == attempt.what;
    const bool is_recent = is_known && now - missed_at_.load() < fading_time(attempt.left);
    misses_.store(is_recent ? std::min(misses_.load() + 1, kSeveralMisses) : 1);
    const Nanos enough = applies_to(attempt) ? attempt.left + std::min(attempt.left, attempt.waited / 2) : 0;
    margin_.store(std::max(is_known ? value(now) : 0, std::min(enough, kLongestMargin)));
    missed_at_.store(now);
}

void LoadShedder::answered(const Attempt &attempt, Nanos took) {
    if (what_.load() == attempt.what && took < (attempt.waited + attempt.left) / 4) {
        misses_.store(0);
    }
}

}  // namespace motet
