// The metrics of all topics and services on one node. They have no names, because a program can have any number.
#pragma once

#include <cstdint>

namespace motet {

struct TopicsReport {
    uint64_t topics = 0;   // with a subscriber on any node
    uint64_t sent = 0;     // messages to a topic with subscribers, or to the member that publishes for a client
    uint64_t unheard = 0;  // messages to a topic without subscribers
    uint64_t waiting = 0;  // messages and requests for the directory actor
};

}  // namespace motet
