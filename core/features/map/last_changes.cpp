#include "core/features/map/last_changes.h"

#include <algorithm>

namespace motet {

LastChanges::LastChanges(const Replica &replica, uint64_t self, bool is_client, const Others &others)
    : max_bytes_(std::min(kManyBytes, replica.max_exchange() - kMaxAround)), has_unknown_(others.has_unknown) {
    std::set<uint64_t> nodes = others.reachable;
    nodes.insert(others.unreachable.begin(), others.unreachable.end());
    if (nodes.empty() && !has_unknown_) {
        return;
    }
    std::set<uint64_t> confirmed;
    for (const uint64_t node : nodes) {
        confirmed.insert(replica.confirmed_by(node));
    }
    const uint64_t first = confirmed.empty() ? 0 : is_client ? *confirmed.rbegin() : *confirmed.begin();
    const Entries &entries = replica.entries();
    for (auto put = replica.own().upper_bound(first); put != replica.own().end(); ++put) {
        if (const Entry *entry = entries.find(put->second); entry && entry->version == Version{put->first, self}) {
            add(put->first, put->second, *entry);
        }
    }
    constexpr auto kRecent = static_cast<uint64_t>(300 * kSecond);  // the comparisons have spread older entries
    const bool sends_all = !replica.has_complete_peer();
    for (size_t bucket = 0; !is_client && !others.reachable.empty() && bucket < Entries::kBuckets; ++bucket) {
        for (const auto &[key, entry] : entries.bucket(bucket)) {
            // Its writer no longer sends it, and may have reached only this node.
            const bool is_orphan = !entry.ephemeral && !others.reachable.contains(entry.version.node) &&
                                   replica.clock() - entry.version.time < kRecent;
            if (entry.version.node != self && (sends_all || is_orphan)) {
                add(UINT64_MAX, key, entry);
            }
        }
    }
    for (const uint64_t node : nodes) {
        const auto next = std::partition_point(
            items_.begin(), items_.end(), [&](const Item &item) { return item.time <= replica.confirmed_by(node); });
        peers_[node] = {.has = static_cast<size_t>(next - items_.begin()),
                        .silent_ticks = others.reachable.contains(node) ? 0 : kMaxSilentTicks};
    }
}

void LastChanges::add(uint64_t time, std::string_view key, const Entry &entry) {
    append_entry(items_.emplace_back(Item{time, {}, entry.ephemeral}).bytes, key, entry);
}

// The number of a put is that of the items up to its last one.
void LastChanges::receive(uint64_t from, Bytes bytes) {
    const std::optional<Exchange> exchange = decode_exchange(bytes);
    const auto peer = peers_.find(from);
    if (exchange && exchange->kind == Exchange::Kind::taken && peer != peers_.end() &&
        exchange->number > peer->second.has && exchange->number <= items_.size()) {
        peer->second = {.has = exchange->number};
    }
}

void LastChanges::tick() {
    for (auto &[node, peer] : peers_) {
        peer.is_due = ++peer.silent_ticks % kMaxWaits == 0;
    }
}

std::vector<Replica::Sending> LastChanges::take_sendings() {
    std::vector<Replica::Sending> sendings;
    for (auto &[node, peer] : peers_) {
        if (!std::exchange(peer.is_due, false) || peer.has == items_.size() || peer.silent_ticks >= kMaxSilentTicks) {
            continue;
        }
        ByteVector entries;
        size_t end = peer.has;
        do {
            entries.insert(entries.end(), items_[end].bytes.begin(), items_[end].bytes.end());
        } while (++end < items_.size() && entries.size() + items_[end].bytes.size() <= max_bytes_);
        sendings.push_back({node, std::make_shared<ByteVector>(encode_exchange({Exchange::Kind::put, end, entries}))});
    }
    return sendings;
}

// It waits for all peers, because the first one that has confirmed may be closing too.
bool LastChanges::is_done() const {
    const auto has_all = [this](const auto &peer) { return peer.second.has == items_.size(); };
    const int patience = std::any_of(peers_.begin(), peers_.end(), has_all) ? kSilentTicks : kMaxSilentTicks;
    return std::all_of(peers_.begin(), peers_.end(),
                       [&](const auto &peer) { return has_all(peer) || peer.second.silent_ticks >= patience; });
}

// Ephemeral entries would end with their node anyway.
size_t LastChanges::unconfirmed() const {
    size_t most = peers_.empty() && !has_unknown_ ? items_.size() : 0;
    for (const auto &[node, peer] : peers_) {
        most = std::max(most, peer.has);
    }
    return static_cast<size_t>(std::count_if(items_.begin() + static_cast<ptrdiff_t>(most), items_.end(),
                                             [](const Item &item) { return !item.is_ephemeral; }));
}

}  // namespace motet
