#include "core/durable/writer/upkeep/table_waits.h"

namespace motet::durable {

// A look can fall between two attempts, and then finds no blocker. So a finding outlasts the next look.
void TableWaits::note(std::vector<StoreReport::TableWait> waits, Jobs &jobs, Nanos now) {
    constexpr Nanos kFirstLook = 250 * kMillisecond, kBlockerIsShown = 10 * kSecond;
    Nanos locked_for = -1;
    for (StoreReport::TableWait &wait : waits) {
        if (wait.is_lock) {
            locked_for = std::max(locked_for, now - wait.since);
            wait.why = now < blockers_until_ ? blockers_ : wait.why;
        }
        if (const std::optional<std::string> more =
                now - wait.since >= StoreReport::kSlowAfter ? system_.log().admit("table wait", now) : std::nullopt) {
            system_.log().warning(wait.describe(now) + *more);
        }
    }
    report_.waits = std::move(waits);
    blockers_until_ = locked_for < 0 ? 0 : blockers_until_;
    if (locked_for < kFirstLook || now < look_at_ || look_.any()) {
        return;
    }
    const auto ask = [](store::StoreQueries &store, const std::monostate &) { return store.find_blockers(); };
    const auto take = [this, now, locked_for](const std::monostate &, Result<std::vector<store::Holder>> found) {
        look_at_ = now + (found.ok() ? std::min(locked_for, 4 * kSecond) : 10 * kSecond);
        if (found.ok() && !found.value().empty()) {
            blockers_ = describe_blockers(found.value(), "holds a lock");
            blockers_until_ = now + kBlockerIsShown;
        }
        return Status();
    };
    jobs.add(Lane::watch, std::monostate(), ask, take, look_.token());
}

}  // namespace motet::durable
