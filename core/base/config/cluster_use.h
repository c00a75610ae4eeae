// Returns how the settings let a node take part in a cluster.
// Knows: settings. Must never know: members.
#pragma once

#include "core/base/config/config.h"

namespace motet {

// A client uses a cluster without being a member.
inline bool is_cluster_client(const Config &config) { return !config.list("cluster.client.initial-contacts").empty(); }

inline bool allows_cluster(const Config &config) {
    return config.boolean("cluster.enabled") && config.boolean("remote.enabled");
}

// Whether the node is a member of a cluster that has a table of members.
inline bool has_member_table(const Config &config) {
    return allows_cluster(config) && !is_cluster_client(config) && !config.text("cluster.url").empty();
}

}  // namespace motet
