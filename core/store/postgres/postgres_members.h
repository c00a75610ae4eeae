// The table of members in PostgreSQL. A round is one call of a procedure that commits by itself, so it works through a
// pooler, and the server never holds a lock while it waits for a node.
#pragma once

#include <memory>
#include <string>

#include "core/cluster/table/member_table.h"
#include "core/store/migrations.h"

namespace motet::store {

// See make_member_table().
Result<std::unique_ptr<MemberTable>> make_postgres_members(const std::string &url, const std::string &cluster,
                                                           Nanos timeout, const std::string &key);

Formats postgres_member_formats();

}  // namespace motet::store
