#include "tests/sim/run.h"

#include <algorithm>
#include <cmath>

#include "tests/sim/faults.h"

namespace motet {

namespace {

ClusterSettings settings_of(const Plan &plan) {
    ClusterSettings settings;
    settings.downing.stable_after = plan.stable_after;
    settings.downing.grace_period = plan.grace;
    settings.downing.merge = plan.merge;
    return settings;
}

NetworkSettings network_of(const Plan &plan) {
    NetworkSettings network;
    network.loss = plan.loss;
    network.most_delay = std::max(plan.delay, network.least_delay);
    network.in_order = plan.in_order;
    return network;
}

class Run {
  public:
    Run(const Plan &plan, const Preparation &preparation)
        : plan_(plan), simulation_(plan.seed, plan.nodes, settings_of(plan), network_of(plan)),
          invariants_(simulation_), player_(simulation_, plan) {
        simulation_.add_checker(invariants_);
        std::vector<Address> &seeds = simulation_.settings().seeds;
        seeds.clear();
        for (uint32_t slot = 0; slot < std::min(plan.seed_nodes, plan.nodes); ++slot) {
            seeds.push_back(simulation_.address(slot));
        }
        invariants_.expect_one_cluster(seeds);
        invariants_.never_down_if([this](const Member &member, const Membership &by) { return healthy(member, by); });
        const auto has = [&plan](Verb verb) {
            return std::any_of(plan.faults.begin(), plan.faults.end(),
                               [verb](const Fault &fault) { return fault.verb == verb; });
        };
        by_hand_ = has(Verb::down);
        if (by_hand_) {
            invariants_.allow_two_sides();
        }
        constexpr double kMaxDrift = 0.02;
        if (std::any_of(plan.faults.begin(), plan.faults.end(), [](const Fault &fault) {
                return fault.verb == Verb::drift && std::abs(fault.share) > kMaxDrift;
            })) {
            invariants_.allow_overlap();
        }
        if (preparation.apply) {
            preparation.apply(simulation_, invariants_);
        }
        player_.on_fault = [this](Verb verb, uint32_t node) { outcome_.coverage.count(simulation_, verb, node); };
    }

    Outcome run() {
        constexpr uint32_t kMany = 100;  // with more nodes, each change is a lot of work
        simulation_.some_are_late = plan_.nodes <= kMany;
        simulation_.some_have_data = plan_.nodes <= kMany;
        player_.begin();
        pass(plan_.heal);
        player_.heal();
        // While old packets arrive late, crashed nodes seem to be alive. Chance decides which clusters meet first, and
        // nodes of one cluster may found another one before they find the older one. The losing side waits for nodes
        // that do not come back.
        const Nanos deadline = std::max(plan_.heal, simulation_.network.latest_arrival()) + plan_.grace +
                               plan_.deadline * (plan_.merge ? 4 : 1);
        settle(deadline);
        if (!settled() && invariants_.violations().empty()) {
            invariants_.fail(agreed() ? "at the end all members may act" : "at the end all members agree",
                             "they do not " + std::to_string(plan_.deadline / kMillisecond) +
                                 " ms after the heal, or the last packet that a fault made late");
        }
        check_quiet();
        outcome_.violations = invariants_.violations();
        outcome_.packets = simulation_.packets;
        outcome_.history = simulation_.history;
        outcome_.clusters = clusters().size();
        return std::move(outcome_);
    }

  private:
    Nanos now() const { return simulation_.scheduler.now().mono; }

    void pass(Nanos duration) {
        const Nanos end = now() + duration;
        while (now() < end && invariants_.violations().empty()) {
            const Nanos step = std::min<Nanos>(500 * kMillisecond, end - now());
            simulation_.scheduler.run_for(step);
            for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
                outcome_.node_hours += simulation_.active(slot) ? static_cast<double>(step) / 3600e9 : 0;
            }
        }
    }

    void settle(Nanos deadline) {
        while (!settled() && now() < deadline && invariants_.violations().empty()) {
            pass(500 * kMillisecond);
            start_ended();
        }
    }

    // Starts ended nodes again, like a process manager.
    void start_ended() {
        for (uint32_t slot = 0; plan_.merge && slot < plan_.nodes; ++slot) {
            if (simulation_.alive(slot) && !simulation_.active(slot)) {
                simulation_.start(slot);
            }
        }
    }

