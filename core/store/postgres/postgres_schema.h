// The tables and procedures of a store in PostgreSQL. Existing stores keep theirs, so a change needs a migration.
// Knows: SQL. Must never know: connections.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "core/store/migrations.h"

namespace motet::store {

// What a row of motet.read() stands for if it is not a message to deliver. Due has their meanings.
enum PgFinding {
    kPgLostClaim = -1,
    kPgStray = -2,
    kPgSkipped = -3,
    kPgFull = -4,
    kPgHasBacklogs = -5,
    kPgFirstRows = -6,  // this and the next are for PgFloors
    kPgSnapshot = -7,
};

// Returns statements that create the store unless it exists. Several nodes can run them at once.
std::string postgres_schema(const std::string &id, const std::string &system);

Formats postgres_store_formats();

// Lets a migration change a procedure without a copy of its text. Returns CREATE OR REPLACE with the last definition of
// motet.NAME in `earlier`, in which each text is inserted before its anchor. REQUIRES: it has each anchor once.
std::string pg_amend(std::string_view earlier, const std::string &name,
                     std::initializer_list<std::pair<std::string_view, std::string_view>> anchors_and_texts);

}  // namespace motet::store
