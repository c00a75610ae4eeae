#include "core/features/map/replica.h"

#include <algorithm>

namespace motet {

namespace {

constexpr size_t kMaxGone = 1000;  // removed nodes that are remembered
constexpr uint64_t kKeepRemoved = 600 * kSecond;
constexpr int64_t kCatchUp = 120;                    // ticks in which nodes that were unreachable receive removals
constexpr uint64_t kMaxAway = 300 * kSecond;         // of a client: half of the remaining time to receive removals
constexpr uint64_t kMaxAhead = 24 * 3600 * kSecond;  // of a clock: otherwise such an entry would never be replaced

// Removes the value of an entry whose node is gone. All nodes create the same version. The node itself writes only at
// even times, so it has written nothing at this time.
void remove_value(Entry &entry) {
    entry = {.type = {}, .payload = {}, .ephemeral = false, .version = {entry.version.time + 1, entry.version.node}};
}

Status malformed(const char *why) { return Status(Code::MALFORMED, why); }

}  // namespace

uint64_t Replica::put(Nanos wall, const std::string &key, Entry entry) {
    wall_ = static_cast<uint64_t>(wall);
    const uint64_t later = std::max(wall_, clock_ + 1);
    const uint64_t time = later + later % 2;
    entry.version = {time, self_};
    take(key, std::move(entry));
    send_to_peers();
    return time;
}

// Keeps an entry if it is newer than the known one.
void Replica::take(const std::string &key, Entry entry) {
    if (entry.ephemeral && std::find(gone_.begin(), gone_.end(), entry.version.node) != gone_.end()) {
        remove_value(entry);
    }
    clock_ = std::max(clock_, entry.version.time);
    const Entry *known = entries_.find(key);
    if (known ? known->version >= entry.version : entry.removed() && may_forget(entry.version.time)) {
        return;
    }
    if (known) {
        forget_put(known->version);
    }
    if (entry.version.node == self_) {
        own_.emplace(entry.version.time, key);
    }
    if (entry.removed()) {
        removed_.emplace(entry.version.time, key);
    }
    if (known ? !known->has_value_of(entry) : !entry.removed()) {
        changed_.insert(key);
    }
    entries_.set(key, std::move(entry));
}

Result<std::string> Replica::take_all(Bytes entries, ByteVector &answer) {
    auto read = decode_entries(entries);
    if (!read) {
        return malformed("its entries are not well formed");
    }
    for (const auto &[key, entry] : *read) {
        if (entry.version.time > wall_ + kMaxAhead) {
            answer = encode_exchange({.kind = Exchange::Kind::ahead});
            return malformed("it has an entry that was put more than a day from now: a clock is wrong, there or here");
        }
    }
    for (auto &[key, entry] : *read) {
        take(key, std::move(entry));
    }
    return read->empty() ? std::string() : std::move(read->back().first);
}

// If the clock of this node was far ahead and is corrected, others refuse its earlier entries. They would also refuse
// all later ones. So this node writes them again. Ephemeral entries are written again by their own node.
void Replica::put_again() {
    const uint64_t most = wall_ + kMaxAhead;
    if (clock_ <= most) {
        return;
    }
    std::map<Version, std::pair<std::string, Entry>> ahead;
    clock_ = 0;
    for (size_t bucket = 0; bucket < Entries::kBuckets; ++bucket) {
        for (const auto &[key, entry] : entries_.bucket(bucket)) {
            if (entry.version.time > most) {
                ahead.emplace(entry.version, std::pair(key, entry));
            } else {
                clock_ = std::max(clock_, entry.version.time);
            }
        }
    }
    own_.erase(own_.upper_bound(most), own_.end());
    for (auto &[peer, progress] : progress_) {
        progress = {std::min(progress.has, clock_), 0, progress.is_complete};
    }
    for (auto &[version, one] : ahead) {
        auto &[key, entry] = one;
        entries_.erase(key);
        if (!entry.ephemeral || version.node == self_) {
            put(static_cast<Nanos>(wall_), key, std::move(entry));
        }
    }
}

// The others may have forgotten entries that were removed while a client was disconnected. So the client takes a new
// copy. It keeps only entries that it has written and not sent yet.
void Replica::begin_again() {
    uint64_t confirmed = 0;
    for (const auto &[peer, progress] : progress_) {
        confirmed = std::max(confirmed, progress.has);
    }
    own_.erase(own_.begin(), own_.upper_bound(confirmed));
    removed_.clear();
    const Entries before = std::exchange(entries_, {});
    for (size_t bucket = 0; bucket < Entries::kBuckets; ++bucket) {
        for (const auto &[key, entry] : before.bucket(bucket)) {
            changed_.insert(key);
            if (entry.version.node == self_ && entry.version.time > confirmed) {
                take(key, entry);
            }
        }
    }
    stale_ = false;
    comparison_.restart();
    compare_with_next();
}

bool Replica::all_peers_have(uint64_t time) const {
    return std::all_of(peers_.begin(), peers_.end(), [&](uint64_t peer) {
        const auto missing = own_.upper_bound(progress_.at(peer).has);
        return missing == own_.end() || missing->first > time;
    });
}

bool Replica::has_complete_peer() const {
    return std::any_of(progress_.begin(), progress_.end(), [](const auto &peer) { return peer.second.is_complete; });
}

void Replica::stop_awaiting(uint64_t time) {
    awaited_.erase(time);
    const auto put = own_.find(time);
    const Entry *entry = put == own_.end() ? nullptr : entries_.find(put->second);
    if (!entry || entry->version != Version{time, self_}) {
        own_.erase(time);
    }
}

// Called when an entry was replaced, or is forgotten.
void Replica::forget_put(const Version &version) {
    if (version.node == self_ && !awaited_.contains(version.time)) {
        own_.erase(version.time);
    }
}

void Replica::set_peers(std::set<uint64_t> peers) {
    for (const uint64_t peer : peers) {
        if (!peers_.contains(peer)) {
            progress_[peer].waits = 0;
        }
    }
    peers_ = std::move(peers);
    comparison_.keep_only(peers_);
    if (comparison_.is_urgent(peers_)) {
        compare_with_next();
    }
    send_to_peers();
}

void Replica::node_removed(uint64_t node) {
    progress_.erase(node);
    peers_.erase(node);
    gone_.push_back(node);
    if (gone_.size() > kMaxGone) {
        gone_.pop_front();
    }
    std::vector<std::pair<std::string, Entry>> left;
    for (size_t bucket = 0; bucket < Entries::kBuckets; ++bucket) {
        for (const auto &[key, entry] : entries_.bucket(bucket)) {
            if (entry.ephemeral && entry.version.node == node) {
                left.emplace_back(key, entry);
            }
        }
    }
    for (auto &[key, entry] : left) {
        remove_value(entry);
        take(key, std::move(entry));
    }
}

void Replica::tick(Nanos wall, bool all_there) {
    wall_ = static_cast<uint64_t>(wall);
    remember_ = all_there ? std::max<int64_t>(remember_ - 1, 0) : kCatchUp;
    stale_ = stale_ || (is_client_ && answered_at_ + kMaxAway < wall_);
    forget_removed();
    for (const uint64_t peer : peers_) {
        Progress &progress = progress_[peer];
        if (progress.waits > 0 && ++progress.waits > kMaxWaits) {
            progress.waits = 0;
        }
    }
    send_to_peers();
    if (comparison_.tick()) {
        compare_with_next();
    }
}

// When an entry is forgotten, all nodes have received its removal. Later messages about it are ignored. Otherwise, two
// nodes that forget it at different times would send it to each other forever.
bool Replica::may_forget(uint64_t time) const { return remember_ == 0 && time + kKeepRemoved < wall_; }

void Replica::forget_removed() {
    for (auto oldest = removed_.begin(); oldest != removed_.end() && may_forget(oldest->first);
         oldest = removed_.erase(oldest)) {
        const auto &[time, key] = *oldest;
        const Entry *entry = entries_.find(key);
        if (entry && entry->removed() && entry->version.time == time) {
            forget_put(entry->version);
            entries_.erase(key);
        }
    }
}

void Replica::send_to_peers() {
    for (const uint64_t peer : peers_) {
        send_entries(peer);
    }
}

bool Replica::append(ByteVector &entries, std::string_view key, const Entry &entry) const {
    const size_t before = entries.size();
    append_entry(entries, key, entry);
    const bool fits = before == 0 || entries.size() <= std::min(kManyBytes, max_exchange_ - kMaxAround);
    entries.resize(fits ? entries.size() : before);
    return fits;
}

// Sends a peer the entries that it does not have yet, or a part of them. The next part follows when the peer has
// accepted this one.
void Replica::send_entries(uint64_t peer) {
    Progress &progress = progress_[peer];
    const auto first = own_.upper_bound(progress.has);
    if (stale_ || progress.waits > 0 || first == own_.end()) {
        return;
    }
    progress.waits = 1;
    const uint64_t newest = own_.rbegin()->first;
    if (!last_put_.exchange || last_put_.first != first->first || last_put_.newest != newest) {
        ByteVector entries;
        uint64_t last = 0;
        std::set<std::string_view> keys;
        for (auto next = first; next != own_.end(); ++next) {
            const Entry *entry = entries_.find(next->second);
            if (entry && keys.insert(next->second).second && !append(entries, next->second, *entry)) {
                break;
            }
            last = next->first;
        }
        last_put_ = {first->first, newest,
                     std::make_shared<ByteVector>(encode_exchange({Exchange::Kind::put, last, entries}))};
    }
    sendings_.push_back({peer, last_put_.exchange});
}

void Replica::compare_with_next() {
    if (!peers_.empty()) {
        compare(comparison_.next_peer(peers_), "");
    }
}

void Replica::compare(uint64_t peer, const std::string &after) {
    const uint64_t question = comparison_.ask(peer, after);
    const ByteVector data = encode_sums(entries_.sums(), after);
    sendings_.push_back(
        {peer, std::make_shared<ByteVector>(encode_exchange({Exchange::Kind::compare, question, data}))});
}

// Returns the next entries of different buckets, one bucket after the other.
ByteVector Replica::difference(const Entries::Sums &sums, std::string_view after) const {
    ByteVector entries;
    for (size_t number = after.empty() ? 0 : Entries::bucket_of(after); number < Entries::kBuckets; ++number) {
        if (sums[number] != entries_.sums()[number]) {
            const Entries::Bucket &bucket = entries_.bucket(number);
            for (auto next = bucket.upper_bound(after); next != bucket.end(); ++next) {
                if (!append(entries, next->first, next->second)) {
                    return entries;
                }
            }
        }
        after = {};
    }
    return entries;
}

// A late answer belongs to a comparison that was given up, and is ignored. Copies that begin at the same time can be
// compared with each other while all are incomplete. If there are no others, they have all entries.
Status Replica::on_difference(uint64_t from, const Exchange &difference, ByteVector &answer) {
    if (!comparison_.awaits(from, difference.number)) {
        return {};
    }
    answered_at_ = wall_;
    if (stale_) {
        begin_again();
        return {};
    }
    Result<std::string> last = take_all(difference.data, answer);
    if (!last.ok()) {
        return std::move(last.status());
    }
    if (difference.kind == Exchange::Kind::so_far) {
        comparison_.peer_is_incomplete();
    } else {
        progress_[from].is_complete = true;
    }
    if (const std::string &key = last.value(); !key.empty()) {
        const auto place = [](const std::string &of) {
            return std::pair(Entries::bucket_of(of), std::string_view(of));
        };
        if (!comparison_.after().empty() && place(key) <= place(comparison_.after())) {
            return malformed("it does not continue the comparison");
        }
        compare(from, key);
        return {};
    }
    comparison_.finish();
    if (comparison_.is_urgent(peers_)) {
        compare_with_next();
    }
    return {};
}

Status Replica::receive(uint64_t from, Bytes bytes, ByteVector &answer) {
    const std::optional<Exchange> exchange = decode_exchange(bytes);
    if (!exchange) {
        return malformed("it is not well formed");
    }
    switch (exchange->kind) {
    case Exchange::Kind::begin:
        answer = encode_exchange({.kind = Exchange::Kind::taken});
        return {};
    case Exchange::Kind::put: {
        Result<std::string> taken = take_all(exchange->data, answer);
        if (taken.ok()) {
            answer = encode_exchange({Exchange::Kind::taken, exchange->number, {}});
        }
        return std::move(taken.status());
    }
    case Exchange::Kind::taken:
        if (exchange->number > clock_) {
            return malformed("it acknowledges an entry that was never put");
        }
        if (peers_.contains(from)) {
            Progress &progress = progress_[from];
            progress = {std::max(progress.has, exchange->number), 0, progress.is_complete};
            send_entries(from);
        }
        return {};
    case Exchange::Kind::compare: {
        const auto sums = decode_sums(exchange->data);
        if (!sums) {
            return malformed("it has no sums for the comparison");
        }
        const ByteVector entries = difference(sums->first, sums->second);
        if (entries.empty() && peers_.contains(from)) {
            progress_[from].is_complete = true;
        }
        answer =
            encode_exchange({complete() ? Exchange::Kind::differ : Exchange::Kind::so_far, exchange->number, entries});
        return {};
    }
    case Exchange::Kind::differ:
    case Exchange::Kind::so_far:
        return on_difference(from, *exchange, answer);
    case Exchange::Kind::ahead:
        put_again();
        return {};
    case Exchange::Kind::end:
        progress_.erase(from);
        peers_.erase(from);
        return {};
    default:
        return malformed("it is not well formed");
    }
}

}  // namespace motet
