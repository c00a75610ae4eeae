// SocketOwners asks the kernel which user has the other end of a TCP connection on this machine. TCP has no
// SO_PEERCRED, so it looks up that socket by its two addresses: with sock_diag(7), or in /proc where a sandbox lacks
// that.
// Knows: descriptors, addresses. Must never know: ZeroMQ, which users may connect.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <sys/types.h>

#include "core/base/descriptor.h"
#include "core/base/status.h"

namespace motet {

class SocketOwners {
  public:
    // listener: a socket that listens at one address. diagnosis: see open_diagnosis(); without it, /proc is read.
    explicit SocketOwners(int listener, Descriptor diagnosis = open_diagnosis());
    static Descriptor open_diagnosis();

    // Returns the owner of the other end. Errors: CLOSED (the descriptor is not a connection of the listener, or no
    // process has its other end any longer), IO (the kernel does not tell).
    Result<uid_t> of_caller(int connection) const;

    // Does the same for a connection that this process has opened, once the other end has answered. It fails with
    // CLOSED too if that end is not on the loopback interface.
    static Result<uid_t> of_callee(int connection);

  private:
    struct Endpoint {
        std::array<uint32_t, 4> host = {};  // in network order, as the port; IPv4 is mapped to IPv6
        uint16_t port = 0;

        bool is_ipv4() const;
        bool is_loopback() const;
        bool operator==(const Endpoint &) const = default;
    };
    enum class End { own, other };

    static std::optional<Endpoint> endpoint_of(int socket, End end);
    static Result<uid_t> diagnose(int diagnosis, const Endpoint &own, const Endpoint &other);
    static Result<uid_t> search_tables(const Endpoint &own, const Endpoint &other);

    Endpoint listener_;
    Descriptor diagnosis_;  // stays open, so that a lack of files does not make the node refuse its own user
};

}  // namespace motet
