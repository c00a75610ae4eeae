#include "core/remote/peer/peer_table.h"

#include <algorithm>

#include "core/remote/peer/peer.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

PeerTable::PeerTable(RemotingNode &node) : node_(node), settings_(PeerSettings::of(node.system.config())) {}

PeerTable::~PeerTable() = default;

Result<Ptr<Peer>> PeerTable::at(const Address &address) {
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    Ptr<Peer> &peer = peers_[address];
    if (!peer) {
        if (peers_.size() > kMaxPeers) {
            peers_.erase(address);
            return Status(Code::QUEUE_FULL, "more than " + std::to_string(kMaxPeers) + " addresses are in use");
        }
        peer = make_counted<Peer>(node_, address, settings_, next_session_generation());
    }
    return peer;
}

Ptr<Peer> PeerTable::find(const Address &address) const {
    const std::lock_guard lock(mutex_);
    const auto found = peers_.find(address);
    return found == peers_.end() ? Ptr<Peer>() : found->second;
}

std::vector<Ptr<Peer>> PeerTable::all() const {
    std::vector<Ptr<Peer>> peers;
    const std::lock_guard lock(mutex_);
    for (const auto &[address, peer] : peers_) {
        peers.push_back(peer);
    }
    return peers;
}

size_t PeerTable::size() const {
    const std::lock_guard lock(mutex_);
    return peers_.size();
}

std::optional<std::vector<Ptr<Peer>>> PeerTable::close() {
    std::vector<Ptr<Peer>> peers;
    const std::lock_guard lock(mutex_);
    if (std::exchange(closed_, true)) {
        return std::nullopt;
    }
    for (auto &[address, peer] : peers_) {
        peers.push_back(std::move(peer));
    }
    peers_.clear();
    return peers;
}

Peer *PeerTable::with_uid(uint64_t uid) const {
    const auto found = by_uid_.find(uid);
    return found == by_uid_.end() ? nullptr : found->second;
}

void PeerTable::forget_uid(const Peer &peer) {
    std::erase_if(by_uid_, [&](const auto &entry) { return entry.second == &peer; });
}

PeerTable::Connection PeerTable::connection(ConnectionId id) const {
    const auto found = by_connection_.find(id);
    return found == by_connection_.end() ? Connection() : found->second;
}

const Address *PeerTable::caller(InboundId connection) const {
    const auto found = callers_.find(connection);
    return found == callers_.end() ? nullptr : &found->second;
}

void PeerTable::set_caller(InboundId connection, const Address &address) {
    callers_.emplace(connection, address);
    if (callers_.size() > 2 * open_callers_ + kFewCallers) {
        std::erase_if(callers_, [this](const auto &entry) { return !node_.transport->is_open(entry.first); });
        open_callers_ = callers_.size();
    }
}

bool PeerTable::drop_large_messages() {
    const auto buffered = [](const auto &entry) { return entry.second->receiver.reader().buffered(); };
    const auto greatest = std::ranges::max_element(by_uid_, {}, [&](const auto &entry) {
        return std::pair(entry.second->is_client() && buffered(entry) > 0, buffered(entry));
    });
    if (greatest == by_uid_.end() || buffered(*greatest) == 0) {
        return false;
    }
    Peer &sender = *greatest->second;
    node_.log.warn("dropped large messages", "the large messages in flight from " + sender.text +
                                                 " were dropped: those of all nodes fill the memory for them");
    sender.receiver.reader().drop_large(Code::QUEUE_FULL);
    return true;
}

bool PeerTable::drop_names_of_client(size_t above) {
    const auto size = [](const auto &entry) {
        return entry.second->is_client() ? entry.second->receiver.reader().names_size() : 0;
    };
    const auto greatest = std::ranges::max_element(by_uid_, {}, size);
    if (greatest == by_uid_.end() || size(*greatest) <= above) {
        return false;
    }
    greatest->second->receiver.reader().drop_names();
    return true;
}

void PeerTable::remove_unreferenced(Peer &peer) {
    constexpr uint32_t kKnown = 2;  // references: that of the table, and that of the caller
    const std::lock_guard lock(mutex_);
    if (peer.references() != kKnown) {
        return;
    }
    node_.io_tasks.forget(peer);
    node_.holds.forget(peer);
    node_.full_reports.forget(peer);
    peers_.erase(peer.address);
}

}  // namespace motet
