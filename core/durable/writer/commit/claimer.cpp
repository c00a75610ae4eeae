#include "core/durable/writer/commit/claimer.h"

#include <algorithm>

#include "core/durable/step/unknown_fields.h"
#include "core/features/contract/contracts.h"

namespace motet::durable {

constexpr Nanos kClaimAgain = 250 * kMillisecond;

static int32_t cluster_in_claim(const Layout &layout) { return layout.is_plain() ? 0 : layout.cluster(); }

static void postpone(PartitionWriter &hosted, Nanos now) {
    hosted.claim_at = now + kClaimAgain;
    hosted.release_unloaded();
}

// A claim makes the reminders for the start of its partition due, which takes long if there are many. So one request
// has only as many claims as the store makes in a moment, and the partitions for which an actor waits come first.
Status Claimer::claim(Round &round) {
    undecided_.clear();
    chosen_.clear();
    for (PartitionWriter *hosted : round.partitions.active()) {
        if (!hosted->claim && round.now >= hosted->claim_at) {
            undecided_.push_back(hosted);
        }
    }
    std::stable_partition(undecided_.begin(), undecided_.end(),
                          [](const PartitionWriter *hosted) { return !hosted->unloaded.empty(); });
    undecided_.resize(std::min(undecided_.size(), claims_at_once_));
    std::ranges::sort(undecided_, {}, [](const PartitionWriter *hosted) { return hosted->partition->id; });
    return choose(round);
}

// The first claim of each path needs that no other cluster runs it, and that its tables exist.
Status Claimer::choose(Round &round) {
    while (!undecided_.empty()) {
        const PartitionWriter &hosted = *undecided_.front();
        const auto &[path, number] = hosted.partition->id;
        const Layout &layout = *hosted.partition->layout;
        const bool is_first = chosen_.empty() || chosen_.back().path != path;
        Result<bool> may_claim = !hosted.is_over() && (layout.is_plain() || layout.may_claim(number));
        if (const int32_t cluster = cluster_in_claim(layout); may_claim.value() && is_first && cluster != 0) {
            may_claim = paths_.admits(layout, cluster);
        }
        if (!may_claim.ok()) {
            return std::move(may_claim.status());
        }
        if (may_claim.value() && is_first) {
            return upkeep_.create_tables(round.jobs, layout, [this, &round](bool exist) {
                exist ? decide(true, round.now) : postpone_path(round);
                return choose(round);
            });
        }
        decide(may_claim.value(), round.now);
    }
    return chosen_.empty() ? Status() : send(round);
}

// Each attempt has a new owner, because an earlier one without an answer can still arrive.
void Claimer::decide(bool may_claim, Nanos now) {
    PartitionWriter &hosted = *undecided_.front();
    undecided_.pop_front();
    if (may_claim) {
        const auto &[path, number] = hosted.partition->id;
        const Layout &layout = *hosted.partition->layout;
        const int64_t owner = static_cast<int64_t>(system_.secret_number() | 1);
        chosen_.push_back({path, number, layout.count, owner, fence_.node(), cluster_in_claim(layout)});
    } else {
        postpone(hosted, now);
    }
}

// Postpones all partitions of the first one's path. Each would otherwise ask the store for the same tables, and the
// steps of other paths would wait behind these requests.
void Claimer::postpone_path(Round &round) {
    const std::string path = undecided_.front()->partition->id.first;
    std::erase_if(undecided_, [&](const PartitionWriter *hosted) { return hosted->partition->id.first == path; });
    for (PartitionWriter *hosted : round.partitions.active()) {
        if (hosted->partition->id.first == path && !hosted->claim) {
            postpone(*hosted, round.now);
        }
    }
}

Status Claimer::send(Round &round) {
    constexpr Nanos kMoment = 100 * kMillisecond;
    const Nanos begin = system_.clock().mono();
    Status claimed = fence_.claim(chosen_, round.now);
    Result<store::Takeover> found = claimed.ok() ? store_.take_over(chosen_) : std::move(claimed);
    if (system_.clock().mono() - begin > kMoment) {
        claims_at_once_ = std::max<size_t>(chosen_.size() / 2, 4);
    } else if (chosen_.size() == claims_at_once_) {
        claims_at_once_ *= 2;
    }
    if (!found.ok()) {
        return std::move(found.status());
    }
    const auto &[ignored, lines] = found.value();
    for (size_t i = 0; i < chosen_.size(); ++i) {
        PartitionWriter &hosted = *round.partitions.find({chosen_[i].path, chosen_[i].partition});
        const Layout &layout = *hosted.partition->layout;
        if (Status taken = take_ignored(layout, ignored); !taken.ok()) {
            return taken;
        }
        hosted.claimed(system_, std::move(chosen_[i]),
                       std::ranges::equal_range(lines, i, {}, &store::Takeover::Line::claim));
        upkeep_.claimed(layout);
        hosted.claim_at = round.now + kClaimAgain;
    }
    return {};
}

// A release that knows a field ends the operator's permission before it can store a value there. Old code gets such a
// key only with a later claim, and so learns of that end in time.
Status Claimer::take_ignored(const Layout &layout, const std::vector<store::IgnoredField> &all) {
    std::vector<std::string> names;
    for (const store::IgnoredField &field : all) {
        if (field.path != layout.path) {
            continue;
        }
        if (!knows_field(Contracts::of(system_).catalog(), layout, field.name)) {
            names.push_back(field.name);
        } else if (Status heeded = store_.heed(field); !heeded.ok()) {
            return heeded;
        }
    }
    if (queue_.set_ignored(layout.path, std::move(names))) {
        queue_.faults().forget(layout.path);
    }
    return {};
}

}  // namespace motet::durable
