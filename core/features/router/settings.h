// RouterSettings describes a router, with the properties "router" and "router.*" of props.
// Knows: the properties, their accepted values and valid combinations. Must never know: actors.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/features/router/resizer.h"
#include "core/local/message/address.h"

namespace motet {

enum class Logic {
#define MOTET_LOGIC(constant, ...) constant,
#include "core/features/router/routing.def"
};

constexpr int64_t kMaxPoolSize = 1'000'000;

struct RouterSettings {
    Logic logic = Logic::round_robin;
    bool group = false;
    int instances = 1;                         // for a pool
    std::vector<Address> nodes;                // for a pool: where its routees are created in turn; empty: here
    std::vector<std::string> paths;            // for a group; empty: for a broadcast-group that actors join
    bool cluster = false;                      // the routees are on the members of the cluster
    std::vector<std::string> use_roles;        // all of them are required
    bool allow_local_routees = true;           // also on this node
    int max_instances_per_node = 1;            // for a pool in a cluster
    Nanos within = 5 * kSecond;                // scatter-gather and tail-chopping: the time for a reply
    Nanos interval = 10 * kMillisecond;        // tail-chopping: the time before the next routee is asked
    int virtual_nodes_factor = 10;             // consistent hashing: places on the ring for each routee
    std::string hash_key;                      // consistent hashing: the field with the key of a message
    ResizerSettings resizer;                   // for a pool
    std::set<std::string, std::less<>> given;  // the keys that were set

    // For adaptive: the metrics of the load.
    std::vector<std::string> metrics = {"cpu", "waiting"};

    // "round-robin-pool"
    std::string name() const;

    // Is false for the default settings too, with which partitions use a Router.
    bool is_pool() const { return !group && given.contains("router"); }

    // Sets a property. Errors: UNKNOWN_SETTING; BAD_VALUE, with the accepted values.
    Status set(std::string_view key, std::string_view value);

    // Checks the combination of properties. A group needs paths, each property must be for this kind of router, and
    // bounds must not contradict each other. Errors: BAD_VALUE.
    Status check() const;

    // Returns the initial size of a pool.
    int first_size() const;
};

}  // namespace motet
