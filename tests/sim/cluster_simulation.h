// ClusterSimulation runs the membership machines of several nodes over a simulated network. Checkers look at every
// transition.
// Knows: how to run a machine, and what can happen to a process. Must never know: the expected behavior.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/cluster/membership/membership.h"
#include "core/node/simulate/network.h"
#include "core/node/simulate/scheduler.h"
#include "core/sharding/placement/participation.h"

namespace motet {

// The clock of one process. It starts at any time and may run faster or slower than true time.
class LocalClock {
  public:
    LocalClock(Nanos start, Nanos now) : base_(start), since_(now) {}

    Nanos local(Nanos now) const { return base_ + static_cast<Nanos>(static_cast<double>(now - since_) * rate_); }
    // Returns the earliest true time at which the clock shows at least this time.
    Nanos true_time(Nanos local) const;
    void set_rate(double rate, Nanos now);

  private:
    Nanos base_;
    Nanos since_;
    double rate_ = 1;
};

// One process. A restarted node is another process with the same address.
struct Life {
    uint32_t slot;
    std::unique_ptr<Membership> machine;
    LocalClock clock;
    Nanos begun = 0;
    bool paused = false;
    Nanos paused_at = -1;
    Nanos resumed_at = -1;
    Nanos lag = 0;                               // the delay of every input
    Nanos wake_at = INT64_MAX;                   // the next planned call of its timer
    std::vector<std::function<void()>> waiting;  // inputs that arrived during a pause
    MemberData data;                             // the data that its program has set
    int data_changes_left = 0;

    // Rebuilt from its events alone.
    std::map<uint64_t, MemberStatus> told;
    std::set<uint64_t> told_unreachable;
    std::optional<Address> told_leader;
};

class ClusterSimulation {
  public:
    // Called before and after every input to a machine; see invariants.h.
    class Checker {
      public:
        virtual ~Checker() = default;
        virtual void before(const Life &life, bool timer) = 0;
        virtual void after(const Life &life, const std::vector<Effect> &effects) = 0;
    };

    // The singleton that all nodes take part in. If some_are_late, some nodes start it later.
    static constexpr Participation kSingleton{.path = 1, .layout = 1};
    bool some_are_late = false;
    // The programs on some nodes set member data, and change them.
    bool some_have_data = false;

    ClusterSimulation(uint64_t seed, uint32_t nodes, ClusterSettings settings, NetworkSettings network);

    // first: before the others, because it changes the machines.
    void add_checker(Checker &checker, bool first = false) {
        checkers_.insert(first ? checkers_.begin() : checkers_.end(), &checker);
    }

    Address address(uint32_t slot) const;
    // Starts a process if none is active at the slot. uid: 0 for a new one; mutants use the uid of an earlier process.
    void start(uint32_t slot, uint64_t uid = 0);
    void crash(uint32_t slot);
    // The same, and after a time the witnesses get a proof of it. None: all nodes.
    void kill(uint32_t slot, const std::vector<uint32_t> &witnesses = {}, Nanos after = 0);
    void pause(uint32_t slot);
    void resume(uint32_t slot);
    void leave(uint32_t slot);
    // The node at slot "by" declares another node down.
    void down(uint32_t slot, uint32_t by) { command(slot, by, &Membership::down); }
    // Tells one node to prepare the whole cluster for its shutdown.
    void prepare_for_shutdown(uint32_t by);
    void set_data(uint32_t slot, const std::string &key, const std::string &value);
    void set_lag(uint32_t slot, Nanos lag);
    void set_clock_rate(uint32_t slot, double rate);
    // Changes the time of day of a node, also for its later processes.
    void turn_wall_clock(uint32_t slot, Nanos by) { wall_ahead_[slot] += by; }

    bool alive(uint32_t slot) const { return lives_[slot] != nullptr; }
    // Whether the node runs and its membership has not ended.
    bool active(uint32_t slot) const { return alive(slot) && !lives_[slot]->machine->ended(); }
    Life &life(uint32_t slot) { return *lives_[slot]; }
    const Life &life(uint32_t slot) const { return *lives_[slot]; }
    uint32_t size() const { return static_cast<uint32_t>(lives_.size()); }
    uint32_t slot_of(const Address &address) const { return address.port - 1000u; }

    // Whether all active nodes have the same view: they are all members, up and reachable, and there are no others.
    // Each has the data that its program has set.
    bool agreed() const;

    // Applies to nodes that start later.
    ClusterSettings &settings() { return settings_; }

    // For mutants: changes the content of gossip packets on their way, and drops events.
    std::function<void(Gossip &)> tamper;
    std::function<bool(const ClusterEvent &)> swallow;
    // Called for every event of a node.
    std::function<void(const Life &, const ClusterEvent &)> on_event;
    // Called for every line in the log of a node.
    std::function<void(const Life &, const WriteLog &)> on_log;

    // The maximum time that a leaving node needs for its own work, and for which it waits for the others.
    Nanos most_to_do_at_exit = 2 * kSecond;
    Nanos most_waiting_to_exit = 10 * kSecond;

    Scheduler scheduler;
    SimulatedNetwork network;
    uint64_t packets = 0;
    uint64_t bytes_sent = 0;

    // A hash over (time, node, effect) of the whole history.
    uint64_t history = 0;
    // Returns the state of all nodes as text, for messages.
    std::string picture() const;

  private:
    using Input = std::function<void(Membership &, Now)>;
    void command(uint32_t slot, uint32_t by, Status (Membership::*what)(Now, const Address &));
    void feed(Life &life, const Input &input, bool timer = false);
    // Delivers an input, after the pause if the process is paused. Drops it if the process has ended.
    void reach(uint32_t slot, uint64_t uid, const Input &input);
    void carry_out(Life &life, const Effect &effect);
    void note(Life &life, const ClusterEvent &event);
    void transmit(Life &life, const SendPacket &packet);
    void plan_wake(Life &life);
    void wake(uint32_t slot, uint64_t uid);
    bool is(uint32_t slot, uint64_t uid) const { return alive(slot) && lives_[slot]->machine->self().uid == uid; }
    void change_data(uint32_t slot, uint64_t uid);
    void record(uint64_t value);
    PacketBytes tampered(const PacketBytes &bytes) const;
    std::string view_of(uint32_t slot, bool brief) const;

    uint64_t seed_;
    uint64_t lives_begun_ = 0;
    ClusterSettings settings_;
    std::shared_ptr<MemberVersions> versions_ = std::make_shared<MemberVersions>();  // of all nodes
    std::vector<std::unique_ptr<Life>> lives_;
    std::vector<Nanos> wall_ahead_;  // the offset from the true time of day, by slot
    std::vector<Checker *> checkers_;
};

}  // namespace motet
