// Returns whether a node uses keys.
#pragma once

#include <algorithm>

#include "core/base/config/cluster_use.h"

namespace motet {

// Returns whether remote.curve.enabled was set, to either value.
inline bool has_chosen_keys(const Config &config) {
    const std::vector<std::string> chosen = config.names("remote.curve");
    return std::find(chosen.begin(), chosen.end(), "enabled") != chosen.end();
}

// A node with cluster.url or with key files uses keys, unless remote.curve.enabled is off.
inline bool uses_keys(const Config &config) {
    return has_chosen_keys(config) ? config.boolean("remote.curve.enabled")
                                   : uses_member_table(config) || !config.text("remote.curve.key-file").empty() ||
                                         !config.text("remote.curve.authorized-keys-file").empty() ||
                                         !config.text("remote.curve.authority-file").empty();
}

}  // namespace motet
