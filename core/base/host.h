// Hosts as text: names, and addresses of IPv4 and IPv6.
#pragma once

#include <string>

namespace motet {

bool is_ipv6(const std::string &host);

// Returns whether a host is a numeric IPv4 or IPv6 address.
bool is_numeric_host(const std::string &host);

// Returns whether a host stands for all interfaces of a machine: "0.0.0.0", "::" in any notation, or "*".
bool is_wildcard_host(const std::string &host);

// Returns whether a host always means this machine: "localhost", 127.0.0.0/8, "::1".
bool is_loopback_host(const std::string &host);

// Returns the canonical form of a host: numeric addresses as the system writes them, names in lower case.
std::string plain_host(const std::string &host);

}  // namespace motet
