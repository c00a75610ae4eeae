#include "core/local/actor/monitor/waiting_handlers.h"

#include <algorithm>
#include <functional>
#include <unordered_set>
#include <utility>

#include "core/local/actor/cell.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/system.h"

namespace motet {

void WaitingHandlers::Slot::show(Cell &actor, const Envelope &handled, uint64_t ask) {
    {
        const std::lock_guard lock(mutex_);
        actor_ = Ptr<Cell>(&actor);
        type_ = handled.type();
        trace_ = handled.trace();
        ask_ = ask;
        if (std::exchange(is_listed_, true)) {
            return;
        }
    }
    actor.system().extensions().get<WaitingHandlers>().list(*this);
}

void WaitingHandlers::Slot::clear() {
    Ptr<Cell> former;  // freed after the lock is released
    const std::lock_guard lock(mutex_);
    former = std::exchange(actor_, nullptr);
    seen_since_ = -1;
}

bool WaitingHandlers::Slot::sample(Nanos now, std::vector<Meters::Running> &found) {
    const std::lock_guard lock(mutex_);
    is_listed_ = static_cast<bool>(actor_);
    if (actor_ && seen_since_ < 0) {
        seen_since_ = now;
    } else if (actor_) {
        found.push_back({.actor = actor_,
                         .dispatcher = {},
                         .sequence = static_cast<uint32_t>(type_),
                         .waits = ask_ != 0 ? ask_ : Meter::kWaiting,
                         .age = now - seen_since_,
                         .trace = trace_.none() ? "" : trace_id_hex(trace_),
                         .stack = {}});
    }
    return is_listed_;
}

void WaitingHandlers::list(Slot &slot) {
    const std::lock_guard lock(mutex_);
    slots_.emplace_back(&slot);
}

void WaitingHandlers::add_to(Meters::Sample &sample, Nanos now) {
    std::vector<Ptr<Slot>> slots;
    {
        const std::lock_guard lock(mutex_);
        slots.swap(slots_);
    }
    std::vector<Meters::Running> found;
    for (const Ptr<Slot> &slot : slots) {
        if (slot->sample(now, found)) {
            list(*slot);
        }
    }
    std::unordered_set<const Cell *> on_threads;  // a handler can block after its wait
    for (const Meters::Running &running : sample.running) {
        on_threads.insert(running.actor.get());
    }
    std::erase_if(found, [&](const Meters::Running &running) { return on_threads.contains(running.actor.get()); });
    sample.running.append_range(std::move(found));
    std::ranges::stable_sort(sample.running, std::greater(), &Meters::Running::age);
}

}  // namespace motet
