// Waits until the mailbox of a local actor is writable again.
// Knows: mailboxes, timers. Must never know: the caller.
#pragma once

#include <functional>

#include "core/local/actor/cell.h"

namespace motet {

// Calls done once: with OK when the mailbox would accept a payload of this size, or with STOPPED when the actor has
// stopped. If that is the case now, it calls done at once, on this thread.
void notify_writable(const Ptr<Cell> &actor, size_t size, std::function<void(Code)> done);

// Blocks until then, and returns the same codes or TIMEOUT. A negative timeout means no limit.
Code wait_writable(const Cell &actor, size_t size, Nanos timeout);

}  // namespace motet
