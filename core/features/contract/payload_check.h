// Checks a payload against a schema. The bindings ask it why their readers have rejected a payload, so that all
// languages give the same reason.
// Knows: MessagePack, the rules of readers. Must never know: classes of a language.
#pragma once

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"

namespace motet::contract {

// payload: MessagePack; no bytes stand for nil. Errors: TYPE_MISMATCH, with the field, what is expected, and what was
// found.
Status check_payload(const Schema &schema, Bytes payload);

}  // namespace motet::contract
