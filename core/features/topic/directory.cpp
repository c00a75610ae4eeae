#include "core/features/topic/directory.h"

#include <algorithm>
#include <utility>

namespace motet {

static constexpr int kFirstWaitTicks = 60;  // for the subscriptions of members that are reachable, but do not answer
static constexpr int kHeartbeatTicks = 4;
static constexpr int kClientSilenceTicks = 20;
static constexpr size_t kMaxTopicClients = 10'000;

static std::optional<std::string> group_in(const Subscriptions &subscriptions, const SubscriptionChange &change) {
    const Subscriptions::Groups &groups = subscriptions.of(change.topic);
    const auto found = groups.find(change.actor);
    return found == groups.end() ? std::nullopt : std::optional(found->second);
}

std::optional<uint64_t> Directory::member_at(const Address &address) const {
    for (const Members *members : {&members_, &unreachable_, &joining_}) {
        if (const auto found = members->find(address); found != members->end()) {
            return found->second;
        }
    }
    return std::nullopt;
}

// A returning member gets at once what it has missed.
void Directory::set_reachable(Peer &peer, bool is_reachable) {
    if (std::exchange(peer.is_reachable, is_reachable) == is_reachable) {
        return;
    }
    for (const SubscriptionChange &each : peer.subscriptions.as_changes()) {
        changes_.push_back({each.topic, peer.node, each.actor, each.group, each.group, is_reachable});
    }
    if (is_reachable && (peer.acknowledged != version_ || peer.received == 0)) {
        peer.sent = 0;
    }
}

void Directory::set_members(Members reachable, Members unreachable, Members joining) {
    const bool joins = members_.empty();
    members_ = std::move(reachable);
    unreachable_ = std::move(unreachable);
    joining_ = std::move(joining);
    for (auto entry = peers_.begin(); entry != peers_.end();) {
        auto &[address, peer] = *entry;
        if (const std::optional<uint64_t> uid = member_at(address); uid ? *uid == peer.uid : peer.is_client) {
            set_reachable(peer, peer.is_client || !unreachable_.contains(address));
            ++entry;
        } else {
            replace(peer, {});
            entry = peers_.erase(entry);
        }
    }
    if (is_active_) {
        meet_members(joins);
    }
}

void Directory::activate() {
    if (!std::exchange(is_active_, true)) {
        meet_members(true);
    }
}

// Only a node that knows no member yet waits. Otherwise each new member would delay the messages of all others.
void Directory::meet_members(bool waits) {
    for (const auto &[address, uid] : members_) {
        peers_.try_emplace(address, Peer{.uid = uid, .node = address.text()});
    }
    if (waits) {
        waiting_ticks_ = kFirstWaitTicks;
        for (const Members *members : {&members_, &unreachable_}) {
            for (const auto &[address, uid] : *members) {
                unknown_.insert(address);
            }
        }
    }
    stop_waiting_if_complete();
}

void Directory::stop_waiting_if_complete() {
    std::erase_if(unknown_, [this](const Address &address) {
        const auto peer = peers_.find(address);
        return !member_at(address) || (peer != peers_.end() && peer->second.received != 0);
    });
    const auto is_known = [](const auto &peer) {
        return peer.second.is_client || !peer.second.is_reachable || peer.second.received != 0;
    };
    if (waiting_ticks_ > 0 && std::all_of(peers_.begin(), peers_.end(), is_known)) {
        waiting_ticks_ = 0;
    }
}

bool Directory::change(SubscriptionChange change) {
    std::optional<std::string> before = group_in(own_, change);
    if (before == change.group) {
        return true;
    }
    if (!own_.apply(change, max_size_)) {
        return false;
    }
    changes_.push_back({change.topic, {}, change.actor, std::move(before), change.group});
    unsent_.push_back(std::move(change));
    ++version_;
    return true;
}

// A stranger is a member that this node does not know yet, or that leaves. It gets the subscriptions, so that it can
// publish. Its own are not stored, so it sends them again.
void Directory::receive(const Address &from, const TopicUpdate &update) {
    if (update.to != uid_) {
        return;
    }
    Peer *const peer = admit(from, update);
    if (!peer) {
        if (update.wants_reply) {
            to_strangers_.push_back({from, update_for({.uid = update.from})});
        }
        return;
    }
    peer->silent_ticks = 0;
    peer->acknowledged = std::min(update.received, version_);
    if (update.wants_reply) {
        peer->wants_reply = true;
        peer->sent = update.received == 0 ? 0 : peer->sent;
    }
    store(*peer, update);
    stop_waiting_if_complete();
}

// Returns the peer that has sent an update; nullptr for a stranger.
Directory::Peer *Directory::admit(const Address &from, const TopicUpdate &update) {
    const std::optional<uint64_t> member = member_at(from);
    const bool is_admitted = member ? *member == update.from
                                    : update.from_client && !is_client_ &&
                                          (peers_.size() < members_.size() + kMaxTopicClients || peers_.contains(from));
    if (!is_admitted) {
        return nullptr;
    }
    Peer &peer = peers_[from];
    if (peer.uid != update.from) {
        replace(peer, {});
        peer = {.uid = update.from,
                .node = from.text(),
                .is_client = !member,
                .is_reachable = !unreachable_.contains(from)};
    }
    return &peer;
}

// Ignores changes after a gap. The peer finds the gap by the version in the reply.
void Directory::store(Peer &peer, const TopicUpdate &update) {
    if (update.version <= peer.received || (update.base != 0 && update.base != peer.received)) {
        return;
    }
    if (update.base == 0) {
        replace(peer, update.changes);
    } else {
        for (const SubscriptionChange &change : update.changes) {
            apply(peer, change);
        }
    }
    peer.received = update.version;
}

// A correct peer keeps the limit itself.
void Directory::apply(Peer &peer, const SubscriptionChange &change) {
    std::optional<std::string> before = group_in(peer.subscriptions, change);
    if (before != change.group && peer.subscriptions.apply(change, kMaxSubscriptionBytes)) {
        changes_.push_back({change.topic, peer.node, change.actor, std::move(before), change.group, peer.is_reachable});
    }
}

// Only the differences count as changes.
void Directory::replace(Peer &peer, const std::vector<SubscriptionChange> &all) {
    Subscriptions kept;
    for (const SubscriptionChange &change : all) {
        (void)kept.apply(change, kMaxSubscriptionBytes);
    }
    for (const SubscriptionChange &old : peer.subscriptions.as_changes()) {
        if (group_in(kept, old) != old.group) {
            apply(peer, {old.topic, old.actor, std::nullopt});
        }
    }
    for (const SubscriptionChange &change : kept.as_changes()) {
        apply(peer, change);
    }
}

void Directory::tick() {
    waiting_ticks_ = std::max(waiting_ticks_ - 1, 0);
    heartbeat_ticks_ = (heartbeat_ticks_ + 1) % kHeartbeatTicks;
    heartbeat_due_ = is_client_ && heartbeat_ticks_ == 0;
    for (auto entry = peers_.begin(); entry != peers_.end();) {
        Peer &peer = entry->second;
        if (peer.is_client && ++peer.silent_ticks > kClientSilenceTicks) {
            replace(peer, {});
            entry = peers_.erase(entry);
            continue;
        }
        const bool is_behind = peer.expected != 0 && (peer.acknowledged < peer.expected || peer.received == 0);
        peer.sent = is_behind && peer.is_reachable ? 0 : peer.sent;
        peer.expected = peer.sent;
        ++entry;
    }
}

bool Directory::needs_ticks() const {
    return std::any_of(peers_.begin(), peers_.end(), [this](const auto &entry) {
        const Peer &peer = entry.second;
        return is_client_ || peer.is_client ||
               (peer.is_reachable && (peer.acknowledged != version_ || peer.received == 0));
    });
}

std::vector<Directory::Sending> Directory::take_sendings() {
    std::vector<Sending> sendings = std::exchange(to_strangers_, {});
    for (auto &[address, peer] : peers_) {
        const bool asks = peer.sent != version_ || heartbeat_due_;
        if (std::exchange(peer.wants_reply, false) || asks) {
            sendings.push_back({address, update_for(peer)});
            sendings.back().update.wants_reply = asks;
            peer.sent = version_;
        }
    }
    unsent_.clear();
    heartbeat_due_ = false;
    return sendings;
}

TopicUpdate Directory::update_for(const Peer &peer) const {
    return {.from = uid_,
            .to = peer.uid,
            .from_client = is_client_,
            .received = peer.received,
            .base = peer.sent,
            .version = version_,
            .changes = peer.sent == 0 ? own_.as_changes() : unsent_};
}

uint64_t Directory::version_of_all_members() const {
    uint64_t lowest = version_;
    for (const auto &[address, peer] : peers_) {
        lowest = peer.is_client || !peer.is_reachable ? lowest : std::min(lowest, peer.acknowledged);
    }
    return lowest;
}

}  // namespace motet
