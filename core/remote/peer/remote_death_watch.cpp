#include "core/remote/peer/remote_death_watch.h"

#include <utility>

namespace motet {

namespace {

RemoteDeathWatch::Deliver notify(const Ref &watcher, const Ref &watchee, uint8_t flags, const TraceContext &trace) {
    return {watcher,
            {.kind = SystemKind::terminated,
             .subject = watchee,
             .existence_confirmed = (flags & wire::kExistenceConfirmed) != 0,
             .address_terminated = (flags & wire::kAddressTerminated) != 0,
             .trace = trace}};
}

// The name of a watch by the peer. It is the same for all incarnations of the watchee, because a watch need not name
// one.
std::string key_of(const ActorRef &watchee, const ActorRef &watcher) {
    return RemoteDeathWatch::name(watchee.path(), watcher.full_path());
}

constexpr uint8_t kNodeLost = wire::kExistenceConfirmed | wire::kAddressTerminated;

template <typename... Effect> RemoteDeathWatch::Effects list_of(Effect &&...effect) {
    RemoteDeathWatch::Effects all;
    (all.emplace_back(std::forward<Effect>(effect)), ...);
    return all;
}

}  // namespace

RemoteDeathWatch::Effects RemoteDeathWatch::watch(const Ref &watchee, const Ref &watcher, const TraceContext &trace,
                                                  bool quarantined) {
    if (quarantined) {
        return list_of(notify(watcher, watchee, wire::kAddressTerminated, trace));
    }
    watches_.emplace(watchee->path(), Watch{watchee, watcher});
    return list_of(Send{wire::SystemKind::watch, watchee, watcher, 0, trace});
}

RemoteDeathWatch::Effects RemoteDeathWatch::unwatch(const Ref &watchee, const Ref &watcher, const TraceContext &trace) {
    const auto [begin, end] = watches_.equal_range(watchee->path());
    for (auto it = begin; it != end; ++it) {
        if (ActorRef::same(*it->second.watcher, *watcher) && ActorRef::same(*it->second.watchee, *watchee)) {
            watches_.erase(it);
            return list_of(Send{wire::SystemKind::unwatch, watchee, watcher, 0, trace});
        }
    }
    return {};
}

bool RemoteDeathWatch::receive(Now now, Notice notice) {
    if (notices_.size() >= watches_.size() + kMaxUnexpected) {
        return false;
    }
    notices_.push_back({std::move(notice), now.mono + kMaxDelay});
    return true;
}

RemoteDeathWatch::Effects RemoteDeathWatch::deliver_notices(Now now, uint64_t ordinary, uint64_t large) {
    Effects effects;
    while (!notices_.empty()) {
        const auto &[notice, deadline] = notices_.front();
        if ((notice.after > ordinary || notice.after_large > large) && now.mono < deadline) {
            break;
        }
        const auto [begin, end] = watches_.equal_range(notice.watchee->path());
        for (auto it = begin; it != end; ++it) {
            const Watch &watch = it->second;
            if (ActorRef::same(*watch.watcher, *notice.watcher) && watch.watchee->means(*notice.watchee)) {
                effects.emplace_back(notify(watch.watcher, watch.watchee, notice.flags, notice.trace));
                watches_.erase(it);
                break;
            }
        }
        notices_.pop_front();
    }
    return effects;
}

RemoteDeathWatch::Effects RemoteDeathWatch::lose() {
    Effects effects;
    for (const auto &[path, watch] : std::exchange(watches_, {})) {
        effects.emplace_back(notify(watch.watcher, watch.watchee, kNodeLost, {}));
    }
    return effects;
}

RemoteDeathWatch::Effects RemoteDeathWatch::restart(const std::unordered_set<std::string> &unreceived, bool restarted) {
    Effects effects;
    for (auto it = watches_.begin(); it != watches_.end();) {
        const auto [watchee, watcher] = it->second;
        if (restarted && unreceived.count(name(watchee->full_path(), watcher->full_path())) == 0) {
            effects.emplace_back(notify(watcher, watchee, kNodeLost, {}));
            it = watches_.erase(it);
        } else {
            effects.emplace_back(Send{wire::SystemKind::watch, watchee, watcher, 0, {}});
            ++it;
        }
    }
    return effects;
}

RemoteDeathWatch::Effects RemoteDeathWatch::add_watcher(const Ref &watchee, const Ref &watcher,
                                                        const TraceContext &trace) {
    std::string key = key_of(*watchee, *watcher);
    if (watchers_.size() >= max_watchers_ && watchers_.count(key) == 0) {
        return list_of(Refuse{watchee, watcher}, notify(watcher, watchee, 0, trace));
    }
    watchers_.insert_or_assign(std::move(key), Watch{watchee, watcher});
    return list_of(Deliver{watchee, {.kind = SystemKind::watch, .subject = watcher, .trace = trace}});
}

RemoteDeathWatch::Effects RemoteDeathWatch::remove_watcher(const Ref &watchee, const Ref &watcher,
                                                           const TraceContext &trace) {
    forget_watcher(*watchee, *watcher);
    return list_of(Deliver{watchee, {.kind = SystemKind::unwatch, .subject = watcher, .trace = trace}});
}

void RemoteDeathWatch::forget_watcher(const ActorRef &watchee, const ActorRef &watcher) {
    const auto found = watchers_.find(key_of(watchee, watcher));
    if (found != watchers_.end() && found->second.watchee->means(watchee)) {
        watchers_.erase(found);
    }
}

// A notice waits for frames by their numbers, and the next instance counts its frames from 1 again.
RemoteDeathWatch::Effects RemoteDeathWatch::forget_received() {
    notices_.clear();
    Effects effects;
    for (const auto &[key, watch] : std::exchange(watchers_, {})) {
        effects.emplace_back(Deliver{watch.watchee, {.kind = SystemKind::unwatch, .subject = watch.watcher}});
    }
    return effects;
}

void RemoteDeathWatch::terminated(const Ref &watcher, const SystemMessage &message, uint64_t after) {
    const int flags = (message.existence_confirmed ? wire::kExistenceConfirmed : 0) |
                      (message.address_terminated ? wire::kAddressTerminated : 0);
    unsent_.push_back(
        {{wire::SystemKind::terminated, message.subject, watcher, static_cast<uint8_t>(flags), message.trace}, after});
}

RemoteDeathWatch::Effects RemoteDeathWatch::send_notices(const std::function<bool(uint64_t after)> &is_sent) {
    Effects effects;
    while (!unsent_.empty() && is_sent(unsent_.front().after)) {
        forget_watcher(*unsent_.front().notice.watchee, *unsent_.front().notice.watcher);
        effects.emplace_back(std::move(unsent_.front().notice));
        unsent_.pop_front();
    }
    return effects;
}

void RemoteDeathWatch::clear() { *this = RemoteDeathWatch(max_watchers_); }

}  // namespace motet
