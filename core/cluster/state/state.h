// State is everything that gossip spreads: the members, their fingerprint, which members have seen it, and which
// changes are recent.
// Knows: how to merge an update of one member. Must never know: packets, time of day, the receivers of updates.
#pragma once

#include <algorithm>
#include <array>
#include <bitset>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "core/cluster/state/observers.h"
#include "core/cluster/state/seen_bits.h"
#include "core/cluster/state/tombstones.h"

namespace motet {

constexpr size_t kMaxMembers = 5000;
constexpr size_t kBuckets = 64;
constexpr size_t bucket_of(uint64_t uid) { return uid % kBuckets; }

// What a node knew at a time.
struct StateVersion {
    Id128 fingerprint;    // the same at two nodes exactly when they agree on every member
    uint64_t change = 0;  // this node's number of the change; it never repeats

    friend bool operator==(const StateVersion &, const StateVersion &) = default;
};

class State {
  public:
    // States that share their versions need less memory together.
    explicit State(uint64_t self, std::shared_ptr<MemberVersions> versions = std::make_shared<MemberVersions>())
        : self_(self), versions_(std::move(versions)) {}

    const Members &members() const { return members_; }  // without the removed
    const std::vector<const MemberVersion *> &by_address() const { return by_address_; }
    const std::shared_ptr<MemberVersions> &versions() const { return versions_; }
    const MemberVersion *find(uint64_t uid) const { return members_.find(uid); }
    bool was_removed(uint64_t uid) const { return tombstones_.find(uid) != nullptr; }
    bool any_full() const { return full_count_ > 0; }
    bool any_down_voter() const { return down_voters_ > 0; }
    uint64_t self() const { return self_; }
    const MemberVersion *own() const { return own_; }  // nullptr: this node is not a member

    // The observers that suspect each member. Suspicions of members that are leaving or gone do not count, except those
    // of this node itself.
    const std::map<uint64_t, std::vector<Observers::Entry>> &observers() const { return observers_.by_subject(); }

    // The highest up number that this node has seen. Its member may have been removed here, and still exist for another
    // side of a split.
    uint32_t last_up_number() const { return last_up_number_; }

    // The highest up number that all members are known to have seen. Every other side of a split knows the members up
    // to it.
    uint32_t settled_up_number() const { return settled_up_number_; }

    // Grows with every removal, at the leader first. A node that knows of the removal knows a number that is at least
    // as high.
    uint64_t epoch() const { return epoch_; }
    void raise_epoch(uint64_t epoch) { epoch_ = std::max(epoch_, epoch); }
    // Returns the instance at an address that is not gone, other than this one; nullptr if there is none.
    const MemberVersion *living_at(const Address &address, uint64_t but = 0) const;

    // Merges an update into the state. Returns whether that changed something. An update that cannot be true (a uid
    // that moved to another address) and members beyond kMaxMembers change nothing.
    bool apply(const MemberRef &update, Nanos now);
    bool apply(const Member &update, Nanos now) { return apply(versions_->write(update), now); }

    // The fingerprint is equal at two nodes exactly when they agree on every member.
    Id128 fingerprint() const { return fingerprint_; }
    StateVersion version() const { return {fingerprint_, changes_.count()}; }
    // A fingerprint of the members of each bucket_of(uid).
    const std::array<uint64_t, kBuckets> &buckets() const { return buckets_; }

    // The members that are known to have had this fingerprint too. The bits have the order of the uids, and only mean
    // something with an equal fingerprint.
    std::set<uint64_t> seen() const;
    bool has_seen(uint64_t uid) const;
    void mark_seen(uint64_t uid);
    void mark_all_seen();
    const SeenBits &seen_bits() const { return seen_; }
    void merge_seen_bits(const std::vector<uint8_t> &bits);
    // Calls visit for each of the others, ascending, until one call returns false. Returns whether all returned true.
    template <typename Visit> bool each_unaware(Visit visit) const {
        return seen_.each_missing([&](size_t index) { return visit(members_.uids()[index]); });
    }

    const ChangeLog &changes() const { return changes_; }
    // Returns the versions in some buckets, including recently removed members, one bucket after the other.
    std::vector<const MemberVersion *> in_buckets(const std::bitset<kBuckets> &buckets) const;
    // Returns the version of one uid: a member or its tombstone; nullptr if there is none.
    const MemberVersion *known(uint64_t uid) const;

    const Tombstones &tombstones() const { return tombstones_; }
    // Records that the quorum lease of a member has certainly ended. Its tombstone spreads that, now or when it has
    // one.
    void mark_inactive(uint64_t uid);
    void retire_tombstones(Nanos now) { tombstones_.retire(now, changes_); }
    // The addresses of removed members, except those that another instance has now.
    std::vector<UniqueAddress> removed_places() const;

  private:
    void put(const MemberRef &version);
    void remove(uint64_t uid);
    void add_tombstone(const Member &removed, Nanos now, bool is_recent);
    void count(const MemberVersion &version, bool add);
    void begin_state();
    void settle_if_seen_by_all();

    uint64_t self_;
    std::shared_ptr<MemberVersions> versions_;
    uint32_t last_up_number_ = 0;
    uint32_t settled_up_number_ = 0;
    uint64_t epoch_ = 0;
    Members members_;
    const MemberVersion *own_ = nullptr;
    std::vector<uint64_t> change_;  // the number of the last change of each member, in the same order
    std::vector<const MemberVersion *> by_address_;
    Observers observers_;
    size_t full_count_ = 0;
    size_t down_voters_ = 0;
    Tombstones tombstones_;
    std::set<uint64_t> inactive_;  // members that have no tombstone yet
    ChangeLog changes_;
    SeenBits seen_;
    Id128 fingerprint_;
    std::array<uint64_t, kBuckets> buckets_{};
};

}  // namespace motet
