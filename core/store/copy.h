// Copies a whole store from SQLite to PostgreSQL. The copy keeps the id of the store, so the ids of its posts stay too.
// Knows: each table and column of both. Must never know: the meaning of a payload.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"

namespace motet::store {

// Nothing was copied if there is a host.
struct Copied {
    std::string host;                                        // a node that still uses the source
    std::vector<std::pair<std::string, int64_t>> rows = {};  // for each table
    std::vector<std::string> left_out = {};                  // what users have added, such as "index by_mail"
};

// One transaction creates the target and fills it, so an interrupted copy leaves no store behind. No node can write to
// the source meanwhile. timeout: of each request to PostgreSQL.
//
// Errors: BAD_VALUE for other kinds of stores, ALREADY_EXISTS if the target has a store, INCOMPATIBLE if the source has
// the format of another release, and those of both stores.
Result<Copied> copy_to_postgres(const std::string &source_url, const std::string &target_url, Nanos timeout);

}  // namespace motet::store
