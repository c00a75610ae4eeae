// RemoteWatcher monitors the nodes on which actors are watched from here, by heartbeats and a phi accrual detector for
// each. It leaves members of the cluster to the cluster, which monitors them itself. Time in which this node
// was paused does not count as silence of the others.
//
// Pure: each input takes a time.
// Knows: addresses, times. Must never know: actors, frames.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/local/message/address.h"
#include "core/remote/detect/phi_accrual.h"

namespace motet {

struct RemoteWatcherSettings {
    Nanos heartbeat_interval = 1 * kSecond;
    PhiAccrualSettings detector = {
        .threshold = 10.0, .max_samples = 200, .acceptable_pause = 10 * kSecond, .first_estimate = 1 * kSecond};
    Nanos first_response = 1 * kSecond;  // a node that has not answered by then is suspected
};

class RemoteWatcher {
  public:
    explicit RemoteWatcher(const RemoteWatcherSettings &settings) : settings_(settings) {}

    // Begins and ends the monitoring of a node.
    void watch(Now now, const Address &node);
    void forget(const Address &node);

    // Sets whether that instance of a node is a member of the cluster.
    void set_member(Now now, const UniqueAddress &node, bool member);
    // Returns whether any instance at that address is a member.
    bool is_member(const Address &node) const;

    // Sets whether this node has lost its own membership. Its cluster then monitors no node for it.
    void set_removed(bool is_removed) { is_removed_ = is_removed; }

    // The node has answered a heartbeat.
    void answered(Now now, const Address &node);

    struct Outcome {
        std::vector<Address> heartbeat;  // must get a heartbeat now
        std::vector<Address> lost;       // do not answer, and are forgotten
    };
    Outcome tick(Now now);

    // Returns when to call tick().
    Nanos deadline() const;

    // Returns the current suspicion of a node; 0 for one that is not monitored.
    double phi(Now now, const Address &node) const;

  private:
    struct Node {
        PhiAccrual detector;
        Nanos next_heartbeat;
        Nanos first_response_until;
        Nanos paused = 0;  // how long this node sent it no heartbeats. The times of the detector leave that out
    };

    bool is_left_to_cluster(const Address &node) const { return !is_removed_ && is_member(node); }
    Nanos running_time(Node &node, Now now) const;

    RemoteWatcherSettings settings_;
    std::map<Address, Node> nodes_;
    std::set<UniqueAddress> members_;
    bool is_removed_ = false;
};

}  // namespace motet
