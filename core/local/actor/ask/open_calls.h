// Lists the asks and streams that are open on a node. The grace period and the monitor read them.
#pragma once

#include <vector>

#include "core/local/actor/ask/call.h"

namespace motet {

class System;

// Any thread can call it. It reads all tables of calls, so it is not for the path of a message.
std::vector<OpenCall> list_open_calls(System &system);

}  // namespace motet
