// Address names a node: its protocol, system name, and host and port.
// Knows: its text. Must never know: sockets, and whether the node exists.
//
// The form is "motet.tcp://System@host:port". An IPv6 host is in brackets, and always has the form of RFC 5952. Only
// processes of the same machine can reach "motet.ipc://System@name". A node without remoting is "motet://System".
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/status.h"

namespace motet {

constexpr std::string_view kTcpProtocol = "motet.tcp";
constexpr std::string_view kIpcProtocol = "motet.ipc";
constexpr std::string_view kLocalProtocol = "motet";
constexpr size_t kMaxSystemName = 64;
constexpr size_t kMaxHost = 255;
constexpr size_t kMaxIpcName = 64;

// Accepts letters, digits, '-' and '_', beginning with a letter or digit, up to kMaxSystemName characters.
Status check_system_name(std::string_view name);

struct Address {
    std::string protocol;
    std::string system;
    std::string host;   // without brackets; the name of a local socket; empty without remoting
    uint16_t port = 0;  // 0: none

    static Address tcp(std::string_view system, std::string_view host, uint16_t port);
    static Address ipc(std::string_view system, std::string_view name);
    static Address local(std::string_view system);

    // Parses a whole text. Errors: BAD_ADDRESS, with the text and the problem.
    static Result<Address> parse(std::string_view text);
    static Result<std::vector<Address>> parse_all(const std::vector<std::string> &texts);

    std::string text() const;
    bool has_host() const { return !host.empty(); }

    // Compares host and port first. Members are ordered by these two alone, with ports as numbers.
    friend bool operator<(const Address &a, const Address &b) {
        return std::tie(a.host, a.port, a.system, a.protocol) < std::tie(b.host, b.port, b.system, b.protocol);
    }
    friend bool operator==(const Address &a, const Address &b) {
        return a.port == b.port && a.host == b.host && a.system == b.system && a.protocol == b.protocol;
    }
};

// One instance of a node. After a restart, the address is the same and the uid is different.
struct UniqueAddress {
    Address address;
    uint64_t uid = 0;

    friend bool operator<(const UniqueAddress &a, const UniqueAddress &b) {
        return std::tie(a.address, a.uid) < std::tie(b.address, b.uid);
    }
    friend bool operator==(const UniqueAddress &a, const UniqueAddress &b) {
        return a.uid == b.uid && a.address == b.address;
    }
};

// An instance can be a member several times, because it joins again after it was removed for its silence.
// Each member needs a uid of its own, so the upper bits of that count the earlier members of its instance. Most modules
// know only the instance.
constexpr uint64_t kNextMember = uint64_t{1} << 48;
constexpr uint64_t instance_of(uint64_t member) { return member % kNextMember; }
inline UniqueAddress instance_of(const UniqueAddress &member) { return {member.address, instance_of(member.uid)}; }

}  // namespace motet

template <> struct std::hash<motet::Address> {
    size_t operator()(const motet::Address &address) const noexcept {
        const std::hash<std::string> text;
        return (text(address.host) * 31 + address.port) * 31 + text(address.system);
    }
};
