#include "core/cluster/state/state.h"

#include <algorithm>

namespace motet {

// Returns the position that a node has, or would have, in address order.
static size_t place_in(const std::vector<const MemberVersion *> &by_address, const UniqueAddress &node) {
    const auto before = [](const MemberVersion *member, const UniqueAddress &other) { return member->node < other; };
    return static_cast<size_t>(std::lower_bound(by_address.begin(), by_address.end(), node, before) -
                               by_address.begin());
}

const MemberVersion *State::known(uint64_t uid) const {
    const MemberVersion *member = members_.find(uid);
    return member ? member : tombstones_.find(uid);
}

const MemberVersion *State::living_at(const Address &address, uint64_t but) const {
    for (size_t at = place_in(by_address_, {address, 0});
         at < by_address_.size() && by_address_[at]->node.address == address; ++at) {
        if (!by_address_[at]->gone() && by_address_[at]->uid() != but) {
            return by_address_[at];
        }
    }
    return nullptr;
}

bool State::apply(const MemberRef &update, Nanos now) {
    last_up_number_ = std::max(last_up_number_, update->up_number);
    const MemberVersion *known = this->known(update->uid());
    if (!known && update->removed()) {
        add_tombstone(*update, now, false);
        return false;
    }
    if (!known) {
        if (members_.size() < kMaxMembers) {
            put(update);
        }
        return members_.contains(update->uid());
    }
    if (known->removed() && update->inactive) {
        mark_inactive(update->uid());
        return false;
    }
    if (known->removed() || known == update.get() || !(known->node.address == update->node.address)) {
        return false;
    }
    const Member joined = merge(*known, *update);
    if (joined == *known) {
        return false;
    }
    count(*known, false);
    if (joined.removed()) {
        remove(joined.uid());
        add_tombstone(joined, now, true);
    } else {
        put(joined == *update ? update : versions_->write(joined));
    }
    return true;
}

void State::put(const MemberRef &version) {
    const auto place = static_cast<ptrdiff_t>(members_.place_of(version->uid()));
    const auto by_address = by_address_.begin() + static_cast<ptrdiff_t>(place_in(by_address_, version->node));
    if (members_.contains(version->uid())) {
        *by_address = version.get();
    } else {
        by_address_.insert(by_address, version.get());
        change_.insert(change_.begin() + place, 0);
    }
    members_.put(version);
    own_ = version->uid() == self_ ? version.get() : own_;
    count(*version, true);
    uint64_t &change = change_[static_cast<size_t>(place)];
    change = changes_.add(version, change);
    begin_state();
}

void State::remove(uint64_t uid) {
    const auto change = change_.begin() + static_cast<ptrdiff_t>(members_.place_of(uid));
    changes_.forget(*change);
    change_.erase(change);
    by_address_.erase(by_address_.begin() + static_cast<ptrdiff_t>(place_in(by_address_, members_.find(uid)->node)));
    members_.erase(uid);
    own_ = uid == self_ ? nullptr : own_;
}

void State::mark_inactive(uint64_t uid) {
    if (members_.contains(uid)) {
        inactive_.insert(uid);
    } else if (const Member *removed = tombstones_.find(uid); removed && !removed->inactive) {
        Member remains = *removed;
        remains.inactive = true;
        tombstones_.replace(versions_->write(remains));
    }
}

void State::add_tombstone(const Member &removed, Nanos now, bool is_recent) {
    Member remains;
    remains.node = removed.node;
    remains.inactive = inactive_.erase(removed.uid()) > 0 || removed.inactive;
    remains.status = MemberStatus::removed;
    remains.vote_ended = removed.vote_ended;  // it has left, or an operator has downed it, so it must not return
    tombstones_.add(versions_->write(remains), {now, epoch_}, changes_, is_recent);
    if (is_recent) {
        begin_state();
    }
}

void State::count(const MemberVersion &version, bool add) {
    uint64_t &bucket = buckets_[bucket_of(version.uid())];
    const bool suspicions_count = version.status < MemberStatus::leaving || version.uid() == self_;
    if (add) {
        fingerprint_.add(version.digest);
        bucket += version.digest.high;
        full_count_ += version.full() ? 1 : 0;
        down_voters_ += version.gone() && version.votes() ? 1 : 0;
    } else {
        fingerprint_.subtract(version.digest);
        bucket -= version.digest.high;
        full_count_ -= version.full() ? 1 : 0;
        down_voters_ -= version.gone() && version.votes() ? 1 : 0;
    }
    if (suspicions_count) {
        add ? observers_.add(version) : observers_.remove(version);
    }
}

// After a change, only this node has seen the state.
void State::begin_state() {
    seen_.reset(members_.size());
    mark_seen(self_);
}

bool State::has_seen(uint64_t uid) const {
    const size_t index = members_.place_of(uid);
    return members_.is_at(index, uid) && seen_.has(index);
}

void State::mark_seen(uint64_t uid) {
    if (const size_t index = members_.place_of(uid); members_.is_at(index, uid)) {
        seen_.set(index);
        settle_if_seen_by_all();
    }
}

void State::mark_all_seen() {
    seen_.set_all();
    settle_if_seen_by_all();
}

void State::merge_seen_bits(const std::vector<uint8_t> &bits) {
    seen_.merge(bits);
    settle_if_seen_by_all();
}

void State::settle_if_seen_by_all() {
    if (seen_.all()) {
        changes_.settle();
        settled_up_number_ = last_up_number_;
    }
}

std::set<uint64_t> State::seen() const {
    std::set<uint64_t> seen(members_.uids().begin(), members_.uids().end());
    each_unaware([&seen](uint64_t uid) { return seen.erase(uid) > 0; });
    return seen;
}

std::vector<const MemberVersion *> State::in_buckets(const std::bitset<kBuckets> &buckets) const {
    std::array<std::vector<const MemberVersion *>, kBuckets> sorted;
    const auto add = [&](const MemberRef &version) {
        if (const size_t bucket = bucket_of(version->uid()); buckets[bucket]) {
            sorted[bucket].push_back(version.get());
        }
    };
    std::for_each(members_.begin(), members_.end(), add);
    tombstones_.each_recent(add);
    std::vector<const MemberVersion *> found;
    for (const auto &bucket : sorted) {
        found.insert(found.end(), bucket.begin(), bucket.end());
    }
    return found;
}

std::vector<UniqueAddress> State::removed_places() const {
    std::vector<UniqueAddress> places;
    tombstones_.each([&](const MemberRef &version, const Removal &) {
        const UniqueAddress &node = version->node;
        const size_t at = place_in(by_address_, {node.address, 0});
        if (at == by_address_.size() || !(by_address_[at]->node.address == node.address)) {
            places.push_back(node);
        }
    });
    return places;
}

}  // namespace motet
