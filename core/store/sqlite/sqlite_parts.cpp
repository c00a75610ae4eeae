#include "core/store/sqlite/sqlite_parts.h"

#include <algorithm>

#include "core/store/columns.h"
#include "core/store/sqlite/sql.h"

namespace motet::store {

void SqliteTables::begin_revision() {
    file_.begin_write();
    file_.run(sqlite_sql::raise_revision);
}

int64_t SqliteTables::number_of(int64_t writer) {
    auto row = file_.query(sqlite_sql::last_commit, writer);
    return row.next() ? row.number("number") : -1;
}

bool SqliteTables::is_held(const Claim &claim) {
    return file_.number(sqlite_sql::is_held, claim.path, claim.partition, claim.owner) != 0;
}

bool SqliteTables::is_current(LastCommit last, std::span<const Claim> claims) {
    return (last.writer == 0 || number_of(last.writer) >= last.number) &&
           std::ranges::all_of(claims, [&](const Claim &claim) { return is_held(claim); });
}

std::shared_ptr<const State> SqliteTables::find_state(const ActorId &actor) {
    auto row = file_.query(sqlite_sql::find_state, actor.path, Blob{actor.key});
    return row.next() ? std::make_shared<const State>(state_in(row)) : nullptr;
}

}  // namespace motet::store
