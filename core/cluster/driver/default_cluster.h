// A node whose settings name no cluster gets one when it needs one. To host entities, it founds a cluster of its own.
// For durable ones, it joins the other programs that use its store, because two clusters cannot share that. Both are
// only defaults, which give way to what the program does. DefaultCluster remembers which one is in effect. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/byte_buffer.h"
#include "core/cluster/membership/membership.h"

namespace motet {

class DefaultCluster {
  public:
    // own: the settings of the node. of_store: those of the cluster of its store, if it may join that.
    DefaultCluster(ClusterSettings own, std::optional<ClusterSettings> of_store)
        : own_(std::move(own)), of_store_(std::move(of_store)) {}

    void found(Membership &machine, Now now);

    bool may_join_store(const Membership &machine) const;
    void join_store(Membership &machine);  // it does nothing unless it may

    // The program wants to join these seeds. Returns the result of that call, unless the machine must still join them.
    // It may then have a successor.
    std::optional<Status> before_join(Membership &machine, const std::vector<Address> &seeds);
    void on_joined() { choice_ = Choice::program; }

    // Returns true if another node uses this one as its seed node, and so wants that kind of cluster. The machine then
    // has a successor, which must join itself.
    bool yields_to(Membership &machine, const Address &from, Bytes packet);

    // Must see each effect of the machine, to notice a refusal.
    void on_effect(const Effect &effect);

    // Returns true if this node has become a seed node, and has refused a node before it has admitted any. The machine
    // then has a successor in the cluster of its store, where the other programs look for it.
    bool returns_to_store(Membership &machine);

    // Returns once why the kind of cluster has changed, for the log; otherwise an empty text.
    std::string take_reason() { return std::exchange(reason_, {}); }

  private:
    enum class Choice : uint8_t { none, program, own, store, seed };  // seed: until it has admitted a node

    const ClusterSettings own_;
    const std::optional<ClusterSettings> of_store_;
    Choice choice_ = Choice::none;
    bool is_host_ = false;  // of entities, in a cluster that the program has not asked for
    bool has_refused_ = false;
    std::string reason_;
};

}  // namespace motet
