// The command of an operator that deletes stored messages.
#pragma once

#include "core/store/store.h"

namespace motet::durable {

// Discards messages for an operator, and gives each sender that still waits a failure. Returns their number. After an
// error, the next call also tells the senders that are left.
Result<int64_t> discard_and_tell(store::Store &store, const store::Selection &selection, store::Millis now);

}  // namespace motet::durable
