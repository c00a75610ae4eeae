// A model can start and still fail every job, for example because its tokenizer does not fit. So a rollout compares the
// first outcomes of the new processes with those of the old ones, which it keeps until then. ModelTrial decides that.
// Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/clock.h"
#include "core/features/worker/sickness_check.h"

namespace motet {

class ModelTrial {
  public:
    static constexpr int64_t kEnough = 20;  // jobs

    // Returns true if the new model must go. Call it often, until then or until it has passed. is_busy: a job is under
    // way.
    bool fails(Nanos now, const JobTally &before, const JobTally &after, bool is_busy) {
        constexpr int64_t kEnoughFailures = 8;  // without a success
        constexpr Nanos kIdle = 2 * kSecond;
        constexpr Nanos kLongest = 60 * kSecond;
        began_ = began_.value_or(now);
        if (std::exchange(seen_, after.all()) != after.all() || is_busy || now == *began_) {
            active_at_ = now;
        }
        const bool is_hopeless =
            after.succeeded == 0 && after.failed >= kEnoughFailures && before.failure_rate() < 0.25;
        if (has_passed_ || (before.succeeded > 0 && after.all() < kEnough && !is_hopeless && now - active_at_ < kIdle &&
                            now - *began_ < kLongest)) {
            return false;
        }
        // The bad requests of callers fail with both models, and chance can make them a few more.
        const double usual = before.failure_rate();
        const bool is_worse = after.failure_rate() > std::min(2 * usual + 0.2, (1 + usual) / 2);
        has_passed_ = before.succeeded == 0 || !is_worse || (after.failed < 3 && after.succeeded > 0);
        return !has_passed_;
    }

    bool has_passed() const { return has_passed_; }

  private:
    std::optional<Nanos> began_;
    Nanos active_at_ = 0;
    int64_t seen_ = 0;
    bool has_passed_ = false;
};

}  // namespace motet
