#include "core/local/actor/monitor/ask_counts.h"

#include <algorithm>
#include <bit>
#include <numeric>

namespace motet {

namespace {

// The number has the position of the highest bit of the microseconds, and the two bits after it.
size_t bucket_of_ask(Nanos duration) {
    const auto micros = static_cast<uint64_t>(std::max<Nanos>(duration / kMicrosecond, 0));
    const auto shift = static_cast<size_t>(std::bit_width(micros >> 3));
    return 4 * shift + (micros >> shift);
}

Nanos middle_of_ask_bucket(size_t bucket) {
    const size_t shift = std::max<size_t>(bucket / 4, 1) - 1;
    return (static_cast<Nanos>(2 * (bucket - 4 * shift) + 1) << shift) * kMicrosecond / 2;
}

}  // namespace

// A refusal is an answer. A caller that cancels after a second mostly has a timeout of its own.
void AskCounts::add(Nanos duration, Code result) {
    ++durations_[std::min(bucket_of_ask(duration), durations_.size() - 1)];
    const bool is_well = result == Code::OK || result == Code::REFUSAL || result == Code::CLOSED ||
                         (result == Code::CANCELED && duration < kSecond);
    failed_ += is_well ? 0 : 1;
}

AskRates AskCounts::rates(Nanos time, const AskCounts &before, const AskCounts &after,
                          const std::vector<GroupReport> &groups_before, const std::vector<GroupReport> &groups_after) {
    const auto rate = [time](uint64_t count) {
        return static_cast<double>(count) * kSecond / static_cast<double>(time);
    };
    AskRates rates{.failed = rate(after.failed_ - before.failed_)};
    for (size_t i = 0; i < after.durations_.size(); ++i) {
        if (const uint64_t count = after.durations_[i] - before.durations_[i]; count > 0) {
            rates.ended.push_back({middle_of_ask_bucket(i), rate(count)});
        }
    }
    const auto sum = [](const auto &counts) { return std::accumulate(counts.begin(), counts.end(), uint64_t{0}); };
    decltype(GroupReport::durations) durations;
    std::array<double, durations.size()> handled = {};
    for (size_t group = 0; group < groups_after.size(); ++group) {
        const GroupReport &first = groups_before[group], &last = groups_after[group];
        std::ranges::transform(last.durations, first.durations, durations.begin(), std::minus());
        durations[0] += sum(durations) == 0 ? 1 : 0;  // only quick handlers are not timed
        for (size_t i = 0; i < handled.size(); ++i) {
            handled[i] +=
                rate(last.asks - first.asks) * static_cast<double>(durations[i]) / static_cast<double>(sum(durations));
        }
    }
    for (size_t i = 0; i < handled.size(); ++i) {
        if (handled[i] > 0) {
            rates.handled.push_back({kDurationBounds[std::min(i, kDurationBounds.size() - 1)] * 2 / 3, handled[i]});
        }
    }
    return rates;
}

}  // namespace motet
