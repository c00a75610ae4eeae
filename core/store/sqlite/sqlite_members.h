// The table of members in a SQLite file, for the processes of one machine.
// Knows: its tables, and which processes are alive. Must never know: leases, the store.
#pragma once

#include <memory>
#include <string>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/cluster/table/member_table.h"
#include "core/store/migrations.h"

namespace motet::store {

// file: what follows "sqlite:" in cluster.url. That is the store, and the table is in FILE-members, so that a renewal
// never waits behind a commit. timeout: of the wait for one other process. Errors: BAD_VALUE.
Result<std::unique_ptr<MemberTable>> make_sqlite_members(const std::string &file, const std::string &cluster,
                                                         Nanos timeout, const std::string &key = {});

Formats sqlite_member_formats();

// Deletes all members and clients in the table that belongs to the store in a file, if it has one.
Status forget_sqlite_members(const std::string &store);

}  // namespace motet::store
