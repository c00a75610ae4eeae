// Returns how the settings let a node take part in a cluster.
// Knows: settings. Must never know: members.
#pragma once

#include "core/base/config/config.h"

namespace motet {

// The value of cluster.url and store.url for a private store, which ends with its node.
constexpr std::string_view kMemoryUrl = "memory";

// A client uses a cluster without being a member.
inline bool is_cluster_client(const Config &config) {
    return config.boolean("cluster.client.enabled") || !config.list("cluster.client.initial-contacts").empty();
}

inline bool allows_cluster(const Config &config) {
    return config.boolean("cluster.enabled") && config.boolean("remote.enabled");
}

// Whether the node reads a table of members, as a member or as a client.
inline bool uses_member_table(const Config &config) {
    const std::string url = config.text("cluster.url");
    return allows_cluster(config) && !url.empty() && url != kMemoryUrl;
}

// Whether the node may join the other programs that use its store, when it hosts or calls durable entities, or serves
// tasks. That is the default, because two clusters cannot share a store. A node with a fixed port or with keys is meant
// to be found in another way, and a store on another machine would need both a reachable address and keys.
inline bool has_cluster_of_store(const Config &config) {
    return allows_cluster(config) && !is_cluster_client(config) && !config.is_set("cluster.url") &&
           config.list("cluster.seed-nodes").empty() && config.text("cluster.discovery.method") == "none" &&
           config.integer("remote.port") == 0 && config.names("remote.curve").empty() &&
           config.text("store.url").starts_with("sqlite:");
}

// Returns the settings of that cluster.
inline Config with_cluster_of_store(Config config) {
    (void)config.set("cluster.url", config.text("store.url"));
    return config;
}

}  // namespace motet
