// The exhaustive search: it finds no two sides under the rule, and finds them under each weaker one. Its histories also
// happen to the real machines.
#include "tests/sim/model.h"

#include <gtest/gtest.h>

#include "tests/sim/run.h"
#include "tests/sim/swarm.h"

namespace motet {
namespace {

// Gives a weakness to all nodes of a simulation.
class Weakener final : public ClusterSimulation::Checker {
  public:
    explicit Weakener(Weakness weakness) : weakness_(weakness) {}

    void before(const Life &, bool) override {}
    void after(const Life &life, const std::vector<Effect> &) override {
        weaken(weakness_, const_cast<State &>(life.machine->state()));
    }

  private:
    const Weakness weakness_;
};

// Plays a history of the model in the simulator. In each step, only the nodes that take part run and are connected.
class Replay {
  public:
    Replay(const ModelOutcome &history, Weakness weakness, uint64_t seed)
        : simulation_(seed, 5, ClusterSettings::from(Config()).value(), {}), weakener_(weakness) {
        simulation_.add_checker(weakener_);
        simulation_.settings().seeds = {simulation_.address(history.founders.front())};
        for (const uint32_t node : history.founders) {
            start(node);
            simulation_.scheduler.run_for(5 * kSecond);
        }
        for (const ModelStep &step : history.steps) {
            play(step);
        }
        connect(history.sides);
    }

    // Whether a member of each side may act at the same time, after the waits of a takeover.
    bool both_act(const std::vector<std::vector<uint32_t>> &sides) {
        const auto acts = [this](const std::vector<uint32_t> &side) {
            return std::any_of(side.begin(), side.end(), [this](uint32_t node) {
                const Life *life = simulation_.active(node) ? &simulation_.life(node) : nullptr;
                return life && life->machine->quorum_lease().valid_until() > life->clock.local(now());
            });
        };
        simulation_.scheduler.run_for(10 * kSecond);
        return simulation_.scheduler.run_until(now() + 60 * kSecond, [&] { return acts(sides[0]) && acts(sides[1]); });
    }

  private:
    Nanos now() const { return simulation_.scheduler.now().mono; }

    void start(uint32_t node) {
        simulation_.crash(node);
        simulation_.start(node);
        uids_[model_uid(node, starts_[node]++)] = simulation_.life(node).machine->self().uid;
    }

    void connect(const std::vector<std::vector<uint32_t>> &sides) {
        std::array<size_t, 5> side_of{10, 11, 12, 13, 14};
        for (size_t side = 0; side < sides.size(); ++side) {
            std::for_each(sides[side].begin(), sides[side].end(), [&](uint32_t node) { side_of[node] = side; });
        }
        for (uint32_t from = 0; from < 5; ++from) {
            for (uint32_t to = 0; to < 5; ++to) {
                side_of[from] == side_of[to] ? simulation_.network.mend(from, to) : simulation_.network.cut(from, to);
            }
        }
        simulation_.network.reset({0, 1, 2, 3, 4}, {0, 1, 2, 3, 4});
        for (uint32_t node = 0; node < 5; ++node) {
            side_of[node] < sides.size() ? simulation_.resume(node) : simulation_.pause(node);
        }
    }

    // The node proposes what the model says, whatever it would wait for. A decision takes longer than a quorum is
    // recent.
    void propose(const ModelStep &step) {
        connect({});
        simulation_.scheduler.run_for(10 * kSecond);
        auto &state = const_cast<State &>(simulation_.life(step.node).machine->state());
        for (const Member &proposed : step.members) {
            if (const Member *known = state.find(uids_[proposed.uid()])) {
                Member member = *known;
                member.status = proposed.status;
                state.apply(member, 0);
            }
        }
        weakener_.after(simulation_.life(step.node), {});
    }

    void play(const ModelStep &step) {
        using enum ModelStep::Kind;
        if (step.kind == down || step.kind == ask_to_leave) {
            return propose(step);
        }
        std::vector<uint32_t> group = step.others;
        group.push_back(step.node);
        if (step.kind == start) {
            simulation_.settings().seeds = {simulation_.address(step.others.front())};
            this->start(step.node);
        }
        connect({group});
        if (step.kind == kill) {
            simulation_.kill(step.others.front(), {step.node});
        } else if (step.kind == leave) {
            simulation_.leave(step.node);
        }
        const uint32_t changed = step.kind == gossip || step.kind == notice ? step.others.front() : step.node;
        simulation_.scheduler.run_until(now() + 30 * kSecond, [&] {
            return std::all_of(step.members.begin(), step.members.end(), [&](const Member &expected) {
                const State &state = simulation_.life(changed).machine->state();
                const Member *known = state.known(uids_[expected.uid()]);
                return known ? known->status >= expected.status : expected.removed() && state.own() != nullptr;
            });
        });
    }

    ClusterSimulation simulation_;
    Weakener weakener_;
    std::array<uint32_t, 5> starts_{};
    std::map<uint64_t, uint64_t> uids_;  // in the simulation, by those in the model
};

void expect_two_sides_only_with(Weakness weakness, uint32_t addresses) {
    const ModelOutcome history = search_model({.addresses = addresses, .events = 4, .weakness = weakness});
    ASSERT_FALSE(history.sides.empty()) << history.text();
    bool has_happened = false;  // the simulator chooses the order of the packets within a step
    for (uint64_t seed = 1; seed <= 5; ++seed) {
        has_happened = Replay(history, weakness, seed).both_act(history.sides) || has_happened;
        EXPECT_FALSE(Replay(history, Weakness::none, seed).both_act(history.sides)) << history.text();
    }
    EXPECT_TRUE(has_happened) << history.text();
}

TEST(Model, FindsTwoSidesIfALateInstanceInheritsAVote) { expect_two_sides_only_with(Weakness::late_successor, 3); }
TEST(Model, FindsTwoSidesIfALateProofEndsAVote) { expect_two_sides_only_with(Weakness::proof_ends_vote, 3); }
TEST(Model, FindsTwoSidesIfDownMembersHaveNoVote) { expect_two_sides_only_with(Weakness::down_ends_vote, 3); }
TEST(Model, FindsTwoSidesIfARequestToLeaveEndsAVote) { expect_two_sides_only_with(Weakness::request_ends_vote, 3); }
TEST(Model, FindsTwoSidesWithoutAJointQuorum) { expect_two_sides_only_with(Weakness::no_joint_quorum, 4); }

TEST(Model, ASeriesOfFaultsFindsTwoSidesIfALateInstanceInheritsAVote) {
    Weakener weakener(Weakness::late_successor);
    const Preparation weak{
        [&](ClusterSimulation &simulation, Invariants &) { simulation.add_checker(weakener, true); }};
    bool found = false;
    for (uint64_t seed = 1; seed <= 100 && !found; ++seed) {
        const std::vector<Violation> violations = run(make_plan(seed, {.series = true}), weak).violations;
        found = !violations.empty() && (violations.front().invariant == "at most one side survives" ||
                                        violations.front().invariant == "a cluster has one singleton");
    }
    EXPECT_TRUE(found);
}

}  // namespace
}  // namespace motet
