// Returns whether a node uses keys.
#pragma once

#include <algorithm>

#include "core/base/config/config.h"

namespace motet {

// A node with key files uses them, unless remote.curve.enabled is off.
inline bool uses_keys(const Config &config) {
    const std::vector<std::string> chosen = config.names("remote.curve");
    return std::find(chosen.begin(), chosen.end(), "enabled") != chosen.end()
               ? config.boolean("remote.curve.enabled")
               : !config.text("remote.curve.key-file").empty() ||
                     !config.text("remote.curve.authorized-keys-file").empty() ||
                     !config.text("remote.curve.authority-file").empty();
}

}  // namespace motet
