// Admission decides which nodes may join the cluster of this node, and adds them.
#pragma once

#include "core/base/log_restraint.h"
#include "core/cluster/membership/takeover.h"

namespace motet {

class Admission {
  public:
    Admission(LocalNode &node, const Takeover &takeover) : node_(node), takeover_(takeover) {}

    // Returns whether a node can belong to the same cluster at all. If not, sends it a refusal.
    bool check_hello(Now now, const Packet &packet, const Address &from, const Hello &hello);

    // Admits the node, or refuses it.
    void on_join(Now now, const Packet &packet, const Address &from, const Join &join);

    // Continues after the effect VetJoiner. REQUIRES: this node is a member.
    void on_vetted(Now now, const VetJoiner &request, const Status &decision);

    // Logs a difference to another node, which may occur again and again.
    void warn(Now now, const std::string &text);

  private:
    Status check(const Member &joiner, const Address &from) const;
    bool check_configuration(Now now, const Packet &packet, const Address &from, const Join &join);
    void admit(Now now, const Packet &packet, const Address &from, const Member &joiner);
    void add(Now now, const Member &joiner);
    void refuse(Now now, const Packet &packet, const Address &from, Code code, const std::string &reason);

    LocalNode &node_;
    const Takeover &takeover_;
    LogRestraint refusals_logged_{10, 60 * kSecond};
    LogRestraint differences_logged_{10, 60 * kSecond};
};

}  // namespace motet
