// NameLookup resolves the name of a host to numeric addresses without blocking the caller.
// Knows: the resolver of the operating system. Must never know: ports, connections.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/status.h"

namespace motet {

// Resolves a name, and blocks meanwhile. Returns all addresses, the best first by the rules of the resolver. Errors:
// BAD_ADDRESS, with the host and the resolver's reason.
Result<std::vector<std::string>> look_up_host(const std::string &host);

// Returns whether a name is that of this machine, but leads to a loopback address here. Debian and Ubuntu give it
// 127.0.1.1 in /etc/hosts, and other systems have a similar line.
bool hides_machine(const std::string &name, const std::string &address);

// Returns the addresses of the interfaces of this machine.
std::vector<std::string> interface_hosts();

// Returns the address from which this machine would send to a numeric host. It sends nothing. Nothing: there is no
// route.
std::optional<std::string> source_host_for(const std::string &host);

class NameLookup {
  public:
    using Resolver = Result<std::vector<std::string>> (*)(const std::string &host);

    // Begins to resolve the name, on another thread.
    NameLookup(const std::string &host, Resolver resolver);

    // Takes the result; nothing if the lookup has not finished. Errors: BAD_ADDRESS, NO_THREAD.
    std::optional<Result<std::vector<std::string>>> answer();

  private:
    // Shared with the other thread, which cannot be interrupted, and may outlive this object.
    struct Query {
        std::atomic<bool> done{false};
        std::optional<Result<std::vector<std::string>>> answer;  // set before done
    };
    std::shared_ptr<Query> query_;
};

}  // namespace motet
