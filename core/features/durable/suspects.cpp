#include "core/features/durable/suspects.h"

#include <algorithm>

#include "core/local/actor/system.h"

namespace motet::durable {

// The order is random, so that a suspect which never ends is not always the first.
void Suspects::advance(std::map<PartitionId, HostedPartition> &hosted, System &system, Nanos now) {
    constexpr Nanos kFirstPatience = 10 * kSecond;
    std::erase_if(running_, [&](const auto &each) {
        const auto found = hosted.find(each.first);
        return found == hosted.end() || !found->second.deliveries || !found->second.deliveries->is_running(each.second);
    });
    if (!running_.empty() && now < company_at_) {
        return;
    }
    std::vector<HostedPartition *> waiting;
    for (auto &[id, each] : hosted) {
        if (each.deliveries && each.deliveries->has_suspect() && !each.is_over()) {
            waiting.push_back(&each);
        }
    }
    if (waiting.empty() || system.guardians().closing()) {
        return;
    }
    HostedPartition &next = *waiting[system.secret_number() % waiting.size()];
    if (std::optional<Deliveries::Trial> trial =
            next.deliveries->try_suspect(system.secret_number(), running_.empty())) {
        for (auto &[id, other] : running_) {
            hosted.at(id).deliveries->note_company(other);
        }
        company_at_ = now + (kFirstPatience << std::clamp(trial->record.starts - 2, 0, 10));
        running_.emplace_back(next.partition->id, std::move(*trial));
    }
}

}  // namespace motet::durable
