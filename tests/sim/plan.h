// Plan describes a simulated history: a cluster, its network, and every fault with its time. Its text has one line per
// fault, so that it can be printed, edited, stored and shortened.
// Knows: possible faults and their text. Must never know: how a plan is made or run.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"

namespace motet {

enum class Verb : uint8_t {
    start,      // nodes start, at times within the duration
    crash,      // all nodes at once
    restart,    // crash, and start again at the same address after a time (by)
    leave,      // the node itself is told to leave
    down,       // the first of the other nodes declares the nodes down
    pause,      // as SIGSTOP and SIGCONT do
    slow,       // the nodes handle all inputs later (by)
    drift,      // their clocks run faster (share above 0) or slower
    split,      // the nodes lose contact with all others, in both directions
    mute,       // all packets from the nodes to the others are lost
    deafen,     // all packets from the others to the nodes are lost
    cut,        // the nodes lose contact with the other named nodes, in both directions
    block,      // the same in one direction
    flap,       // a split that comes and goes (by)
    loss,       // a share of the packets to and from the nodes is lost; of all packets if no node is named
    burst,      // the same, but in phases of random length up to a time (by)
    delay,      // the same packets arrive later, each by up to a time (by)
    duplicate,  // a share of the same packets arrives again, up to a time (by) later
    reset,      // packets in flight between the nodes and the other named nodes are lost, as when connections break
    jump,       // the time of day of the nodes changes (by); backwards if share is below 0
    prepare,    // the first of the nodes is told to prepare the shutdown of the cluster
    kill,       // crash; the other named nodes get a proof of it after a time (by); all if none is named
};
constexpr size_t kVerbs = 22;

const char *verb_name(Verb verb);

struct Fault {
    Nanos at = 0;
    Verb verb = Verb::start;
    std::vector<uint32_t> nodes;
    std::vector<uint32_t> others;
    double share = 0;
    Nanos by = 0;
    Nanos duration = 0;

    friend bool operator==(const Fault &a, const Fault &b) = default;
};

struct Plan {
    uint32_t nodes = 3;
    uint32_t seed_nodes = 2;  // so many of the first nodes, if there are as many
    uint64_t seed = 1;        // for everything that the plan does not fix: uids, delays, which packets are lost
    Nanos stable_after = 5 * kSecond;
    Nanos grace = 0;  // DowningSettings::grace_period
    double loss = 0;  // of all packets; this and the next ones apply to the whole plan
    Nanos delay = 2 * kMillisecond;
    Nanos heal = 60 * kSecond;      // when all faults end
    bool in_order = false;          // whether packets arrive in order, as over connections; see NetworkSettings
    bool restart = false;           // whether nodes that are missing at the heal start again
    bool merge = false;             // whether clusters merge; then nodes that end after the heal also start again
    Nanos deadline = 60 * kSecond;  // the time after the heal by which all must agree
    std::vector<Fault> faults;

    std::string text() const;
    // Errors: BAD_VALUE, with the line and the reason.
    static Result<Plan> parse(std::string_view text);

    friend bool operator==(const Plan &a, const Plan &b) = default;
};

}  // namespace motet
