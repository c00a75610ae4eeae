#include "core/cluster/membership/gossip_scheduler.h"

#include <algorithm>
#include <iterator>

namespace motet {

Nanos GossipScheduler::hurry(Now now) {
    urgent_ = true;
    return std::max(now.mono, last_round_ + node_.settings().gossip_interval / kUrgency);
}

void GossipScheduler::run(Now now) {
    if (now.mono - last_round_ < node_.settings().gossip_interval / (urgent_ ? kUrgency : 1)) {
        return;
    }
    urgent_ = false;
    last_round_ = now.mono;
    differences_sent_ = 0;
    Random &random = node_.random();
    std::vector<uint64_t> unaware;
    node_.state().each_unaware([&](uint64_t uid) {
        if (node_.is_target(uid)) {
            unaware.push_back(uid);
        }
        return true;
    });
    constexpr size_t kFanout = 3;
    size_t packets = kFanout;
    if (unaware.empty()) {
        if (now.mono < next_idle_round_) {
            return;
        }
        packets = 1;
    }
    next_idle_round_ = now.mono + node_.settings().idle_interval;
    std::set<uint64_t> chosen;
    for (size_t i = 0; i < packets; ++i) {
        const bool prefer_unaware = random.unit() < std::min(0.8, share_of_round(unaware.size()) / kFanout);
        if (const std::optional<uint64_t> target =
                node_.draw_target(prefer_unaware ? unaware : node_.state().members().uids())) {
            chosen.insert(*target);
        }
    }
    if (!unaware.empty() && random.unit() < share_of_round(1)) {
        const std::optional<uint64_t> leader = leader_of(node_.view());  // it waits until all have seen the state
        if (leader && node_.is_target(*leader)) {
            chosen.insert(*leader);
        }
    }
    const Body delta = make_delta();
    for (const uint64_t uid : chosen) {
        send(uid, delta);
    }
    if (random.unit() < share_of_round(node_.unreachable().size())) {
        send_to_unreachable(delta);
    }
}

// A member that is Down learns only that. A delta may be incomplete, and it must not learn that other votes have ended
// while it still counts its own.
void GossipScheduler::send(uint64_t uid, const Body &delta) {
    const Member *member = node_.state().find(uid);
    if (member && member->gone()) {
        node_.send(uid, compose_tombstone(node_.state(), node_.cluster(), uid));
    } else {
        node_.send(uid, delta);
    }
}

// All members send to the same few nodes, and must not flood them. Returns how many packets this node may add for them
// in a round, so that each gets about 200 per second from all members together.
double GossipScheduler::share_of_round(size_t few) const {
    constexpr double kPacketsASecond = 200;
    const double rounds_a_second = static_cast<double>(kSecond) / static_cast<double>(node_.settings().gossip_interval);
    return kPacketsASecond / rounds_a_second * static_cast<double>(few) /
           static_cast<double>(node_.state().members().size());
}

void GossipScheduler::send_to(const std::vector<uint64_t> &members) {
    if (!members.empty()) {
        const Body delta = make_delta();
        std::for_each(members.begin(), members.end(), [&](uint64_t uid) { send(uid, delta); });
    }
}

void GossipScheduler::send_to_some(size_t most) {
    const Body delta = make_delta();
    std::vector<uint64_t> targets = node_.targets_among(node_.state().members().uids());
    for (size_t i = 0; i < std::min(most, targets.size()); ++i) {
        std::swap(targets[i], targets[i + node_.random().below(targets.size() - i)]);
        send(targets[i], delta);
    }
}

void GossipScheduler::send_to_unreachable() { send_to_unreachable(make_delta()); }

// A member may be unreachable only because the changes that would clear it have not arrived there.
void GossipScheduler::send_to_unreachable(const Body &delta) {
    const std::set<uint64_t> &unreachable = node_.unreachable();
    if (!unreachable.empty()) {
        const auto skipped = static_cast<ptrdiff_t>(node_.random().below(unreachable.size()));
        send(*std::next(unreachable.begin(), skipped), delta);
    }
}

void GossipScheduler::receive(Now now, const Packet &packet, const Address &from, const Gossip &gossip) {
    const Repair allowed{now.mono >= next_request_ || gossip.welcome, differences_sent_ < kMaxDifferencesTold};
    GossipOutcome outcome = receive_gossip(node_.state(), gossip, packet.from, now.mono, allowed);
    if (!outcome.malformed.empty()) {
        node_.ignore(now, IgnoredPackets::Reason::malformed, from, outcome.malformed);
    }
    if (!outcome.implausible.empty()) {
        node_.ignore(now, IgnoredPackets::Reason::implausible, from, outcome.implausible);
    }
    next_request_ = outcome.repair.ask ? now.mono + node_.settings().gossip_interval : next_request_;
    differences_sent_ += outcome.repair.tell ? 1 : 0;
    for (Gossip &answer : outcome.answers) {
        node_.send(from, packet.from, std::move(answer));
    }
}

}  // namespace motet
