#include "core/remote/transport/own_addresses.h"

#include "core/base/host.h"

namespace motet {

OwnAddresses::OwnAddresses(const Address &advertised, const ListenPlan &plan, uint16_t bound_port,
                           const std::vector<std::string> &hosts)
    : protocol_(advertised.protocol), system_(advertised.system) {
    places_.emplace(plain_host(advertised.host), advertised.port);
    if (plan.local) {
        return;
    }
    places_.emplace(plain_host(plan.bind_host), bound_port);
    for (const std::string &host : hosts) {
        places_.emplace(plain_host(host), bound_port);
    }
    if (is_wildcard_host(plan.bind_host) || is_loopback_host(plan.bind_host)) {
        places_.emplace("localhost", bound_port);
    }
}

bool OwnAddresses::include(const Address &address) const {
    return address.system == system_ && address.protocol == protocol_ &&
           places_.count({plain_host(address.host), address.port}) > 0;
}

}  // namespace motet