    // The votes that a node knows of: of members without trouble, and of the others.
    struct Votes {
        size_t well = 0;
        size_t troubled = 0;
        bool any_own_is_well = false;  // inherited votes alone do not win
    };

    // Counts the voters that became Up among the first up_to members.
    Votes votes(const Membership &by, uint32_t up_to) const {
        Votes votes;
        for (const MemberRef &member : by.state().members()) {
            if (!member->votes() || member->up_number > up_to) {
                continue;
            }
            const Member *successor = by.state().find(member->successor);
            successor = successor && successor->arriving() ? successor : nullptr;
            // A member may have been declared down just now, and wrongly.
            const bool is_well = !is_troubled(successor ? *successor : *member, by);
            ++(is_well ? votes.well : votes.troubled);
            votes.any_own_is_well = votes.any_own_is_well || (is_well && !successor);
        }
        return votes;
    }

    // Whether the nodes without trouble continue, wherever the others are.
    static bool wins(const Votes &votes) { return votes.well > votes.troubled; }

    // Whether a split brain resolver has no reason to declare a member down: the member is in no trouble, and the nodes
    // without trouble continue. That must also hold without the latest members that became Up, until all nodes know of
    // them.
    bool healthy(const Member &member, const Membership &by) const {
        if (plan_.merge || is_troubled(member, by) || is_elsewhere(member, by) || is_out(by)) {
            return false;
        }
        const Votes all = votes(by, UINT32_MAX);
        return all.any_own_is_well && wins(all) && wins(votes(by, by.state().settled_up_number()));
    }

    // Whether all others know that the node was declared down. Then its decisions have no effect.
    bool is_out(const Membership &node) const {
        bool out = false;
        for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
            if (!simulation_.active(slot) || simulation_.life(slot).machine->self().uid == node.self().uid) {
                continue;
            }
            const Member *known = simulation_.life(slot).machine->state().known(node.self().uid);
            if (known && !known->gone()) {
                return false;
            }
            out = out || known;
        }
        return out;
    }

    // No node can tell which end of a broken link is at fault.
    bool has_link_to_troubled(const Member &member, const Membership &by) const {
        const auto names = [](const Member &one, const Member &other) {
            return std::find(one.broken_links.begin(), one.broken_links.end(), other.uid()) != one.broken_links.end();
        };
        const Members &members = by.state().members();
        return std::any_of(members.begin(), members.end(), [&](const MemberRef &other) {
            return (names(member, *other) || names(*other, member)) &&
                   player_.in_trouble(simulation_.slot_of(other->node.address));
        });
    }

    // An instance that has ended is also in trouble, except the node that decides: its decision may be what ends it.
    bool is_troubled(const Member &member, const Membership &by) const {
        const uint32_t slot = simulation_.slot_of(member.node.address);
        return player_.in_trouble(slot) || has_link_to_troubled(member, by) || !simulation_.alive(slot) ||
               simulation_.life(slot).machine->self().uid != member.uid() ||
               (!simulation_.active(slot) && member.uid() != by.self().uid);
    }

    // Whether the member was accepted by one cluster but found another one before it heard of that.
    bool is_elsewhere(const Member &member, const Membership &by) const {
        const uint32_t slot = simulation_.slot_of(member.node.address);
        return simulation_.alive(slot) && !(simulation_.life(slot).machine->cluster() == by.cluster());
    }

