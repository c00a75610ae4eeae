// Handshake checks the HELLO of a peer, and translates the REJECT of a peer into a status code.
//
// Pure.
// Knows: the addresses and the cookie of this node. Must never know: connections, associations, threads.
#pragma once

#include <optional>
#include <string>

#include "core/local/message/handshake.h"
#include "core/remote/transport/own_addresses.h"

namespace motet {

class Handshake {
  public:
    Handshake() = default;
    Handshake(UniqueAddress node, OwnAddresses own, std::string cookie)
        : node_(std::move(node)), own_(std::move(own)), cookie_(std::move(cookie)) {}

    // Returns whether an address is that of this node, under whatever name.
    bool is_own(const Address &address) const { return address == node_.address || own_.include(address); }

    // What this node knows of the sender of a HELLO.
    struct Caller {
        std::string identity;                 // that it has proved; empty: none
        bool is_authorized = true;            // that identity may use its address
        const Address *known_as = nullptr;    // the address of this instance in an earlier HELLO; nullptr: none
        const Address *connection = nullptr;  // the address in the first HELLO on this connection; nullptr: none
    };
    // Returns why a HELLO is rejected; nothing if it is accepted.
    std::optional<wire::Reject> check(const wire::Hello &hello, const Caller &caller) const;

    // Returns a HELLO with the fields that are the same for all peers.
    wire::Hello hello(const Address &to) const;

    // Returns the code for the program if a peer refuses this node permanently; nothing if the node may try again.
    // active: whether the association with the peer is active.
    static std::optional<Code> refusal(wire::RejectCode code, bool active);

  private:
    UniqueAddress node_;
    OwnAddresses own_;
    std::string cookie_;
};

}  // namespace motet
