#include "core/features/durable/hosted_partition.h"

#include <algorithm>

#include "core/features/durable/stored_message.h"
#include "core/local/actor/lifecycle/handover.h"

namespace motet::durable {

namespace {

// Rounds a time up, so that many messages share a read.
Nanos coarse(Nanos time) {
    constexpr Nanos kGrain = 10 * kMillisecond;
    return (time / kGrain + 1) * kGrain;
}

Nanos pause_after(int32_t earlier_attempts) {
    return std::min(100 * kMillisecond << std::clamp(earlier_attempts, 0, 10), 60 * kSecond);
}

void report_parked(Cell &actor, const Step &step) {
    const store::Message &message = *step.handled;
    const char *outcome = step.reminders.empty() ? "is parked until `motet state retry`" : "waits for its next time";
    const std::string why = "the stored message " + std::to_string(message.id) + " has failed " +
                            std::to_string(message.attempts + 1) + " times, and " + outcome + ": " + *step.error;
    actor.system().dead_letters().take(make_envelope(message), Code::UNHANDLED, actor, 0, why);
}

}  // namespace

DurableActor *HostedPartition::find(const std::string &key) const {
    const auto found = actors_.find(key);
    return found == actors_.end() ? nullptr : DurableActor::of(found->second.get());
}

void HostedPartition::open(const Ptr<Cell> &cell) {
    DurableActor &actor = *DurableActor::of(cell.get());
    actors_[actor.id.key] = cell;
    if (const auto busy = busy_.find(actor.id.key); busy != busy_.end() && !busy->second.waiting.empty()) {
        busy->second.until = 0;
        actor.offer(std::exchange(busy->second.waiting, {}));
    }
    unloaded.push_back(cell);
}

void HostedPartition::close(const Cell &cell, Nanos now) {
    const DurableActor &actor = *DurableActor::of(&cell);
    if (find(actor.id.key) != &actor) {
        return;
    }
    if (actor.has_stored()) {  // its successor may fail to start too
        pause(actor.id.key, now + kSecond / 2);
    }
    actors_.erase(actor.id.key);
}

void HostedPartition::pause(const std::string &key, Nanos until) {
    Busy &busy = busy_[key];
    busy.until = until;
    bytes_ -= std::exchange(busy.bytes, 0);
    read_at(coarse(until));
}

void HostedPartition::lose(Code code, const std::string &why, bool ends) {
    claim.reset();
    busy_.clear();
    bytes_ = 0;
    unloaded.clear();
    for (const auto &[key, cell] : actors_) {
        if (ends) {
            cell->deliver_system(new SystemMessage{.kind = SystemKind::stop, .subject = {}, .code = code, .text = why});
        }
        DurableActor::of(cell.get())->lose(code, why);
        unloaded.push_back(cell);
    }
}

void HostedPartition::release_unloaded() {
    std::erase_if(unloaded, [](const Ptr<Cell> &cell) { return cell->stopped(); });
    for (const Ptr<Cell> &cell : unloaded) {
        if (cell->inbox().returns_messages()) {
            hand_over(*cell, true);
        }
    }
}

void HostedPartition::confirmed(Cell &cell, const Step &step, Now now) {
    constexpr store::Millis kSoon = 10'000;
    for (const store::Reminder &reminder : step.reminders) {
        const store::Millis left = reminder.message.due - now.wall / kMillisecond;
        if (reminder.change != store::Reminder::Change::cancel && left < kSoon) {
            read_at(coarse(now.mono + std::max<store::Millis>(left, 0) * kMillisecond));
        }
    }
    const DurableActor &actor = *DurableActor::of(&cell);
    if (step.parks) {
        report_parked(cell, step);
    } else if (step.error) {
        pause(actor.id.key, now.mono + pause_after(step.handled->attempts));
    }
    if (step.handled && next_read() > 0 && !actor.has_stored()) {
        read_at(0);
    }
}

store::Read::Partition HostedPartition::begin_read(int32_t most, Nanos now) {
    store::Read::Partition read{*claim, {}, 0};
    int32_t working = 0;
    for (auto each = busy_.begin(); each != busy_.end();) {
        const auto &[key, busy] = *each;
        const DurableActor *actor = find(key);
        if (now < busy.until || (actor && actor->has_stored())) {
            read.busy.push_back(key);
            working += busy.bytes > 0 ? 1 : 0;
            ++each;
        } else {
            bytes_ -= busy.bytes;
            each = busy_.erase(each);
        }
    }
    const bool is_single_and_busy = !parent && !busy_.empty();
    const int32_t free =
        std::min(partition->most_busy.load() - working, Partition::kMaxBusy - static_cast<int32_t>(busy_.size()));
    read.most = is_single_and_busy ? 0 : std::clamp(free, 0, most);
    return read;
}

void HostedPartition::deliver(std::vector<store::Message> messages, Nanos now) {
    constexpr size_t kMaxOfKey = size_t{1} << 20;
    constexpr Nanos kStartWait = kSecond;
    reads_.erase(reads_.begin(), reads_.upper_bound(now));
    std::vector<std::map<std::string, Busy>::iterator> added;
    for (store::Message &message : messages) {
        const auto [entry, is_new] = busy_.try_emplace(message.actor.key);
        if (is_new) {
            added.push_back(entry);
        }
        if (Busy &busy = entry->second; busy.bytes < kMaxOfKey) {
            busy.bytes += size_of(message);
            bytes_ += size_of(message);
            busy.waiting.push_back(std::move(message));
        }
    }
    for (const auto &entry : added) {
        auto &[key, busy] = *entry;
        if (DurableActor *actor = find(key)) {
            actor->offer(std::exchange(busy.waiting, {}));
            continue;
        }
        busy.until = now + kStartWait;
        if (parent && parent->allows_handlers()) {
            (void)parent->tell(types::durable_start, view_of(key), nullptr, {});
        }
    }
}

}  // namespace motet::durable