    // Returns the members of each cluster, by its identity.
    std::map<std::string, std::vector<const Membership *>> clusters() const {
        std::map<std::string, std::vector<const Membership *>> clusters;
        for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
            if (simulation_.active(slot) && is_member(slot)) {
                const Membership &machine = *simulation_.life(slot).machine;
                // Sides that continued because members were declared down by hand stay apart.
                clusters[(by_hand_ ? machine.state().fingerprint() : machine.cluster()).text()].push_back(&machine);
            }
        }
        return clusters;
    }

    bool is_member(uint32_t slot) const {
        const Membership &machine = *simulation_.life(slot).machine;
        return machine.state().own() != nullptr;
    }

    // Whether the node is up and takes part in the singleton. In a cluster that prepares for its shutdown, nodes keep
    // their status once they are ready.
    static bool has_arrived(const State &state) {
        const MemberStatus status = state.own()->status;
        return ClusterSimulation::kSingleton.layout_at(*state.own()) &&
               (status == MemberStatus::up ||
                (is_ending(state.members()) && status <= MemberStatus::ready_for_shutdown &&
                 status != MemberStatus::preparing_for_shutdown));
    }

    static bool agree(const std::vector<const Membership *> &cluster) {
        return std::all_of(cluster.begin(), cluster.end(), [&](const Membership *one) {
            const State &state = one->state();
            return state.members().size() == cluster.size() && one->view().unreachable.empty() && has_arrived(state) &&
                   state.fingerprint() == cluster.front()->state().fingerprint();
        });
    }

    // Whether the quorum lease lets a member act.
    bool holds_lease(uint32_t slot) const {
        const Life &life = simulation_.life(slot);
        return life.machine->quorum_lease().valid_until() > life.clock.local(now());
    }

    // Whether the member may act, or has too few others for that.
    bool holds_lease_if_ever(uint32_t slot) const {
        const Life &life = simulation_.life(slot);
        const State &state = life.machine->state();
        const std::set<uint64_t> all(state.members().uids().begin(), state.members().uids().end());
        return !state.own()->full() || holds_lease(slot) ||
               !is_quorum(life.machine->settings().downing, state.members(), all, state.settled_up_number());
    }

    // Whether the members of a cluster prepare for its shutdown.
    bool a_cluster_ends() const {
        for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
            if (simulation_.active(slot) && is_ending(simulation_.life(slot).machine->state().members())) {
                return true;
            }
        }
        return false;
    }

    // Whether a node that looks for a cluster must found one, or has a seed node that can accept it, now or after that
    // seed node has found a cluster.
    bool should_be_member(uint32_t slot) const {
        if (a_cluster_ends()) {  // a node that was refused by such a cluster does not look for another one
            return false;
        }
        const std::vector<Address> &seeds = simulation_.life(slot).machine->settings().seeds;
        const auto runs = [&](const Address &seed) { return simulation_.active(simulation_.slot_of(seed)); };
        const auto running = static_cast<size_t>(std::count_if(seeds.begin(), seeds.end(), runs));
        return 2 * running > seeds.size() || (!clusters().empty() && running > 0);
    }

    bool settled() const {
        for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
            if (simulation_.active(slot) && is_member(slot) && !holds_lease_if_ever(slot)) {
                return false;
            }
        }
        return agreed();
    }

    bool agreed() const {
        for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
            if (simulation_.active(slot) && !is_member(slot) && should_be_member(slot)) {
                return false;
            }
        }
        const auto found = clusters();
        return (found.size() <= 1 || !plan_.merge) &&
               std::all_of(found.begin(), found.end(), [](const auto &entry) { return agree(entry.second); });
    }

    // Members that agree send only heartbeats and gossip.
    void check_quiet() {
        constexpr Nanos kWindow = 5 * kSecond;
        // Seven heartbeats and their replies, of which one tries a link, and gossip. A node that may not act also asks
        // three members twice a second for that lease. A node without a cluster asks other nodes for one.
        bool all_hold_lease = true;
        for (uint32_t slot = 0; slot < plan_.nodes; ++slot) {
            all_hold_lease = all_hold_lease && (!simulation_.active(slot) || (is_member(slot) && holds_lease(slot)));
        }
        const uint64_t most_each_second = all_hold_lease ? 22 : 34;
        if (plan_.loss > 0 || !invariants_.violations().empty()) {
            return;
        }
        // The last late packet may reach a node that has ended.
        pass(std::max<Nanos>(simulation_.network.latest_arrival() - now(), 0));
        settle(now() + plan_.deadline);
        pass(4 * kSecond);  // until no reply is missing, and all know that all agree
        const uint64_t before = simulation_.packets;
        pass(kWindow);
        const uint64_t sent = simulation_.packets - before;
        if (sent > most_each_second * plan_.nodes * static_cast<uint64_t>(kWindow / kSecond)) {
            invariants_.fail("at the end all members are quiet", std::to_string(sent) + " packets in 5 s");
        }
    }

    const Plan &plan_;
    ClusterSimulation simulation_;
    Invariants invariants_;
    FaultPlayer player_;
    Outcome outcome_;
    bool by_hand_ = false;
};

}  // namespace

Outcome run(const Plan &plan, const Preparation &preparation) { return Run(plan, preparation).run(); }

}  // namespace motet
