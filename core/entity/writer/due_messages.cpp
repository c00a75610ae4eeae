#include "core/entity/writer/due_messages.h"

#include <algorithm>

#include "core/entity/step/stored_message.h"

namespace motet::durable {

void DueMessages::tick(Nanos now) {
    report_.lag = now < lag_ends_ ? report_.lag : 0;
    is_poll_due_ = true;
}

// The read of each second finds reminders, posts whose wake-up was lost, and claims that are lost. It is left out if
// the store can tell that it would find nothing, and would have found nothing the last time.
Result<bool> DueMessages::poll(const Round &round) {
    if (!is_poll_due_) {
        return false;
    }
    Result<int64_t> revision =
        round.hosted.empty() ? int64_t{0} : store_.revision_if_idle(round.last, wall_time(system_));
    if (!revision.ok()) {
        return std::move(revision.status());
    }
    is_poll_due_ = false;
    return std::exchange(revision_, revision.value()) != revision.value() || revision.value() == 0;
}

Status DueMessages::read(Round &round) {
    constexpr int64_t kMaxBytes = int64_t{4} << 20;
    std::map<std::string_view, PathLoad> loads;
    for (auto &[id, hosted] : round.hosted) {
        if (hosted.deliveries && hosted.deliveries->next_read() <= round.now) {
            loads.try_emplace(id.first);
        }
    }
    if (loads.empty()) {
        return {};
    }
    std::vector<std::pair<PartitionWriter *, PathLoad *>> due;
    for (auto &[id, hosted] : round.hosted) {
        if (const auto load = loads.find(id.first); load != loads.end() && hosted.deliveries) {
            hosted.deliveries->add_load(load->second);
            due.emplace_back(&hosted, &load->second);
        }
    }
    std::erase_if(due, [&](const auto &each) { return !each.first->deliveries->is_due(*each.second, round.now); });
    if (due.empty()) {
        return {};
    }
    // The store fills the first ones first.
    std::rotate(due.begin(), due.begin() + static_cast<ptrdiff_t>(system_.secret_number() % due.size()), due.end());
    store::Read request{{}, wall_time(system_), kMaxBytes, round.last};
    for (const auto &[hosted, load] : due) {
        ++load->readers;
    }
    for (const auto &[hosted, load] : due) {
        request.partitions.push_back(hosted->deliveries->begin_read(*hosted->claim, *load, round.now));
    }
    Result<std::vector<store::Due>> results = store_.read(request);
    for (size_t i = 0; i < due.size(); ++i) {
        const auto &[hosted, load] = due[i];
        if (!results.ok()) {
            hosted->wake();
        } else if (store::Due &result = results.value()[i]; result.is_claimed) {
            for (const store::Message &message : result.messages) {
                note_lag(message, request.now, round.now);
            }
            hosted->deliveries->deliver(std::move(result), *load, round.now);
        } else if (!hosted->is_over()) {
            round.doubted.push_back(*hosted->claim);
        }
    }
    return std::move(results.status());
}

// The highest value stays for the interval of a scrape. A message that has failed is late on purpose.
void DueMessages::note_lag(const store::Message &message, store::Millis wall, Nanos now) {
    if (message.due > store::kOverdue && message.attempts == 0 && (wall - message.due) * kMillisecond > report_.lag) {
        report_.lag = (wall - message.due) * kMillisecond;
        lag_ends_ = now + 30 * kSecond;
    }
}

}  // namespace motet::durable
