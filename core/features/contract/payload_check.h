// Checks a payload against a schema. The bindings ask it why their readers have rejected a payload, so that all
// languages give the same reason. It also finds what a reader skips, which a durable actor would erase.
// Knows: MessagePack, the rules of readers. Must never know: classes of a language.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"

namespace motet::contract {

// payload: MessagePack; no bytes stand for nil. Errors: TYPE_MISMATCH, with the field, what is expected, and what was
// found.
Status check_payload(const Schema &schema, Bytes payload);

// Does the same for a payload that is sent. A plain message also fails if a record in it has a value in an unknown
// field and lacks a known one. Calls, results and rows do not, because their class can have retired that field.
Status check_message(const Schema &schema, Bytes payload);

// A row is never written again by a read, so each read would make up another value for a missing field whose default
// varies. Errors: TYPE_MISMATCH for such a row.
Status check_defaults_of_row(const Schema &schema, Bytes row);

// Returns true if a payload fits, and has no name that the schema lacks. That is the usual case, so it is found in one
// pass without an allocation. After false, the other functions tell what differs, if anything does.
bool has_declared_form(const Schema &schema, Bytes payload);

// A part of a payload that a reader skips, so that it is missing when the reader writes the value again: a field that
// its record does not have, or a member of an enum or union that it replaces by a fallback.
struct Skipped {
    // Such as "orders.note": the fields that lead to it, without the positions in lists and the keys of maps. A record
    // inside itself begins with the name of its outermost use, so a tree has one name for each field.
    std::string place;
    std::string value = {};                 // of a field, in MessagePack; empty for a member
    std::vector<std::string> missing = {};  // the declared fields that the same record lacks

    bool is_nil() const { return value == "\xc0"; }
};

// Anything that does not fit the schema is left out, since check_payload() reports that.
void visit_skipped(const Schema &schema, Bytes payload, const std::function<void(const Skipped &)> &visit);

}  // namespace motet::contract
