// Returns how the settings let a node take part in a cluster.
// Knows: settings. Must never know: members.
#pragma once

#include "core/base/config/config.h"

namespace motet {

// A client uses a cluster without being a member.
inline bool is_cluster_client(const Config &config) {
    return config.boolean("cluster.client.enabled") || !config.list("cluster.client.initial-contacts").empty();
}

inline bool allows_cluster(const Config &config) {
    return config.boolean("cluster.enabled") && config.boolean("remote.enabled");
}

// Whether the node reads a table of members, as a member or as a client.
inline bool uses_member_table(const Config &config) {
    return allows_cluster(config) && !config.text("cluster.url").empty();
}

}  // namespace motet
