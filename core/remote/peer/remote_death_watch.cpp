#include "core/remote/peer/remote_death_watch.h"

#include <algorithm>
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

// The name of a watch. It is the same for all incarnations of the watchee, because a watch need not name one.
std::string key_of(const ActorRef &watchee, const ActorRef &watcher) {
    return watchee.path() + " " + watcher.full_path();
}

template <typename... Effect> RemoteDeathWatch::Effects list_of(Effect &&...effect) {
    RemoteDeathWatch::Effects all;
    (all.emplace_back(std::forward<Effect>(effect)), ...);
    return all;
}

}  // namespace

bool RemoteDeathWatch::has_watches(uint64_t acknowledged) const {
    return !watchers_.empty() || !notices_.empty() ||
           std::ranges::any_of(watches_, [&](const auto &entry) { return entry.second.sequence <= acknowledged; });
}

RemoteDeathWatch::Effects RemoteDeathWatch::watch(Watch watch, const TraceContext &trace) {
    Effects effects = list_of(Send{wire::SystemKind::watch, watch.watchee, watch.watcher, 0, trace});
    std::string key = key_of(*watch.watchee, *watch.watcher);
    watches_.emplace(std::move(key), std::move(watch));
    return effects;
}

RemoteDeathWatch::Effects RemoteDeathWatch::unwatch(const Ref &watchee, const Ref &watcher, const TraceContext &trace) {
    const auto [begin, end] = watches_.equal_range(key_of(*watchee, *watcher));
    const auto found = std::find_if(begin, end, [&](auto &it) { return ActorRef::same(*it.second.watchee, *watchee); });
    if (found == end) {
        return {};
    }
    watches_.erase(found);
    return list_of(Send{wire::SystemKind::unwatch, watchee, watcher, 0, trace});
}

void RemoteDeathWatch::receive(Notice notice) {
    const auto [begin, end] = watches_.equal_range(key_of(*notice.watchee, *notice.watcher));
    const auto found = std::find_if(begin, end, [&](auto &it) { return it.second.watchee->means(*notice.watchee); });
    if (found != end) {
        notice.watchee = std::move(found->second.watchee);
        notice.watcher = std::move(found->second.watcher);
        watches_.erase(found);
        notices_.push_back(std::move(notice));
    }
}

RemoteDeathWatch::Effects RemoteDeathWatch::deliver_notices(uint64_t ordinary, uint64_t large) {
    Effects effects;
    for (; !notices_.empty() && notices_.front().after <= ordinary && notices_.front().after_large <= large;
         notices_.pop_front()) {
        const Notice &notice = notices_.front();
        effects.emplace_back(notify(notice.watcher, notice.watchee, notice.flags, notice.trace));
    }
    return effects;
}

// Returns the watches from this system message on. They are in order, so that a simulation does not depend on hashes.
std::vector<RemoteDeathWatch::Watch> RemoteDeathWatch::take_from(uint64_t sequence) {
    std::vector<Watch> taken;
    std::erase_if(watches_, [&](const auto &entry) {
        if (entry.second.sequence >= sequence) {
            taken.push_back(entry.second);
        }
        return entry.second.sequence >= sequence;
    });
    std::ranges::sort(taken, {}, &Watch::sequence);
    return taken;
}

std::vector<RemoteDeathWatch::Watch> RemoteDeathWatch::take_unacknowledged(uint64_t acknowledged) {
    return take_from(acknowledged + 1);
}

// These actors have stopped, but their last messages may be missing.
void RemoteDeathWatch::lose_notices(Effects &effects) {
    for (const Notice &notice : std::exchange(notices_, {})) {
        effects.emplace_back(
            notify(notice.watcher, notice.watchee, notice.flags | wire::kAddressTerminated, notice.trace));
    }
}

RemoteDeathWatch::Effects RemoteDeathWatch::lose(uint64_t acknowledged) {
    Effects effects;
    lose_notices(effects);
    for (const Watch &watch : take_from(0)) {
        const uint8_t existed = watch.sequence <= acknowledged ? wire::kExistenceConfirmed : 0;
        effects.emplace_back(notify(watch.watcher, watch.watchee, existed | wire::kAddressTerminated, {}));
    }
    return effects;
}

RemoteDeathWatch::Effects RemoteDeathWatch::add_watcher(const Ref &watchee, const Ref &watcher,
                                                        const TraceContext &trace) {
    std::string key = key_of(*watchee, *watcher);
    if (watchers_.size() >= max_watchers_ && watchers_.count(key) == 0) {
        return list_of(Refuse{watchee, watcher},
                       Send{wire::SystemKind::terminated, watchee, watcher, wire::kAddressTerminated, trace});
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

// A notice waits for frames by their numbers, and the next session counts its frames from 1 again.
RemoteDeathWatch::Effects RemoteDeathWatch::forget_received() {
    Effects effects;
    lose_notices(effects);
    behind_large_.clear();
    behind_frames_.clear();
    for (const auto &[key, watch] : std::exchange(watchers_, {})) {
        effects.emplace_back(Deliver{watch.watchee, {.kind = SystemKind::unwatch, .subject = watch.watcher}});
    }
    return effects;
}

uint64_t RemoteDeathWatch::terminated(const Ref &watcher, const SystemMessage &message) {
    const int flags = (message.existence_confirmed ? wire::kExistenceConfirmed : 0) |
                      (message.address_terminated ? wire::kAddressTerminated : 0);
    behind_large_.emplace(++last_notice_, Send{wire::SystemKind::terminated, message.subject, watcher,
                                               static_cast<uint8_t>(flags), message.trace});
    return last_notice_;
}

void RemoteDeathWatch::release(uint64_t notice, uint64_t frame) {
    if (auto found = behind_large_.extract(notice)) {  // otherwise its session has ended
        behind_frames_.push_back({std::move(found.mapped()), frame});
    }
}

RemoteDeathWatch::Effects RemoteDeathWatch::send_notices(const std::function<bool(uint64_t frame)> &is_sent) {
    Effects effects;
    for (; !behind_frames_.empty() && is_sent(behind_frames_.front().frame); behind_frames_.pop_front()) {
        Send &notice = behind_frames_.front().notice;
        forget_watcher(*notice.watchee, *notice.watcher);
        effects.emplace_back(std::move(notice));
    }
    return effects;
}

void RemoteDeathWatch::clear() { *this = RemoteDeathWatch(max_watchers_); }

}  // namespace motet
