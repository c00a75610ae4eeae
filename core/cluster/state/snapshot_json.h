// to_json writes what a node knows of its cluster as a JSON object, as documented in motet/cluster.h.
#pragma once

#include <string>

#include "core/cluster/state/events.h"

namespace motet {

std::string to_json(const ClusterSnapshot &snapshot);

// These write parts of a snapshot.
std::string to_json(const ClusterSnapshot &snapshot, const Member &member);
std::string to_json(const std::optional<Address> &address);  // null: none

}  // namespace motet
