// The caller's side of a follow. It asks the entity's partition for one page after the other, and turns the pages into
// the items of a local stream. So the cursor stays with the caller: a partition that moves or crashes only fails one
// ask, and a slow reader simply asks later.
// Knows: which errors can pass. Must never know: what is followed, the store.
#pragma once

#include "core/local/message/actor_ref.h"

namespace motet::durable {

// Takes a Follow whose sender reads a stream.
void follow(Ref entity, Envelope *request) MOTET_OUTWARD;

}  // namespace motet::durable
