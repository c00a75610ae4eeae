#include "core/features/topic/directory.h"

#include <algorithm>
#include <utility>

namespace motet {

static constexpr int kFirstWaitTicks = 6;  // for the subscriptions of members that do not answer
static constexpr int kHeartbeatTicks = 4;
static constexpr int kClientSilenceTicks = 20;
static constexpr size_t kMaxTopicClients = 10'000;

void Directory::set_members(Members members) {
    const bool joins = members_.empty();
    members_ = std::move(members);
    for (auto peer = peers_.begin(); peer != peers_.end();) {
        const auto member = members_.find(peer->first);
        if (member == members_.end() ? peer->second.is_client : member->second == peer->second.uid) {
            ++peer;
        } else {
            clear(peer->second);
            peer = peers_.erase(peer);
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
        peers_.try_emplace(address, Peer{.uid = uid});
    }
    if (waits) {
        waiting_ticks_ = kFirstWaitTicks;
    }
    stop_waiting_if_complete();
}

void Directory::stop_waiting_if_complete() {
    const auto is_known = [](const auto &peer) { return peer.second.is_client || peer.second.received != 0; };
    if (waiting_ticks_ > 0 && std::all_of(peers_.begin(), peers_.end(), is_known)) {
        waiting_ticks_ = 0;
    }
}

bool Directory::change(SubscriptionChange change) {
    const Subscriptions::Groups &groups = own_.of(change.topic);
    const auto old = groups.find(change.actor);
    if (old == groups.end() ? !change.group : old->second == change.group) {
        return true;
    }
    if (!own_.apply(change, max_size_)) {
        return false;
    }
    changed_topics_.insert(change.topic);
    unsent_.push_back(std::move(change));
    ++version_;
    return true;
}

// A stranger is a member that this node does not see as up or reachable. It gets the subscriptions, so that it can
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
    const auto member = members_.find(from);
    const bool is_admitted = member != members_.end()
                                 ? member->second == update.from
                                 : update.from_client && !is_client_ &&
                                       (peers_.size() < members_.size() + kMaxTopicClients || peers_.contains(from));
    if (!is_admitted) {
        return nullptr;
    }
    Peer &peer = peers_[from];
    if (peer.uid != update.from) {
        clear(peer);
        peer = {.uid = update.from, .is_client = member == members_.end()};
    }
    return &peer;
}

// Ignores changes after a gap. The peer finds the gap by the version in the reply.
void Directory::store(Peer &peer, const TopicUpdate &update) {
    if (update.version <= peer.received || (update.base != 0 && update.base != peer.received)) {
        return;
    }
    if (update.base == 0) {
        clear(peer);
    }
    for (const SubscriptionChange &change : update.changes) {
        (void)peer.subscriptions.apply(change, kMaxSubscriptionBytes);  // a correct peer keeps this limit itself
        changed_topics_.insert(change.topic);
    }
    peer.received = update.version;
}

void Directory::clear(Peer &peer) {
    for (const auto &[topic, groups] : peer.subscriptions.by_topic()) {
        changed_topics_.insert(topic);
    }
    peer.subscriptions = {};
}

void Directory::tick() {
    waiting_ticks_ = std::max(waiting_ticks_ - 1, 0);
    heartbeat_ticks_ = (heartbeat_ticks_ + 1) % kHeartbeatTicks;
    heartbeat_due_ = is_client_ && heartbeat_ticks_ == 0;
    for (auto entry = peers_.begin(); entry != peers_.end();) {
        Peer &peer = entry->second;
        if (peer.is_client && ++peer.silent_ticks > kClientSilenceTicks) {
            clear(peer);
            entry = peers_.erase(entry);
            continue;
        }
        const bool is_behind = peer.expected != 0 && (peer.acknowledged < peer.expected || peer.received == 0);
        peer.sent = is_behind ? 0 : peer.sent;
        peer.expected = peer.sent;
        ++entry;
    }
}

bool Directory::needs_ticks() const {
    return std::any_of(peers_.begin(), peers_.end(), [this](const auto &entry) {
        const Peer &peer = entry.second;
        return is_client_ || peer.is_client || peer.acknowledged != version_ || peer.received == 0;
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
        lowest = peer.is_client ? lowest : std::min(lowest, peer.acknowledged);
    }
    return lowest;
}

}  // namespace motet
