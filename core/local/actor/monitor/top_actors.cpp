#include "core/local/actor/monitor/top_actors.h"

#include <algorithm>

#include "core/local/actor/mailbox/mailbox_load.h"

namespace motet {

// The messages of a balancing pool wait in its router.
static int64_t waiting_in_engine(const Cell &actor) {
    return MailboxLoad(actor).waiting() + (actor.routing() ? actor.routing()->waiting() : 0);
}

TopActors::TopActors() = default;
TopActors::~TopActors() = default;

void TopActors::record(Cell &actor, Nanos duration, uint64_t messages) {
    Ptr<Cell> former;  // freed after the lock is released
    const std::lock_guard lock(mutex_);
    const Nanos busy = duration * static_cast<Nanos>(messages);
    Bucket &bucket = buckets_[actor.incarnation() % kMax];
    if (bucket.entry.actor.get() != &actor) {
        if (bucket.lead > busy || is_closed_) {
            bucket.lead -= busy;
            return;
        }
        former = std::exchange(bucket, {.entry = {Ptr<Cell>(&actor)}, .lead = -bucket.lead}).entry.actor;
    }
    bucket.lead += busy;
    bucket.busy += busy;
    bucket.messages += messages;
}

TopActors::Backlog *TopActors::backlog_of(Cell &actor) {
    auto found = backlogs_.find(&actor);
    if (found == backlogs_.end() && backlogs_.size() < kMax && !is_closed_) {
        found = backlogs_.emplace(&actor, Backlog{Ptr<Cell>(&actor)}).first;
    }
    return found == backlogs_.end() ? nullptr : &found->second;
}

void TopActors::note_backlog(Cell &actor) {
    if (waiting_in_engine(actor) + 1 >= kBacklog) {
        const std::lock_guard lock(mutex_);
        (void)backlog_of(actor);
    }
}

void TopActors::note_direct(Cell &actor, int64_t waiting) {
    const std::lock_guard lock(mutex_);
    if (Backlog *backlog = waiting > 0 || backlogs_.contains(&actor) ? backlog_of(actor) : nullptr) {
        backlog->direct = waiting;
    }
}

int64_t TopActors::waiting(const Cell &actor) const {
    const int64_t in_engine = waiting_in_engine(actor);
    const std::lock_guard lock(mutex_);
    const auto found = backlogs_.find(&actor);
    return in_engine + (found == backlogs_.end() ? 0 : found->second.direct);
}

std::vector<TopActors::Entry> TopActors::take(Nanos elapsed) {
    constexpr double kNew = 0.4;  // the weight of the last second in a rate
    constexpr double kLeastRate = 0.05;
    constexpr double kLeastBusy = 0.05;
    std::map<const Cell *, Entry> entries;
    std::vector<Ptr<Cell>> forgotten;  // freed after the lock is released
    {
        const std::lock_guard lock(mutex_);
        const auto time = static_cast<double>(elapsed);
        for (Bucket &bucket : buckets_) {
            Entry &entry = bucket.entry;
            const auto messages = static_cast<double>(std::exchange(bucket.messages, 0));
            entry.message_rate += kNew * (messages * kSecond / time - entry.message_rate);
            // A long handler counts in the tick in which it ends. A single one must not make its actor look hot.
            const Nanos most = entry.busy > kLeastBusy ? 2 * elapsed : elapsed;
            entry.busy +=
                kNew * (static_cast<double>(std::min(std::exchange(bucket.busy, 0), most)) / time - entry.busy);
            bucket.lead /= 2;
            if (entry.actor && (entry.message_rate < kLeastRate || entry.actor->stopped())) {
                forgotten.push_back(std::exchange(bucket, {}).entry.actor);
            } else if (entry.actor) {
                entries[entry.actor.get()] = entry;
            }
        }
        for (auto each = backlogs_.begin(); each != backlogs_.end();) {
            Backlog &backlog = each->second;
            const int64_t waiting = waiting_in_engine(*backlog.actor) + backlog.direct;
            if (waiting < kBacklog / 2 || backlog.actor->stopped()) {
                forgotten.push_back(backlog.actor);
                each = backlogs_.erase(each);
                continue;
            }
            Entry &entry = entries[each++->first];
            entry.actor = backlog.actor;
            entry.waiting = waiting;
            entry.backlog_age = std::exchange(backlog.age, backlog.age + elapsed);
        }
    }
    std::vector<Entry> list;
    for (auto &[cell, entry] : entries) {
        list.push_back(std::move(entry));
    }
    return list;
}

void TopActors::close() {
    std::map<const Cell *, Backlog> backlogs;  // these are freed after the lock is released
    std::array<Bucket, kMax> buckets;
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    backlogs.swap(backlogs_);
    buckets.swap(buckets_);
}

}  // namespace motet
