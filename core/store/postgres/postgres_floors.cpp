#include "core/store/postgres/postgres_floors.h"

#include <algorithm>

#include "core/store/rules.h"

namespace motet::store {

constexpr Millis kFreshFloor = 60'000;

PgFloors::Floor PgFloors::of(const std::string &path, int32_t partition, Millis now) const {
    const std::lock_guard lock(mutex_);
    const auto found = floors_.find({path, partition});
    return found == floors_.end() || now - found->second.read_at > kFreshFloor ? Floor() : found->second.floor;
}

bool PgFloors::keep(std::string_view era, std::span<const Claim> claims, Millis now) {
    const std::lock_guard lock(mutex_);
    for (const Claim &claim : claims) {
        if (Known *known = find(claim.path, claim.partition); known && now - known->read_at <= kFreshFloor) {
            known->read_at = now;
        }
    }
    return era == era_;
}

void PgFloors::forget(const Claim &claim) {
    const std::lock_guard lock(mutex_);
    floors_.erase({claim.path, claim.partition});
}

PgFloors::Known *PgFloors::find(const std::string &path, int32_t partition) {
    const auto found = floors_.find({path, partition});
    return found == floors_.end() ? nullptr : &found->second;
}

// It comes before the commit, because that can take effect without an answer.
void PgFloors::before_commit(const Batch &batch) {
    const std::lock_guard lock(mutex_);
    for (const auto &[change, message] : batch.reminders) {
        const auto claim = std::ranges::find(batch.claims, message.actor.path, &Claim::path);
        const int32_t count = claim == batch.claims.end() ? message.count : claim->count;
        if (Known *known = find(message.actor.path, partition_of_key(message.actor.key, count));
            known && change != Reminder::Change::cancel) {
            known->floor.due = std::clamp(message.due, kOverdue, known->floor.due);
        }
    }
    const auto expect_backlog = [this](const std::string &path, int32_t partition) {
        if (Known *known = find(path, partition)) {
            known->floor.may_have_backlogs = true;
        }
    };
    for (const Attempt &attempt : batch.attempts) {
        expect_backlog(attempt.message.path, attempt.message.partition);
    }
    for (const Backlog &backlog : batch.backlogs) {
        expect_backlog(backlog.actor.path, backlog.partition);
    }
}

// Returns whether the floors so far remain.
bool PgFloors::enter(std::string_view era) {
    const bool is_same = era == era_;
    if (!is_same) {
        floors_.clear();
        horizons_.clear();
        visible_ = 0;
        era_ = era;
    }
    return is_same;
}

void PgFloors::add_horizon(std::string_view era, int64_t last_id, int64_t transaction) {
    const std::lock_guard lock(mutex_);
    if (last_id > 0) {
        enter(era);
        horizons_.resize(std::min<size_t>(horizons_.size(), 1));
        horizons_.push_back({last_id, transaction});
    }
}

bool PgFloors::note_snapshot(std::string_view era, int64_t oldest) {
    const std::lock_guard lock(mutex_);
    if (const bool had_floors = !floors_.empty(); !enter(era)) {
        return !had_floors;
    }
    for (; !horizons_.empty() && horizons_.front().transaction < oldest; horizons_.pop_front()) {
        visible_ = horizons_.front().last_id;
    }
    return true;
}

void PgFloors::raise(const Claim &claim, FirstRows first, bool has_backlogs, Millis now) {
    const std::lock_guard lock(mutex_);
    Known &known = floors_[{claim.path, claim.partition}];
    known.floor = {first.post == 0 ? visible_ : std::min(visible_, first.post - 1),
                   first.due == 0 ? last_due(now) + 1 : first.due, has_backlogs};
    known.read_at = now;
}

}  // namespace motet::store
