// The rules by which handlers and actors are problems. They are pure.
// Knows: reports, thresholds. Must never know: cells, clocks.
#pragma once

#include <string>

#include "core/local/actor/monitor/report.h"

namespace motet {

// Returns "has handled bank.Pay for 4 s, and 8412 messages wait".
std::string describe_handler(const HandlerReport &handler);

// Adds the problems stuck, hot and backlog. slow_after: the age of a handler that is stuck; 0: none is.
void diagnose(MonitorReport &report, Nanos slow_after);

}  // namespace motet
