// EndEstimate finds when a span has ended on this node, by the monotonic clock of the node that started it.
//
// The home reads its clock between a question and its answer. So each answer limits the end from both sides. Only
// differences of one clock are used, so the offset between the two clocks does not matter.
//
// Pure.
// Knows: times. Must never know: messages, wall clocks.
// Source: F. Cristian, "Probabilistic Clock Synchronization", 1989.
#pragma once

#include <algorithm>

#include "core/base/assertion.h"
#include "core/base/clock.h"

namespace motet {

class EndEstimate {
  public:
    // The rates of two clocks differ by at most one part in this many. NTP changes a rate by at most half of that.
    static constexpr Nanos kDriftDivisor = 1000;

    // Adds an answer. elapsed: the time since the start of the span, at the home. asked, answered: the times since the
    // end of the span, on this node. Returns false for a question that is older than the last answer, and ignores it.
    bool add(Nanos elapsed, Nanos asked, Nanos answered) {
        if (asked < last_answer_ || asked > answered) {
            return false;
        }
        const Nanos drift = answered / kDriftDivisor;
        earliest_ = std::max(earliest_, elapsed - answered - drift);
        latest_ = std::max(earliest_, std::min({latest_, elapsed, elapsed - asked + drift}));
        last_answer_ = answered;
        is_settled_ = ++answers_ == kMaxAnswers || answered - asked <= kFastAnswer;
        return true;
    }

    // Returns whether a further question is not worth its time. The first one often waits for a connection.
    bool is_settled() const { return is_settled_; }

    // The true duration differs from duration() by at most uncertainty(). REQUIRES: an answer was added.
    Nanos duration() const {
        MOTET_ASSERT(answers_ > 0);
        return earliest_ + (latest_ - earliest_) / 2;
    }
    Nanos uncertainty() const { return latest_ - duration(); }

  private:
    static constexpr int kMaxAnswers = 3;
    static constexpr Nanos kFastAnswer = 5 * kMillisecond;

    Nanos earliest_ = 0;
    Nanos latest_ = INT64_MAX;
    Nanos last_answer_ = 0;
    int answers_ = 0;
    bool is_settled_ = false;
};

}  // namespace motet
