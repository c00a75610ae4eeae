// A replicated map is an actor that exists under the same path on many nodes. Each has a copy of all entries.
// motet/types.h describes its messages.
#pragma once

#include "core/local/actor/props.h"

namespace motet {

// Messages until the map is complete, or writes until all nodes have them.
constexpr int64_t kMaxWaitingForMap = 100'000;

std::unique_ptr<Behavior> make_replicated_map(Cell &self);

}  // namespace motet
