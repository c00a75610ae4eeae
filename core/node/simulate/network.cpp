#include "core/node/simulate/network.h"

#include <algorithm>

namespace motet {

namespace {

bool names(const std::set<uint32_t> &nodes, uint32_t node) { return nodes.empty() || nodes.count(node) != 0; }

Nanos up_to(Random &random, Nanos most) {
    return static_cast<Nanos>(random.below(static_cast<uint64_t>(std::max<Nanos>(most, 0)) + 1));
}

// Returns the additional delay on a connection for a packet that was lost. It is sent again, each time after twice the
// pause.
Nanos resent_after(Random &random, double loss) {
    Nanos wait = 200 * kMillisecond;
    Nanos total = wait;
    while (total < SimulatedNetwork::kMaxResending && random.unit() < loss) {
        wait *= 2;
        total += wait;
    }
    return total;
}

}  // namespace

bool Disturbance::concerns(uint32_t sender, uint32_t receiver) const {
    return (names(from, sender) && names(to, receiver)) || (both_ways && names(from, receiver) && names(to, sender));
}

void SimulatedNetwork::send(Node from, Node to, std::function<void()> arrive, uint64_t connection) {
    const Stream stream{from, to, connection};
    const Fate fate = draw(stream);
    if (fate.lost) {
        return;
    }
    auto land = [this, packet = Packet{++last_packet_, stream, std::move(arrive)}] { this->land(packet); };
    if (fate.doubled) {
        scheduler_.at(fate.arrival_of_copy, land);
    }
    scheduler_.at(fate.arrival, std::move(land));
}

// If a link is blocked while a packet is in flight, the packet is lost. On a connection, it waits until the link works
// again.
void SimulatedNetwork::land(const Packet &packet) {
    if (was_reset(packet)) {
        return;
    }
    if (const auto stalled = stalled_.find(packet.stream); stalled != stalled_.end()) {
        stalled->second.packets.push_back(packet);
    } else if (connected(packet.stream.from, packet.stream.to)) {
        packet.arrive();
    } else if (settings_.in_order) {
        stalled_[packet.stream] = {scheduler_.now().mono, {packet}};
    }
}

// Links may work again. A connection detects this when it sends again, each time after twice the pause.
void SimulatedNetwork::resume() {
    for (auto &[stream, stalled] : stalled_) {
        if (!stalled.resuming && connected(stream.from, stream.to)) {
            stalled.resuming = true;
            Random random = Random::keyed(seed_ ^ stream.from, ++sent_[stream.from]);
            const Nanos now = scheduler_.now().mono;
            const Nanos time = now + up_to(random, std::min(now - stalled.since, kMaxResending));
            latest_arrival_ = std::max(latest_arrival_, time);
            scheduler_.at(time, [this, resumed = stream] { flush(resumed); });
        }
    }
}

void SimulatedNetwork::flush(const Stream &stream) {
    const auto stalled = stalled_.find(stream);
    if (stalled == stalled_.end()) {
        return;
    }
    if (!connected(stream.from, stream.to)) {
        stalled->second.resuming = false;
        return;
    }
    const std::vector<Packet> packets = std::move(stalled->second.packets);
    stalled_.erase(stalled);
    for (const Packet &packet : packets) {
        land(packet);
    }
}

SimulatedNetwork::Fate SimulatedNetwork::draw(const Stream &stream) {
    const auto &[from, to, connection] = stream;
    Random random = Random::keyed(seed_ ^ from, ++sent_[from]);
    const Nanos now = scheduler_.now().mono;
    const auto delay = [&] {
        return settings_.least_delay + up_to(random, settings_.most_delay - settings_.least_delay);
    };
    Fate fate{random.unit() < settings_.loss, random.unit() < settings_.duplication, now + delay(), now + delay()};
    double loss = settings_.loss;
    const auto lose = [&](double share) {
        fate.lost |= random.unit() < share;
        loss = 1 - (1 - loss) * (1 - share);
    };
    for (const auto &[number, disturbance] : disturbances_) {
        if (disturbance.concerns(from, to)) {
            lose(disturbance.loss);
            fate.doubled |= random.unit() < disturbance.duplication;
            fate.arrival += up_to(random, disturbance.most_lateness);
            fate.arrival_of_copy += up_to(random, disturbance.most_lateness + disturbance.most_lateness_of_copy);
        }
    }
    if (const auto link = links_.find({from, to}); link != links_.end()) {
        lose(link->second.loss);
        fate.arrival += up_to(random, link->second.most_lateness);
        fate.arrival_of_copy += up_to(random, link->second.most_lateness);
    }
    if (settings_.in_order) {
        if (std::exchange(fate.lost, false) && loss < 1) {
            fate.arrival += resent_after(random, loss);
        }
        Nanos &last = last_arrival_[stream];
        fate.arrival = last = std::max(fate.arrival, last);
        fate.arrival_of_copy = std::max(fate.arrival_of_copy, fate.arrival);
    }
    if (!fate.lost) {
        latest_arrival_ = std::max({latest_arrival_, fate.arrival, fate.doubled ? fate.arrival_of_copy : 0});
    }
    return fate;
}

void SimulatedNetwork::split(const std::vector<Node> &side, const std::vector<Node> &other) {
    for (const Node a : side) {
        for (const Node b : other) {
            cut(a, b);
            cut(b, a);
        }
    }
}

void SimulatedNetwork::reset(std::set<Node> nodes, std::set<Node> others) {
    const Reset &reset = resets_.emplace_back(
        Reset{last_packet_, {.from = std::move(nodes), .to = std::move(others), .both_ways = true}});
    const auto concerned = [&](const auto &entry) { return reset.links.concerns(entry.first.from, entry.first.to); };
    std::erase_if(last_arrival_, concerned);
    std::erase_if(stalled_, concerned);
}

bool SimulatedNetwork::was_reset(const Packet &packet) const {
    return std::any_of(resets_.begin(), resets_.end(), [&](const Reset &reset) {
        return packet.number <= reset.last_packet && reset.links.concerns(packet.stream.from, packet.stream.to);
    });
}

uint64_t SimulatedNetwork::disturb(Disturbance disturbance) {
    disturbances_.emplace(++last_disturbance_, std::move(disturbance));
    return last_disturbance_;
}

void SimulatedNetwork::lose(Node from, Node to, double share) {
    links_[{from, to}].loss = share;
    resume();
}

void SimulatedNetwork::mend(Node from, Node to) {
    links_.erase({from, to});
    resume();
}

void SimulatedNetwork::calm(uint64_t disturbance) {
    disturbances_.erase(disturbance);
    resume();
}

void SimulatedNetwork::mend_all() {
    links_.clear();
    disturbances_.clear();
    resume();
}

bool SimulatedNetwork::has_faults() const {
    const auto is_bad = [](const auto &link) { return link.second.loss > 0 || link.second.most_lateness > 0; };
    return !disturbances_.empty() || std::ranges::any_of(links_, is_bad) ||
           latest_arrival_ > scheduler_.now().mono + settings_.most_delay;
}

bool SimulatedNetwork::connected(Node from, Node to) const {
    const auto link = links_.find({from, to});
    return (link == links_.end() || link->second.loss < 1) &&
           std::none_of(disturbances_.begin(), disturbances_.end(),
                        [&](const auto &entry) { return entry.second.loss >= 1 && entry.second.concerns(from, to); });
}

}  // namespace motet
