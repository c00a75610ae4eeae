// Remoting: the connections to other nodes, and their events.
//
//     for (const motet::Peer &peer : system.peers()) {
//         std::cout << peer.address << ": " << peer.state << "\n";
//     }
//
// An actor that subscribes to "remoting" receives events such as Associated (motet/signals.hpp).
#pragma once

#include <motet/signals.hpp>

#include <cstdint>
#include <string>

namespace motet {

// What a system knows about another node. See motet/remoting.h.
struct Peer {
    std::string address;
    std::string state;  // "idle", "handshaking", "active", "gated" or "quarantined"
    std::uint64_t uid = 0;
    double phi = 0;
    std::uint64_t queued = 0;  // bytes
    MOTET_FIELDS(address, state, uid, phi, queued)
};

}  // namespace motet
