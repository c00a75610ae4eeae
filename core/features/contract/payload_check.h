// Checks a payload against a schema. The bindings ask it why their readers have rejected a payload, so that all
// languages give the same reason. It also finds what a reader skips, which a durable actor would erase.
// Knows: MessagePack, the rules of readers. Must never know: classes of a language.
#pragma once

#include <map>
#include <string>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"

namespace motet::contract {

// payload: MessagePack; no bytes stand for nil. Errors: TYPE_MISMATCH, with the field, what is expected, and what was
// found.
Status check_payload(const Schema &schema, Bytes payload);

// The parts of a payload that a reader skips, so that they are missing when it writes the value again: the fields that
// its records do not have, and the members of enums and unions that it replaces by a fallback.
//
// Each has a name such as "orders.note": the fields that lead to it, without the positions in lists and the keys of
// maps. A record inside itself begins with the name of its outermost use, so a tree has one name for each field. The
// map has these names by their folded forms.
using SkippedFields = std::map<std::string, std::string>;

// schema: nullptr for a type that is not declared. Its payload counts as a record without known fields, because nothing
// tells its inner records from maps. with_nil: whether a field counts whose value is nil. Anything that does not fit
// the schema is left out, since check_payload() reports that.
SkippedFields skipped_fields(const Schema *schema, Bytes payload, bool with_nil);

}  // namespace motet::contract
