// LoadTable holds the latest known load of each member, and chooses the content of gossip.
//
// The load is not part of the state of the cluster, because each change of that state postpones convergence.
//
// Pure.
// Knows: members, samples. Must never know: actors, how metrics are measured.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/features/load/load_protocol.h"
#include "core/local/message/address.h"

namespace motet {

class LoadTable {
  public:
    explicit LoadTable(uint64_t uid) { own_.uid = uid; }

    // Sets the members that can be reached, by their uids. This node can be one of them. Forgets the load of others.
    void set_members(std::map<uint64_t, Address> members);
    const std::map<uint64_t, Address> &members() const { return members_; }

    // Sets a metric of this node.
    void set(const std::string &metric, int64_t value);
    const LoadMetrics &own() const { return own_.metrics; }

    // Keeps the samples of members that are newer than the known ones.
    void merge(const std::vector<LoadSample> &samples);

    // Returns the samples for a message of at most max_size bytes. The own one comes first. If not all others
    // fit, they take turns.
    std::vector<LoadSample> next_samples(size_t max_size);

    MetricValues values_of(const std::string &metric) const;

  private:
    struct Known {
        LoadSample sample;
        uint64_t sent_in = 0;  // the number of the last message with it; 0: none
    };

    std::map<uint64_t, Address> members_;
    LoadSample own_;
    std::map<uint64_t, Known> others_;  // by uid
    uint64_t messages_ = 0;
};

}  // namespace motet
