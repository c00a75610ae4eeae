#include "core/remote/peer/remote_watcher.h"

#include <algorithm>
#include <limits>

namespace motet {

void RemoteWatcher::watch(Now now, const Address &node) {
    nodes_.try_emplace(node, Node{PhiAccrual(settings_.detector), now.mono, now.mono + settings_.first_response});
}

void RemoteWatcher::forget(const Address &node) { nodes_.erase(node); }

void RemoteWatcher::set_member(Now now, const UniqueAddress &node, bool member) {
    if (member) {
        members_.insert(node);
    } else if (members_.erase(node) > 0 && !is_member(node.address) && nodes_.erase(node.address) > 0) {
        watch(now, node.address);  // heartbeats from before the cluster took over are outdated
    }
}

bool RemoteWatcher::is_member(const Address &node) const {
    const auto first = members_.lower_bound({node, 0});
    return first != members_.end() && first->address == node;
}

Nanos RemoteWatcher::running_time(Node &node, Now now) const {
    if (const Nanos late = now.mono - node.next_heartbeat; late > settings_.heartbeat_interval) {
        node.paused += late;
        node.next_heartbeat = now.mono;
    }
    return now.mono - node.paused;
}

void RemoteWatcher::answered(Now now, const Address &node) {
    const auto found = nodes_.find(node);
    if (found != nodes_.end()) {
        found->second.detector.heartbeat(running_time(found->second, now));
    }
}

RemoteWatcher::Outcome RemoteWatcher::tick(Now now) {
    Outcome outcome;
    for (auto &[address, node] : nodes_) {
        if (is_left_to_cluster(address)) {
            continue;
        }
        const Nanos time = running_time(node, now);
        if (!node.detector.monitored() && time >= node.first_response_until) {
            node.detector.heartbeat(node.first_response_until);  // so that silence from the beginning is noticed too
        }
        if (!node.detector.available(time)) {
            outcome.lost.push_back(address);
        } else if (now.mono >= node.next_heartbeat) {
            node.next_heartbeat = now.mono + settings_.heartbeat_interval;
            outcome.heartbeat.push_back(address);
        }
    }
    for (const Address &address : outcome.lost) {
        nodes_.erase(address);
    }
    return outcome;
}

Nanos RemoteWatcher::deadline() const {
    Nanos deadline = std::numeric_limits<Nanos>::max();
    for (const auto &[address, node] : nodes_) {
        if (!is_left_to_cluster(address)) {
            deadline = std::min(deadline, node.next_heartbeat);
        }
    }
    return deadline;
}

double RemoteWatcher::phi(Now now, const Address &node) const {
    const auto found = nodes_.find(node);
    return found == nodes_.end() ? 0.0 : found->second.detector.phi(now.mono - found->second.paused);
}

}  // namespace motet
