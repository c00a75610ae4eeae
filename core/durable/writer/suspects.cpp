#include "core/durable/writer/suspects.h"

#include <algorithm>

#include "core/local/actor/system.h"

namespace motet::durable {

// The order is random, so that a suspect which never ends is not always the first.
void Suspects::advance(Partitions &partitions, System &system, Nanos now) {
    constexpr Nanos kFirstPatience = 15 * kSecond;
    std::erase_if(running_, [&](const auto &each) {
        const PartitionWriter *hosted = partitions.find(each.first);
        return !hosted || !hosted->deliveries || !hosted->deliveries->is_running(each.second);
    });
    if (!running_.empty() && now < all_at_) {
        return;
    }
    std::vector<PartitionWriter *> waiting;
    for (PartitionWriter *each : partitions.active()) {
        if (each->deliveries && each->deliveries->has_suspect() && !each->is_over()) {
            waiting.push_back(each);
        }
    }
    if (waiting.empty() && running_.empty()) {
        all_at_.reset();
    }
    if (waiting.empty() || system.guardians().closing()) {
        return;
    }
    const bool is_over = all_at_ && now >= *all_at_;
    const bool is_alone = running_.empty() && !is_over;
    for (auto &[id, trial] : running_) {
        partitions.find(id)->deliveries->note_company(trial);
    }
    std::swap(waiting[system.secret_number() % waiting.size()], waiting.front());
    for (PartitionWriter *next : waiting) {
        while (next->deliveries->has_suspect() && (is_over || running_.empty())) {
            if (auto trial = next->deliveries->try_suspect(system.secret_number(), is_alone)) {
                all_at_ = all_at_.value_or(now + (kFirstPatience << 2 * std::clamp(trial->record.starts - 2, 0, 5)));
                running_.emplace_back(next->partition->id, std::move(*trial));
            }
        }
    }
}

}  // namespace motet::durable
