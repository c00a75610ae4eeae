#include "tests/sim/faults.h"

#include <algorithm>
#include <numeric>

namespace motet {

namespace {

constexpr Nanos kAftermath = 20 * kSecond;  // until a node is reported as unreachable, or as reachable again

std::set<uint32_t> set_of(const std::vector<uint32_t> &nodes) { return {nodes.begin(), nodes.end()}; }

// Returns the longest delay that a fault may add to a packet.
Nanos most_lateness(const Fault &fault, const Plan &plan) {
    switch (fault.verb) {
    case Verb::delay:
    case Verb::duplicate:
        return fault.by;
    case Verb::loss:
        return plan.in_order ? SimulatedNetwork::kMaxResending : 0;
    case Verb::burst:
        return plan.in_order ? fault.by + SimulatedNetwork::kMaxResending : 0;
    case Verb::split:
    case Verb::mute:
    case Verb::deafen:
    case Verb::cut:
    case Verb::block:
    case Verb::flap:
        return plan.in_order ? std::min(fault.duration, SimulatedNetwork::kMaxResending) : 0;
    default:
        return 0;
    }
}

}  // namespace

FaultPlayer::FaultPlayer(ClusterSimulation &simulation, const Plan &plan)
    : simulation_(simulation), plan_(plan), random_(Random::keyed(plan.seed, 13)),
      aftermath_(kAftermath + plan.stable_after), trouble_ends_(plan.nodes, -1) {
    for (const Fault &fault : plan.faults) {  // a late packet can look like a sign of life
        if (const Nanos lateness = most_lateness(fault, plan); lateness > 0) {
            aftermath_ = std::max(aftermath_, kAftermath + plan.stable_after + lateness);
        }
    }
}

void FaultPlayer::begin() {
    for (const Fault &fault : plan_.faults) {
        simulation_.scheduler.at(fault.at, [this, &fault] {
            if (!healed_) {
                begin(fault);
            }
        });
    }
}

void FaultPlayer::heal() {
    healed_ = true;
    simulation_.network.mend_all();
    for (uint32_t node = 0; node < plan_.nodes; ++node) {
        simulation_.set_clock_rate(node, 1);
        simulation_.set_lag(node, 0);
        simulation_.resume(node);
        if (plan_.restart) {
            simulation_.start(node);
        }
    }
}

std::vector<uint32_t> FaultPlayer::concerned(const Fault &fault) const {
    std::vector<uint32_t> nodes = fault.nodes;
    if (fault.verb == Verb::cut || fault.verb == Verb::block || fault.verb == Verb::reset) {
        nodes.insert(nodes.end(), fault.others.begin(), fault.others.end());
    }
    if (nodes.empty()) {
        nodes.resize(plan_.nodes);
        std::iota(nodes.begin(), nodes.end(), 0u);
    }
    return nodes;
}

std::vector<uint32_t> FaultPlayer::troubled(const Fault &fault) const {
    const bool harmless = fault.verb == Verb::start || fault.verb == Verb::duplicate || fault.verb == Verb::reset ||
                          fault.verb == Verb::jump || fault.verb == Verb::prepare ||
                          (fault.verb == Verb::loss && fault.nodes.empty() && fault.share <= 0.05) ||
                          (fault.verb == Verb::delay && fault.by <= 500 * kMillisecond);
    if (harmless) {
        return {};
    }
    std::vector<uint32_t> nodes = concerned(fault);
    const bool splits =
        fault.verb == Verb::split || fault.verb == Verb::mute || fault.verb == Verb::deafen || fault.verb == Verb::flap;
    if (splits && nodes.size() * 2 >= plan_.nodes) {
        const std::set<uint32_t> rest = others(fault);
        const bool alike = rest.size() == nodes.size();
        nodes = alike ? concerned(Fault{}) : std::vector<uint32_t>(rest.begin(), rest.end());
    }
    return nodes;
}

std::set<uint32_t> FaultPlayer::others(const Fault &fault) const {
    std::set<uint32_t> others;
    for (uint32_t node = 0; node < plan_.nodes; ++node) {
        if (std::find(fault.nodes.begin(), fault.nodes.end(), node) == fault.nodes.end()) {
            others.insert(node);
        }
    }
    return others;
}

bool FaultPlayer::in_trouble(uint32_t node) const {
    const Nanos end = trouble_ends_[node];
    return end >= 0 && simulation_.scheduler.now().mono <= end + aftermath_;
}

size_t FaultPlayer::in_trouble() const {
    size_t count = 0;
    for (uint32_t node = 0; node < plan_.nodes; ++node) {
        count += in_trouble(node) ? 1 : 0;
    }
    return count;
}

void FaultPlayer::at_end(Nanos time, std::function<void()> what) {
    simulation_.scheduler.at(time, [this, what = std::move(what)] {
        if (!healed_) {
            what();
        }
    });
}

void FaultPlayer::disturb(const Fault &fault, Disturbance disturbance) {
    const uint64_t number = simulation_.network.disturb(std::move(disturbance));
    at_end(fault.at + fault.duration, [this, number] { simulation_.network.calm(number); });
}

void FaultPlayer::start_spread(const Fault &fault) {
    for (const uint32_t node : fault.nodes) {
        const auto delay = static_cast<Nanos>(random_.below(static_cast<uint64_t>(fault.duration) + 1));
        at_end(fault.at + delay, [this, node] { simulation_.start(node); });
    }
}

void FaultPlayer::take_turns(const Fault &fault, const Disturbance &disturbance, bool there) {
    Fault turn = fault;
    turn.at = simulation_.scheduler.now().mono;
    turn.duration = std::max(fault.by, 10 * kMillisecond);
    if (fault.verb == Verb::burst) {
        turn.duration = 1 + static_cast<Nanos>(random_.below(static_cast<uint64_t>(turn.duration)));
    }
    if (there) {
        disturb(turn, disturbance);
    }
    if (const Nanos end = turn.at + turn.duration; end < fault.at + fault.duration) {
        at_end(end, [this, &fault, disturbance, there] { take_turns(fault, disturbance, !there); });
    }
}

void FaultPlayer::begin(const Fault &fault) {
    const Nanos end = fault.at + fault.duration;
    const bool is_final = fault.verb == Verb::crash || fault.verb == Verb::kill || fault.verb == Verb::down;
    for (const uint32_t node : troubled(fault)) {
        const Nanos after = is_final ? INT64_MAX / 2 : end + fault.by;
        trouble_ends_[node] = std::max(trouble_ends_[node], after);
    }
    const std::vector<uint32_t> nodes = concerned(fault);
    for (const uint32_t node : nodes) {
        if (on_fault) {
            on_fault(fault.verb, node);
        }
    }
    const std::set<uint32_t> named = set_of(fault.nodes);
    switch (fault.verb) {
    case Verb::start:
        start_spread(fault);
        break;
    case Verb::crash:
        std::for_each(nodes.begin(), nodes.end(), [&](uint32_t node) { simulation_.crash(node); });
        break;
    case Verb::kill:
        std::for_each(nodes.begin(), nodes.end(),
                      [&](uint32_t node) { simulation_.kill(node, fault.others, fault.by); });
        break;
    case Verb::restart:
        for (const uint32_t node : nodes) {
            simulation_.crash(node);
            at_end(fault.at + fault.by, [this, node] { simulation_.start(node); });
        }
        break;
    case Verb::leave:
        std::for_each(nodes.begin(), nodes.end(), [&](uint32_t node) { simulation_.leave(node); });
        break;
    case Verb::down:
        if (!fault.others.empty()) {
            std::for_each(nodes.begin(), nodes.end(),
                          [&](uint32_t node) { simulation_.down(node, fault.others.front()); });
        }
        break;
    case Verb::pause:
        for (const uint32_t node : nodes) {
            simulation_.pause(node);
            at_end(end, [this, node] { simulation_.resume(node); });
        }
        break;
    case Verb::slow:
        for (const uint32_t node : nodes) {
            simulation_.set_lag(node, fault.by);
            at_end(end, [this, node] { simulation_.set_lag(node, 0); });
        }
        break;
    case Verb::drift:
        for (const uint32_t node : nodes) {
            simulation_.set_clock_rate(node, 1 + fault.share);
            at_end(end, [this, node] { simulation_.set_clock_rate(node, 1); });
        }
        break;
    case Verb::split:
        disturb(fault, {.from = named, .to = others(fault), .both_ways = true, .loss = 1});
        break;
    case Verb::mute:
        disturb(fault, {.from = named, .to = others(fault), .loss = 1});
        break;
    case Verb::deafen:
        disturb(fault, {.from = others(fault), .to = named, .loss = 1});
        break;
    case Verb::cut:
        disturb(fault, {.from = named, .to = set_of(fault.others), .both_ways = true, .loss = 1});
        break;
    case Verb::block:
        disturb(fault, {.from = named, .to = set_of(fault.others), .loss = 1});
        break;
    case Verb::flap:
        take_turns(fault, {.from = named, .to = others(fault), .both_ways = true, .loss = 1}, true);
        break;
    case Verb::loss:
        disturb(fault, {.from = named, .both_ways = true, .loss = fault.share});
        break;
    case Verb::burst:
        take_turns(fault, {.from = named, .both_ways = true, .loss = fault.share}, true);
        break;
    case Verb::delay:
        disturb(fault, {.from = named, .both_ways = true, .most_lateness = fault.by});
        break;
    case Verb::duplicate:
        disturb(fault,
                {.from = named, .both_ways = true, .duplication = fault.share, .most_lateness_of_copy = fault.by});
        break;
    case Verb::reset:
        simulation_.network.reset(named, set_of(fault.others));
        break;
    case Verb::jump:
        for (const uint32_t node : nodes) {
            simulation_.turn_wall_clock(node, fault.share < 0 ? -fault.by : fault.by);
        }
        break;
    case Verb::prepare:
        simulation_.prepare_for_shutdown(nodes.front());
        break;
    }
}

}  // namespace motet
