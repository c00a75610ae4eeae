// The directory actor, /system/topics, handles the requests to all topics and services of its node, and drives the
// Directory. It is created at the first use, so a node that uses neither has no cost.
#pragma once

#include "core/features/topic/topic_table.h"
#include "core/local/actor/cell.h"

namespace motet {

// Returns the actor, and creates it if necessary; nullptr at the end of the system.
Ptr<Cell> directory_actor(System &system, const Ptr<TopicTable> &topic_table);

// Makes the actor look at the queue of its topic table.
void wake_directory(Cell &actor);

}  // namespace motet
