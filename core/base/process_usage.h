// Returns the resources that this process uses.
#pragma once

#include <cstdint>

#include "core/base/clock.h"

namespace motet {

// A value that the operating system does not report is 0.
struct ProcessUsage {
    Nanos cpu = 0;        // of all threads, since the start of the process
    uint64_t memory = 0;  // resident bytes
    uint64_t threads = 0;
    uint64_t files = 0;  // open descriptors
    uint64_t file_limit = 0;
};

ProcessUsage process_usage();

}  // namespace motet
