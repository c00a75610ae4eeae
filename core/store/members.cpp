#include "core/store/members.h"

#include "core/store/postgres/postgres_members.h"
#include "core/store/sqlite/sqlite_members.h"

namespace motet::store {

Result<std::unique_ptr<MemberTable>> make_member_table(const std::string &url, const std::string &cluster,
                                                       Nanos timeout, const std::string &key) {
    if (url.starts_with("postgresql://") || url.starts_with("postgres://")) {
        return make_postgres_members(url, cluster, timeout, key);
    }
    if (url.starts_with("sqlite:")) {
        return make_sqlite_members(url.substr(url.find(':') + 1), cluster, timeout, key);
    }
    // The value is not shown: in an unknown form, any part can be a password.
    return Status(Code::BAD_VALUE,
                  "cluster.url: unknown kind of database; use sqlite:FILE, postgresql://USER@HOST/DATABASE or memory");
}

}  // namespace motet::store
