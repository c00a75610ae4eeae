#include "core/durable/writer/read/due_messages.h"

#include <algorithm>

#include "core/durable/step/stored_message.h"

namespace motet::durable {

void DueMessages::tick(Nanos now) {
    report_.lag = now < lag_ends_ ? report_.lag : 0;
    is_poll_due_ = true;
}

// The poll finds reminders, posts whose wake-up was lost, and claims that are lost. So the requests between the commits
// do not grow with the partitions that have nothing to do. One that was named reads once more after the next poll.
void DueMessages::poll(Round &round, const std::function<void()> &on_news) {
    if (!is_poll_due_ || polls_.any()) {
        return;
    }
    is_poll_due_ = false;
    Partitions &partitions = round.partitions;
    uint64_t owners = 0;
    for (const auto &[id, hosted] : partitions.all()) {
        owners += hosted.claim ? static_cast<uint64_t>(hosted.claim->owner) : 0;
    }
    if (std::exchange(owners_, owners) != owners || !claims_) {
        std::vector<store::Claim> claims;
        for (const auto &[id, hosted] : partitions.all()) {
            hosted.claim ? claims.push_back(*hosted.claim) : void();
        }
        claims_ = std::make_shared<const std::vector<store::Claim>>(std::move(claims));
        memo_ = {};
    }
    if (claims_->empty()) {
        return;
    }
    const auto take = [this, &partitions, on_news](const store::Poll &asked, Result<store::Polled> found) {
        if (!found.ok()) {
            return std::move(found.status());
        }
        const auto &[concerns_all, places, memo] = found.value();
        memo_ = memo;
        std::set<PartitionId> named;
        for (const size_t place : places) {
            named.emplace(asked.claims->at(place).path, asked.claims->at(place).partition);
        }
        for (auto &[id, hosted] : partitions.all()) {
            const bool is_named = concerns_all || named.contains(id);
            if (hosted.claim && (!std::exchange(hosted.is_quiet, !is_named) || is_named)) {
                partitions.change(hosted).wake();
            }
        }
        if (concerns_all || !named.empty()) {
            on_news();
        }
        return Status();
    };
    round.jobs.add(Lane::routine, store::Poll{claims_, round.last, wall_time(system_), memo_},
                   &store::StoreQueries::poll, take, polls_.token());
}

Status DueMessages::read(Round &round) {
    constexpr int64_t kMaxBytes = int64_t{4} << 20;
    std::map<std::string_view, PathLoad> loads;
    for (const PartitionWriter *hosted : round.partitions.active()) {
        if (hosted->deliveries && hosted->deliveries->next_read() <= round.now) {
            loads.try_emplace(hosted->partition->id.first, PathLoad{thresholds_});
        }
    }
    if (loads.empty()) {
        return {};
    }
    std::vector<std::pair<PartitionWriter *, PathLoad *>> due;
    for (PartitionWriter *hosted : round.partitions.active()) {  // an idle one adds nothing to the load
        if (const auto load = loads.find(hosted->partition->id.first); load != loads.end() && hosted->deliveries) {
            hosted->deliveries->add_load(load->second);
            due.emplace_back(hosted, &load->second);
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
    if (message.due > store::kOverdue && message.error.empty() && (wall - message.due) * kMillisecond > report_.lag) {
        report_.lag = (wall - message.due) * kMillisecond;
        lag_ends_ = now + 30 * kSecond;
    }
}

}  // namespace motet::durable
