// OwnAddresses knows which addresses are those of this node, under any name.
// Knows: hosts as text. Must never know: sockets, the resolver.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/local/message/address.h"
#include "core/remote/transport/listen_plan.h"

namespace motet {

class OwnAddresses {
  public:
    OwnAddresses() = default;

    // hosts: further names and addresses of the socket at bound_port.
    OwnAddresses(const Address &advertised, const ListenPlan &plan, uint16_t bound_port,
                 const std::vector<std::string> &hosts);

    bool include(const Address &address) const;

  private:
    std::string protocol_;
    std::string system_;
    std::set<std::pair<std::string, uint16_t>> places_;  // hosts in their canonical spelling
};

}  // namespace motet
