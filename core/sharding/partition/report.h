// What this node does for its singletons and partitions, for the console and the metrics.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/clock.h"

namespace motet {

class System;

// Of the partitions with one path, or of a singleton.
struct PartitionsReport {
    std::string group;         // the path
    int64_t count = 0;         // 0: a singleton
    std::vector<size_t> here;  // those that run on this node, in order
    uint64_t moves = 0;        // how often one has started on this node
    int32_t release = 0;       // its number; 0 unless this node hosts them and they are durable
    int64_t waiting = 0;       // messages on this node, for those that do not run where they belong
    Nanos longest_wait = 0;
    std::string problem;  // why messages wait, if they have for some seconds
};

// Any thread can call it. It waits for no actor.
std::vector<PartitionsReport> partition_reports(System &system);

}  // namespace motet
