// Allocation assigns the partitions with one path to the members that are Up, have a role, and participate in them.
// Every member computes it by itself from the member data. The results are equal as soon as all know the same state.
//
// The layout of the oldest participant counts. A member with another layout or store gets no partitions.
//
// A member gets the partitions that it prefers. A strategy distributes the others by the weights. A singleton is one
// partition, which the oldest member has. The paths of a family have the same candidates and shares, and so the same
// owners. While the members run different releases, each release has its own range of the partitions.
//
// After a crash, no partition can start until the quorum lease of the lost member has ended. The earlier owners stay
// in force for that time, so that no healthy member stops a partition which its next owner cannot start yet.
// See docs/internals/handover.md.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/membership/membership.h"
#include "core/sharding/placement/allocation_strategy.h"
#include "core/sharding/placement/moves.h"
#include "core/sharding/placement/participation.h"
#include "core/sharding/placement/release_record.h"
#include "core/sharding/placement/share.h"
#include "core/sharding/placement/store_agreement.h"

namespace motet {

// Where one partition belongs, and what this node has to do about it.
struct Assignment {
    std::optional<UniqueAddress> owner;  // where it runs, or will run
    bool reachable = false;              // the owner, from here
    bool fits = true;                    // this node has the layout of the cluster
    bool keeps = false;                  // this node continues with the actor, if it runs it
    bool over = false;                   // the actor has ended by itself on the owner
    bool leaves = false;                 // this node leaves, and cannot wait for others
    bool awaits_start = false;           // this node has begun to leave, and nothing keeps the owner from starting it
    std::optional<UniqueAddress> successor;  // gets the messages that this node has left; none: none is reachable
    uint64_t state = 0;                      // a part of the fingerprint of the state of the cluster
    Nanos wait = 0;                          // on the owner: until it may begin; 0: now. Ask again after a wait
    Nanos postponed = 0;                     // the state has other owners, which apply after this time; ask again then
    // No partition can start now, because a member is unreachable, or is lost and may still act.
    bool is_blocked = false;

    bool is_owned_by(const UniqueAddress &node) const { return owner && *owner == node; }

    // Returns a hash of all that matters to a node which only sends messages to the partition. 0: it has more to do.
    uint64_t digest(const UniqueAddress &self) const;
};

class Allocation {
  public:
    // partitions: 0 for a singleton. family: the hashes of all its paths, or none.
    Allocation(Participation participation, std::string role, size_t partitions,
               const AllocationStrategy &strategy = AllocationStrategy::all()[0], std::vector<uint32_t> family = {})
        : participation_(participation), role_(std::move(role)), of_singleton_(partitions == 0),
          partitions_(of_singleton_ ? 1 : partitions), strategy_(strategy), family_(std::move(family)) {}

    // Computes the owners again, if the state has changed. postpones: the earlier owners stay, unless one of them still
    // runs and is no longer a candidate.
    void follow(const State &state, bool postpones = false);

    // Follows the state of a machine. The result is empty if its node is not a member. The owner may begin only when
    // all others() have confirmed that they do not run the partition.
    Assignment assignment(const Membership &machine, Now now, size_t partition);

    // Does the same for all partitions, and returns the digest of each assignment.
    std::vector<uint64_t> digests(const Membership &machine, Now now);

    // Returns a text for each change of the partitions of this node since the last call.
    std::vector<std::string> take_moves() { return std::exchange(moves_, {}); }

    // Returns how many partitions this node has got from a newer release since the last call.
    size_t take_count_of_returned() { return std::exchange(returned_, 0); }

    // Returns the state that it has followed last.
    const StateVersion &version() const { return version_; }

    // nullptr: there is no candidate.
    const UniqueAddress *owner(size_t partition) const {
        return owners_.empty() ? nullptr : &candidates_[owners_[partition]].node;
    }

    bool gives_any_to(const UniqueAddress &node) const;

    // Returns the older member with another layout, which counts; nullptr: the layout of this node counts.
    const Member *overruled_by() const { return overruled_by_ ? &*overruled_by_ : nullptr; }

    const std::optional<ChosenStore> &chosen_store() const { return own_.store; }

    // Returns ReleaseRecord::reach for the release of this node, as the state has it; 0 unless it is a candidate.
    uint32_t reach() const { return reach_; }

    // Returns whether this node is drained; and whether it can then leave the singleton to a member that is not.
    bool drains() const { return drains_; }
    bool yields() const { return yields_; }

    // Returns all other members that may run a partition, even if it is no longer theirs.
    const std::vector<UniqueAddress> &others() const { return others_; }

  private:
    struct Candidate {
        UniqueAddress node;
        Share share;
        ReleaseRecord release;

        bool operator==(const Candidate &) const = default;
    };

    // What a candidate needs for one path.
    struct Terms {
        Participation participation;
        std::optional<ChosenStore> store;
    };

    bool is_candidate(const Member &member) const;
    void read(const State &state);
    bool may_postpone(const State &state) const;
    ReleaseRecord release_of(const Member &member) const;
    const Member *oldest_host(const State &state, bool (*counts)(const Member &)) const;
    const Member *choose_for_singleton(const State &state);
    bool has_other_host(const State &state) const;
    void distribute(uint64_t self);
    void distribute_range(const std::vector<size_t> &group, size_t begin, size_t end);
    Owners owners() const;
    std::optional<UniqueAddress> any_other_candidate(const View &view) const;

    const Participation participation_;
    const std::string role_;
    const bool of_singleton_;
    const size_t partitions_;
    const AllocationStrategy &strategy_;
    const std::vector<uint32_t> family_;
    Terms own_;
    std::vector<Terms> family_layouts_;  // each path of the family, as its oldest participant has it
    StateVersion version_;
    std::vector<Candidate> candidates_;                      // by address
    std::optional<std::vector<Candidate>> next_candidates_;  // those of the state, while they are other ones
    std::vector<size_t> owners_;                             // of each partition, in candidates_
    uint32_t reach_ = 0;
    bool drains_ = false;
    bool yields_ = false;
    std::vector<UniqueAddress> others_;
    std::optional<Member> overruled_by_;
    std::vector<std::string> moves_;
    size_t returned_ = 0;
};

}  // namespace motet
