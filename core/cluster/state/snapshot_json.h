// to_json writes what a node knows of its cluster as a JSON object, as documented in motet/cluster.h.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "core/cluster/state/events.h"

namespace motet {

std::string to_json(const ClusterSnapshot &snapshot);

// These return the same, or one of its members, as data.
nlohmann::ordered_json json_of(const ClusterSnapshot &snapshot);
nlohmann::ordered_json json_of(const ClusterSnapshot &snapshot, const Member &member);

}  // namespace motet
