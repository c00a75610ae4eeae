// JoinProcess is how a node enters a cluster: ask the seeds for one, ask to be admitted, or found one.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/cluster/state/member.h"

namespace motet {

struct JoinSettings {
    Nanos retry_interval = 500 * kMillisecond;  // between two attempts to reach the same seed
    Nanos listening = 2 * kSecond;              // in which a running cluster contacts a restarted seed
    Nanos refusal_pause = 10 * kSecond;         // after which a node that has refused is asked again
    Nanos seed_timeout = 5 * kSecond;           // after which a majority founds a cluster without the rest
    Nanos join_timeout = 5 * kSecond;           // after which a contact that does not admit this node is dropped
    Nanos give_up = 0;                          // after which the whole attempt fails; 0: never
    Nanos discovery_interval = 0;               // between two questions for contacts; 0: there is no discovery
    size_t required_contacts = 2;               // found nodes without a cluster, including this one, to found one
};

class JoinProcess {
  public:
    explicit JoinProcess(const JoinSettings &settings) : settings_(settings) {}

    // Of the seeds that answer, the first may found the cluster, if it has listened, and more than half have none.
    void start(const Address &self, const std::vector<Address> &seeds, Now now);
    // Begins without contacts, which discovered() brings.
    void start_discovery(Now now);

    // The nodes that the discovery has found, perhaps including this one. Of those that answer, the first in the order
    // of addresses may found the cluster, if they are enough and more than half.
    void discovered(const Address &self, std::vector<Address> found, Now now);

    void cancel() { phase_ = Phase::idle; }
    bool active() const { return phase_ != Phase::idle; }
    // No node is left to ask for now.
    bool refused_by_all() const;

    // What to do now.
    struct Effects {
        std::vector<Address> hello;   // ask these whether they have a cluster, or announce the founded one
        std::optional<Address> join;  // ask this one for admission
        bool found = false;           // start a cluster
        bool given_up = false;        // the time allowed has passed: report situation(), and cancel()
        bool look_up = false;         // ask for contacts
        bool takes_long = false;      // report situation()
    };
    Effects advance(Now now);

    // Returns which nodes have not replied, and the replies of the others.
    std::string situation() const;
    // Returns why this node does not found a cluster while it looks for one.
    std::string reason_to_wait(Now now) const;
    // Returns whether the last attempt to connect has failed for all nodes that are asked.
    bool reaches_none() const;

    // Another node looks for a cluster here.
    void asked(const Address &by);
    // A node that was asked has no cluster.
    void has_none(const Address &from, Now now);
    // A node that was asked is a member of one. cut_off: another side of that cluster may have continued, which is
    // better to join. It gets time to reply.
    void offered(const Address &from, bool cut_off, Now now);
    // A member of a cluster has contacted this node without being asked.
    void invited(const Address &from, bool cut_off, Now now);
    // A node knows an earlier instance of this one, and may be a member of its cluster.
    void remembered(const Address &by, Now now);
    // A node that has refused is asked again after a pause, since the reason may go away.
    void refused(const Address &from, Now now);
    // This node could not connect to another one.
    void unreachable(const Address &to, const std::string &reason, Now now);
    // Returns whether the answer of a node counts, however late it comes.
    bool asks(const Address &address) const;

  private:
    enum class Phase { idle, looking, asking };
    struct Failure {
        std::string reason;
        Nanos at;
    };

    size_t needed() const;
    size_t without_cluster() const;
    bool is_founder() const;
    bool is_contact(const Address &address) const;
    bool awaits(const Address &from) const { return phase_ == Phase::asking && contact_ == from; }

    JoinSettings settings_;
    Phase phase_ = Phase::idle;
    std::vector<Address> contacts_;
    Address self_;
    std::vector<Address> seeds_;  // or the discovered nodes; contacts_ can have further ones, and lacks this node
    std::map<Address, Nanos> without_cluster_;  // and when each has last said so
    std::set<Address> asked_by_;                // as long as this node may found the cluster
    std::set<Address> refused_by_;
    std::set<Address> forgiven_;           // those that have refused, and are asked again
    std::map<Address, Failure> failures_;  // of connections
    bool lacks_reason_ = false;            // the last complaint knew no failure
    bool may_found_ = false;
    bool discovers_ = false;
    Nanos found_from_ = 0;  // the time allowed for founding begins then
    Nanos next_look_up_ = 0;
    Address contact_;
    Nanos started_ = 0;
    Nanos asked_ = 0;
    Nanos next_attempt_ = 0;
    Nanos next_complaint_ = 0;
    Nanos forgives_at_ = 0;  // when nodes that have refused are asked again
};

}  // namespace motet
