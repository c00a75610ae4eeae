#include "core/features/router/pools.h"

#include <vector>

#include "core/features/router/router.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/monitor/monitor.h"

namespace motet {

void Pools::add(const void *owner, Cell &router) {
    const std::lock_guard lock(mutex_);
    if (!is_closed_) {
        running_.emplace(owner, Ptr<Cell>(&router));
    }
}

void Pools::remove(const void *owner) {
    Table::node_type removed;  // released after the lock
    const std::lock_guard lock(mutex_);
    removed = running_.extract(owner);
}

std::map<std::string, PoolReport> Pools::report() const {
    std::vector<Ptr<Cell>> cells;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[owner, cell] : running_) {
            cells.push_back(cell);
        }
    }
    std::map<std::string, PoolReport> groups;
    for (const Ptr<Cell> &cell : cells) {
        PoolReport &pool = groups[ActorMonitor::id_of(*cell).group];
        const auto &router = static_cast<const Router &>(*cell->routing());
        pool.waiting += router.waiting();
        const Snapshot<Routees>::Reading routees = router.routees();
        if (routees->missing > 0) {
            pool.missing += routees->missing;
            pool.why_missing = router.why_missing(*cell);
        }
        for (const Routee &routee : *routees) {
            const bool is_idle = !routee.actor || MailboxLoad(*routee.actor).is_idle();
            ++(is_idle ? pool.idle : pool.busy);
            pool.waiting += routee.actor ? MailboxLoad(*routee.actor).waiting() : 0;
        }
    }
    groups.erase("");  // those of the engine
    return groups;
}

void Pools::close(Nanos) {
    Table left;  // released after the lock
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    left.swap(running_);
}

}  // namespace motet
