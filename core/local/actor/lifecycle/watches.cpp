#include "core/local/actor/lifecycle/watches.h"

#include <algorithm>
#include <mutex>

namespace motet {

constinit Watches LazyWatches::closed_(true);

void Watches::watch(ActorRef &target, std::unique_ptr<SystemMessage> message) {
    {
        std::lock_guard lock(lock_);
        if (closed_) {
            return;
        }
        if (!targets_) {
            targets_ = std::make_unique<Targets>();
        }
        const auto [first, last] = targets_->equal_range(target.incarnation());
        const auto same = [&](const auto &known) { return ActorRef::same(*known.second.ref, target); };
        if (std::any_of(first, last, same)) {
            return;
        }
        targets_->emplace(target.incarnation(), Target{hold(&target)});
        changes_.push_back({hold(&target), std::move(message)});
    }
    send_changes();
}

void Watches::unwatch(ActorRef &target, std::unique_ptr<SystemMessage> message) {
    Ref removed;  // freed after the lock is released
    {
        std::lock_guard lock(lock_);
        if (closed_) {
            return;
        }
        removed = remove(target);
        if (!removed) {
            return;
        }
        changes_.push_back({hold(&target), std::move(message)});
    }
    send_changes();
}

// If another thread is already sending, it also sends the new change.
void Watches::send_changes() {
    for (bool first = true;; first = false) {
        Change next;
        {
            std::lock_guard lock(lock_);
            if (first && sending_) {
                return;
            }
            sending_ = !changes_.empty();
            if (!sending_) {
                return;
            }
            next = std::move(changes_.front());
            changes_.erase(changes_.begin());
        }
        next.target->deliver_system(next.message.release());
    }
}

bool Watches::forget(const ActorRef &target) {
    Ref removed;
    std::lock_guard lock(lock_);
    removed = remove(target);
    return removed != nullptr;
}

// A target that stands for any incarnation has the number 0.
template <typename Visit> void Watches::each(const ActorRef &target, Visit visit) {
    if (!targets_) {
        return;
    }
    for (const uint64_t incarnation : {target.incarnation(), uint64_t{0}}) {
        const auto [first, last] = targets_->equal_range(incarnation);
        for (auto known = first; known != last; ++known) {
            if (known->second.ref->means(target) && !visit(known)) {
                return;
            }
        }
    }
}

Ref Watches::remove(const ActorRef &target) {
    Ref removed;
    each(target, [&](auto known) MOTET_REQUIRES(lock_) {
        removed = std::move(known->second.ref);
        targets_->erase(known);
        return false;
    });
    return removed;
}

bool Watches::announce(const ActorRef &target) {
    std::lock_guard lock(lock_);
    bool first = false;
    each(target, [&](auto known) {
        first = !std::exchange(known->second.announced, true);
        return !first;
    });
    return first;
}

std::vector<Watches::Target> Watches::close() {
    std::unique_ptr<Targets> left;
    {
        std::lock_guard lock(lock_);
        closed_ = true;
        left = std::move(targets_);
    }
    std::vector<Target> targets;
    if (left) {
        for (auto &[incarnation, target] : *left) {
            targets.push_back(std::move(target));
        }
    }
    return targets;
}

void Watches::add_watcher(Ref watcher) {
    for (const Ref &known : watchers_) {
        if (ActorRef::same(*known, *watcher)) {
            return;
        }
    }
    watchers_.push_back(std::move(watcher));
}

void Watches::remove_watcher(const ActorRef &watcher) {
    std::erase_if(watchers_, [&](const Ref &known) { return ActorRef::same(*known, watcher); });
}

std::vector<Ref> Watches::take_watchers() { return std::exchange(watchers_, {}); }

LazyWatches::~LazyWatches() {
    if (Watches *watches = watches_.load(); watches != &closed_) {
        delete watches;
    }
}

Watches &LazyWatches::get() {
    Watches *watches = watches_.load(std::memory_order_acquire);
    if (!watches) {
        auto made = std::make_unique<Watches>();
        if (watches_.compare_exchange_strong(watches, made.get(), std::memory_order_acq_rel)) {
            watches = made.release();
        }
    }
    return *watches;
}

void LazyWatches::update_watchers(const SystemMessage &message) {
    if (message.kind == SystemKind::watch) {
        get().add_watcher(message.subject);
    } else {
        get().remove_watcher(*message.subject);
    }
}

Watches *LazyWatches::close() {
    Watches *watches = nullptr;
    watches_.compare_exchange_strong(watches, &closed_, std::memory_order_acq_rel);
    return watches;
}

}  // namespace motet
