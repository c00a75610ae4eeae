#include "core/features/map/maps.h"

#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/system.h"

namespace motet {

void Maps::begin_spawn() {
    const std::lock_guard lock(mutex_);
    ++spawning_;
}

void Maps::end_spawn(Cell *map) {
    if (map) {
        add(*map);
    }
    const std::lock_guard lock(mutex_);
    --spawning_;
    spawned_.notify_all();
}

bool Maps::is_map(const Cell &actor) {
    std::unique_lock lock(mutex_);
    const auto is_known = [&]() MOTET_REQUIRES(mutex_) { return running_.contains(actor.incarnation()); };
    spawned_.wait(lock, [&]() MOTET_REQUIRES(mutex_) { return spawning_ == 0 || is_known(); });
    return is_known();
}

// A map that is stopped before its start never removes itself.
void Maps::add(Cell &map) {
    Table stopped;  // released after the lock
    const std::lock_guard lock(mutex_);
    for (auto at = running_.begin(); at != running_.end();) {
        if (const auto each = at++; each->second.cell->stopped()) {
            stopped.insert(running_.extract(each));
        }
    }
    if (!is_closed_) {
        running_.emplace(map.incarnation(), Running{Ptr<Cell>(&map)});
    }
}

void Maps::release_hold(const Cell &map) {
    std::optional<std::shared_ptr<void>> hold;  // released after the lock
    const std::lock_guard lock(mutex_);
    if (const auto found = running_.find(map.incarnation()); found != running_.end()) {
        hold.swap(found->second.hold);
    }
}

void Maps::remove(const Cell &map) {
    Table::node_type removed;  // released after the lock
    const std::lock_guard lock(mutex_);
    removed = running_.extract(map.incarnation());
}

void Maps::set_report(const Cell &map, MapReport latest) {
    const std::lock_guard lock(mutex_);
    if (const auto found = running_.find(map.incarnation()); found != running_.end()) {
        found->second.latest = latest;
    }
}

std::map<std::string, MapReport> Maps::report() const {
    std::vector<std::pair<Ptr<Cell>, MapReport>> maps;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[incarnation, map] : running_) {
            maps.emplace_back(map.cell, map.latest);
        }
    }
    std::map<std::string, MapReport> groups;
    for (const auto &[cell, map] : maps) {
        MapReport &sum = groups[ActorMonitor::id_of(*cell).group];
        sum = {sum.entries + map.entries, sum.size + map.size, sum.peers + map.peers,
               sum.unconfirmed + map.unconfirmed};
    }
    groups.erase("");  // those of the engine
    return groups;
}

void Maps::begin_sending() {
    const std::lock_guard lock(mutex_);
    ++sending_;
}

void Maps::end_sending(Status loss) {
    std::vector<std::shared_ptr<void>> holds;  // released after the lock
    const std::lock_guard lock(mutex_);
    if (loss_.ok()) {
        loss_ = std::move(loss);
    }
    if (--sending_ == 0) {
        holds.swap(holds_);
        sent_.notify_all();
    }
}

Status Maps::losses() const {
    const std::lock_guard lock(mutex_);
    return loss_;
}

Status Maps::start(System &system) {
    system_ = &system;
    return {};
}

// If an earlier phase has waited for a map in vain, no later one waits for it.
void Maps::drain(std::shared_ptr<void> hold) {
    static constexpr uint8_t kAnyPayload[] = {0x80};
    std::vector<Ptr<Cell>> awaited;
    {
        const std::lock_guard lock(mutex_);
        if (sending_ > 0) {
            holds_.push_back(hold);
        }
        for (auto &[incarnation, map] : running_) {
            if (!map.hold && !map.cell->stopped()) {
                awaited.push_back(map.cell);
                map.hold = hold;
            }
        }
    }
    for (const Ptr<Cell> &map : awaited) {
        map->deliver_unbounded(Envelope::certain(types::check, kAnyPayload, nullptr, {}));
    }
}

// A close with little time has not waited in its last phase.
void Maps::close(Nanos most) {
    Table left;  // released after the lock
    std::unique_lock lock(mutex_);
    is_closed_ = true;
    left.swap(running_);
    (void)system_->await(lock, sent_, most, [this]() MOTET_REQUIRES(mutex_) { return sending_ == 0; });
}

}  // namespace motet
