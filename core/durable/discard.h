// The commands of an operator that delete stored messages, and tell their senders.
#pragma once

#include "core/store/keys.h"

namespace motet::durable {

// Discards messages for an operator, and gives each sender that still waits a failure. Returns their number. After an
// error, the next call also tells the senders that are left. nonce: random, for the ids of those failures.
Result<int64_t> discard_and_tell(store::StoreAdmin &store, const store::Selection &selection, store::Millis now,
                                 int64_t nonce, const store::Change &by = {});

// Does the same for one round of an erasure. after: from the previous round; none for the first.
Result<store::Erased> erase_and_tell(store::StoreAdmin &store, const store::ActorId &actor,
                                     const std::optional<std::string> &after, store::Millis now, int64_t nonce,
                                     const store::Change &by = {});

}  // namespace motet::durable
