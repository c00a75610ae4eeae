// Topics and services are receivers that exist on every node without being spawned, at "/topics/..." and
// "/services/...". They pass messages on to the actors that have subscribed to them, on any node. motet/topic.h
// describes them.
#pragma once

#include "core/features/topic/report.h"
#include "core/local/actor/spawn/modules.h"

namespace motet {

// Has no properties.
extern const Module kTopicModule;

// Can be called from any thread.
TopicsReport topics_report(System &system);

}  // namespace motet
