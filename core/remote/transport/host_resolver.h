// HostResolver resolves the host names of connections, a few at a time. For each name, it remembers the address that
// the next connection tries first.
//
// Thread of the transport.
// Knows: names, numeric addresses. Must never know: sockets, ports.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/remote/transport/name_lookup.h"
#include "core/remote/transport/transport.h"

namespace motet {

class HostResolver {
  public:
    explicit HostResolver(NameLookup::Resolver resolver) : resolver_(resolver) {}

    // Continues a canceled lookup of the name, if one still runs. Otherwise a lookup that takes longer than the owner
    // waits for a connection would never give its result.
    void request(ConnectionId connection, const std::string &name);
    void cancel(ConnectionId connection);

    // While this is true, the owner must call poll() often.
    bool is_busy() const { return !requests_.empty(); }

    struct Answer {
        ConnectionId connection;
        Result<std::vector<std::string>> addresses;  // in the order in which to try them
    };
    // Starts lookups, and returns the answers of those that have finished.
    std::vector<Answer> poll();

    // Later answers for the name begin with this address.
    void prefer(const std::string &name, const std::string &address);

  private:
    static constexpr size_t kMaxLookups = 8;         // at a time: each needs a thread
    static constexpr size_t kMaxPreferred = 10'000;  // names

    struct Request {
        ConnectionId connection;
        std::string name;
        std::optional<NameLookup> lookup;  // nothing: it has not started
    };

    void drop_finished();

    const NameLookup::Resolver resolver_;
    std::list<Request> requests_;                             // the started ones are at the front
    std::list<Request> canceled_;                             // they keep their threads until the resolver returns
    std::unordered_map<std::string, std::string> preferred_;  // by name
};

}  // namespace motet
