#include "core/durable/writer/upkeep/inbox_mover.h"

#include <algorithm>

#include "core/durable/step/origin.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/store/rules.h"

namespace motet::durable {

constexpr Nanos kInboxPause = 100 * kMillisecond;

// Partition 0 can belong to a release that opens nothing, and the keys of the other releases must not wait for that.
bool InboxMover::is_open(const Layout &layout) const {
    return !layout.settings.open_to_sql.empty() ||
           !Contracts::of(system_).releases().listed_in(layout.name(), &contract::Hosting::sql).empty();
}

void InboxMover::move(Round &round) {
    if (round.now < due_ || moves_.any()) {
        return;
    }
    std::vector<store::InboxQueue> queues;
    for (const std::shared_ptr<const Layout> &layout : queue_.layouts()) {
        if (!layout->can_run || !is_open(*layout)) {
            continue;
        }
        has_classes_ = true;
        const PartitionWriter *first = round.partitions.find({layout->path, 0});
        if (first && first->claim && !first->is_over()) {
            queues.push_back({layout->name(), layout->path, layout->count});
            queues.push_back({layout->name(), layout->path, layout->count, true, background_[layout->path]});
        }
    }
    due_ = round.now + kInboxPause;  // also if it fails
    if (queues.empty()) {
        return;
    }
    store::InboxMove request{std::move(queues), queue_.thresholds.inbox_rows, Origin{Origin::Kind::inbox}.encode(),
                             wall_time(system_), static_cast<int64_t>(system_.secret_number())};
    const auto on_answer = [this, begin = system_.clock().mono()](const store::InboxMove &asked,
                                                                  Result<std::vector<store::Moved>> found) {
        found.ok() ? take(asked, found.value(), begin) : void();
        return std::move(found.status());
    };
    round.jobs.add(Lane::routine, std::move(request), &store::StoreQueries::move_inbox, on_answer, moves_.token());
}

// The next portion of background rows follows when the receivers have taken most of the last one, however long that
// takes. So a backfill has the pace of its hosts, and any other post waits behind little more than one portion.
//
// A look passes over the rows of open transactions, which can be millions. So one that was slow and in vain is followed
// by a longer pause.
void InboxMover::take(const store::InboxMove &asked, std::span<const store::Moved> all, Nanos begin) {
    constexpr Nanos kBetweenPortions = 10 * kMillisecond;
    const Nanos now = system_.clock().mono();
    Nanos pause = kInboxPause;
    bool has_moved = false;
    for (size_t at = 0; at < all.size(); ++at) {
        const store::InboxQueue &queue = asked.queues[at];
        const store::Moved &moved = all[at];
        if (moved.is_locked) {
            report_.jobs.note("another session holds a lock on the table inbox, or on one of its rows", now);
            continue;
        }
        for (const std::string &key : moved.keys) {
            wake_({queue.path, store::partition_of_key(key, queue.count)});
            has_moved = true;
        }
        if (queue.is_background) {
            background_[queue.path] = moved.portions;
        }
        if (moved.waits || std::ssize(moved.keys) == asked.most) {
            pause = std::min(pause, queue.is_background ? kBetweenPortions : 0);
        }
    }
    due_ = now + (has_moved ? pause : std::clamp(5 * (now - begin), pause, kSecond));
}

}  // namespace motet::durable
