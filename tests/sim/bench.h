// Bench is a simulated cluster without checkers and with the default settings. Its conditions look at all nodes.
// Knows: how to measure a duration. Must never know: the goals.
#pragma once

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/cluster_simulation.h"

namespace motet {

inline double seconds(Nanos time) { return static_cast<double>(time) / kSecond; }
inline std::string at(uint32_t nodes) { return " at " + std::to_string(nodes); }

class Bench {
  public:
    Bench(uint32_t nodes, uint64_t seed, const NetworkSettings &network = {},
          const ClusterSettings &settings = ClusterSettings::from(Config()).value())
        : nodes_(nodes), simulation_(seed, nodes + 1, settings, network), random_(Random::keyed(seed, 21)) {}

    // Starts all nodes except the last one, which can join later. Returns when all of them have started.
    void start(Nanos within) {
        simulation_.start(0);
        for (uint32_t slot = 1; slot < nodes_; ++slot) {
            const auto delay = static_cast<Nanos>(random_.below(static_cast<uint64_t>(within) + 1));
            simulation_.scheduler.after(delay, [this, slot] { simulation_.start(slot); });
        }
        simulation_.scheduler.run_for(within);
    }

    // Starts all nodes except the last one, and waits until they have been up for a while.
    void start_whole() {
        start(kSecond);
        until([this] { return all_up(nodes_); });
        simulation_.scheduler.run_for(10 * kSecond);
    }

    // Returns the time until the condition holds, or the timeout.
    template <typename Condition> double until(Condition condition, Nanos most = 60 * kSecond) {
        constexpr Nanos kTick = 10 * kMillisecond;
        const Nanos begun = now();
        while (now() - begun < most && !condition()) {
            simulation_.scheduler.run_for(kTick);
        }
        return seconds(now() - begun);
    }

    Nanos now() const { return simulation_.scheduler.now().mono; }

    template <typename Holds> bool all(Holds holds) const {
        for (uint32_t slot = 0; slot < simulation_.size(); ++slot) {
            if (simulation_.active(slot) && !holds(*simulation_.life(slot).machine)) {
                return false;
            }
        }
        return true;
    }

    bool all_see(uint32_t slot, MemberStatus status) const {
        const uint64_t uid = simulation_.life(slot).machine->self().uid;
        return all([&](const Membership &machine) {
            const Member *member = machine.state().find(uid);
            return member && member->status == status;
        });
    }
    bool all_up(size_t count) const {
        return all([&](const Membership &machine) {
            const Members &members = machine.state().members();
            return members.size() == count && std::all_of(members.begin(), members.end(), [](const MemberRef &member) {
                       return member->status == MemberStatus::up;
                   });
        });
    }
    bool all_miss(size_t count) const {
        return all([&](const Membership &machine) { return machine.view().unreachable.size() == count; });
    }
    bool all_have(size_t count) const {
        return all([&](const Membership &machine) { return machine.state().members().size() == count; });
    }

    // Sets a function that is called for each event.
    void count_events(std::function<void(const Life &, const ClusterEvent &)> on_event) {
        simulation_.on_event = std::move(on_event);
    }

    // Lets time pass. Returns how often a healthy node reported a healthy node as unreachable. faulty: all other nodes.
    double wrongly_unreachable(const std::set<uint32_t> &faulty, Nanos time) {
        double wrong = 0;
        count_events([&](const Life &life, const ClusterEvent &event) {
            if (event.kind == ClusterEvent::Kind::member_unreachable && faulty.count(life.slot) == 0) {
                wrong += faulty.count(simulation_.slot_of(event.member.node.address)) == 0 ? 1 : 0;
            }
        });
        simulation_.scheduler.run_for(time);
        count_events(nullptr);
        return wrong;
    }

    ClusterSimulation &simulation() { return simulation_; }

  private:
    uint32_t nodes_;
    ClusterSimulation simulation_;
    Random random_;
};

}  // namespace motet
