// Invariants are rules that every history must keep. A violation has the name of the rule and a description.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "tests/sim/cluster_simulation.h"
#include "tests/sim/knowledge.h"

namespace motet {

struct Violation {
    std::string invariant;
    Nanos at = 0;
    std::string what;

    std::string text() const;
};

class Invariants final : public ClusterSimulation::Checker {
  public:
    // Limits of the rules. Mutants change them so that a violation must be found.
    struct Limits {
        size_t packet = kMaxPacket;
        int suspecters = 2;
        bool two_lives_until_converged = true;
        Nanos stop = 1200 * kMillisecond;  // the shortest pause that a node must notice at its next timer
        unsigned fingerprint_bits = 64;
        Nanos hold = 64 * kSecond;    // the longest delay until the return of an unstable member is reported
        Nanos window = 30 * kSecond;  // the longest wait for a decision of the resolver
    };

    explicit Invariants(const ClusterSimulation &simulation) : simulation_(simulation) {}

    void before(const Life &life, bool timer) override;
    void after(const Life &life, const std::vector<Effect> &effects) override;

    // The first violations, in the order in which they were found.
    const std::vector<Violation> &violations() const { return violations_; }
    void fail(const std::string &invariant, const std::string &what);

    // Rules of a scenario, checked from now on. No node in these slots may be declared down, and no two sides may
    // survive.
    void never_down(std::set<uint32_t> slots);
    // The same for members for which the condition holds at that moment.
    void never_down_if(std::function<bool(const Member &, const Membership &by)> condition) {
        never_down_ = std::move(condition);
    }
    // All nodes have these seeds, so no second cluster may start beside one that keeps at least half of them.
    void expect_one_cluster(std::vector<Address> seeds) { seeds_ = std::move(seeds); }
    void allow_two_sides() { two_sides_allowed_ = true; }
    // Allows this because clocks run faster or slower than the quorum lease allows for.
    void allow_overlap() { overlap_allowed_ = true; }
    Limits limits;

  private:
    // How often a member has returned, as one process sees it.
    struct Returns {
        bool away = false;
        int count = 0;  // each within five minutes of the previous one
        Nanos last = 0;
    };
    // The checks' knowledge of one process.
    struct Observer {
        Knowledge knowledge;
        std::set<std::pair<uint64_t, uint64_t>> had;  // the fingerprints of its states
        uint32_t incarnation = 0;                     // the highest one that the process gave itself
        Id128 checked;                                // the fingerprint of the state checked last
        uint64_t checked_changes = 0;                 // the number of changes at that time
        size_t checked_seen = 0;
        std::set<uint64_t> checked_unreachable;
        std::map<uint64_t, Returns> returns;
        std::set<uint64_t> told_unreachable;
        uint64_t quorum_lease_epoch = 0;  // the highest epoch under which it could act
        Id128 divided;                    // the fingerprint of the state for which is_incumbent is valid
        bool is_incumbent = false;
        std::optional<Nanos> opposed_since;  // see are_opposed()
    };

    // The checks' knowledge of one cluster.
    struct Founding {
        Nanos at = 0;
        bool has_started = false;  // a member was Up
        Nanos short_at = -1;       // when it last had less than half of the seeds
    };

    void check_one_cluster(const Life &life);
    void note_fingerprints(const Membership &machine, const std::vector<Effect> &effects);
    std::vector<MemberRef> take_changes(const Life &life);
    void check_member(const Life &life, const MemberRef &member);
    void check_move(const Life &life, const Member &member);
    void check_unique(const Life &life);
    void check_equal_fingerprints_mean_equal_states(const Life &life);
    void check_seen_is_true(const Life &life);
    void check_packets(const Life &life, const std::vector<Effect> &effects);
    void check_unreachable_is_corroborated(const Life &life);
    void check_no_verdict_after_a_pause(const Life &life);
    void check_events_rebuild_the_state(const Life &life, const std::vector<MemberRef> &changed,
                                        const std::vector<Effect> &effects);
    void check_returns_are_told(const Life &life, Observer &observer);
    bool are_opposed(const Membership &one, const Membership &other) const;
    bool survives(const Life &life, const Life &opponent);
    void check_no_two_sides(const Life &life);
    void check_quorum_leases(const Life &life);
    void check_takeover(const Life &by, const Life &from);
    bool is_given_up_by(const std::vector<UniqueAddress> &others, const State &state) const;
    void check_singleton(const Life &life);
    bool given_up_by_its_own(uint64_t uid) const;
    bool have_in_common(const Membership &one, const Membership &other) const;

    const ClusterSimulation &simulation_;
    std::vector<Violation> violations_;
    std::unordered_map<uint64_t, Observer> observers_;     // by uid
    std::unordered_map<uint64_t, MemberStatus> furthest_;  // uid -> the latest status that any node knows
    std::unordered_map<uint64_t, uint64_t> downed_by_;     // uid -> the node that first declared it down
    std::map<uint64_t, uint32_t> given_up_;                // uid of a running node that was declared down -> its slot
    std::map<uint64_t, uint32_t> partitions_;              // uid of a node that has started the singleton -> its slot
    std::map<std::pair<uint64_t, uint64_t>, uint64_t> states_;  // fingerprint -> a hash of the state
    // Fingerprint -> bits of the nodes that have really had this state, among the nodes that others claim have seen it.
    std::map<std::pair<uint64_t, uint64_t>, std::vector<uint8_t>> seen_;
    std::vector<Address> seeds_;
    std::map<Id128, Founding> clusters_;
    std::function<bool(const Member &, const Membership &)> never_down_;
    bool two_sides_allowed_ = false;
    bool overlap_allowed_ = false;
    bool was_member_ = false;
    bool was_converged_ = false;
    Id128 fingerprint_before_;
    std::vector<uint64_t> suspected_before_;  // by the node itself
};

}  // namespace motet
