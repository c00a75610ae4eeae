// Remoting: the connections to other nodes, and their events.
//
//     for (const motet::PeerReport &peer : motet::peers(system.get())) {
//         std::cout << peer.address << ": " << peer.state << "\n";
//     }
//
// An actor that subscribes to "remoting" receives events such as Associated (motet/signals.hpp).
#pragma once

#include <motet/error.hpp>
#include <motet/remoting.h>
#include <motet/signals.hpp>

#include <string>
#include <vector>

namespace motet {

// What a system knows about another node. See motet/remoting.h.
struct PeerReport {
    std::string address;
    std::string state;  // "idle", "handshaking", "active", "gated" or "quarantined"
    std::uint64_t uid = 0;
    double phi = 0;
    std::uint64_t queued = 0;  // bytes
    MOTET_FIELDS(address, state, uid, phi, queued)
};

// All other nodes with which the system has exchanged data, or tried to.
template <class = void> std::vector<PeerReport> peers(motet_system_t *system) {
    return detail::read_report<std::vector<PeerReport>>(system, motet_system_peers);
}

}  // namespace motet
