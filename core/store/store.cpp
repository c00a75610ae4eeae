#include "core/store/store.h"

#include "core/store/postgres/postgres_store.h"
#include "core/store/sqlite/sqlite_store.h"

namespace motet::store {

Result<std::unique_ptr<Store>> make_store(const std::string &url, Nanos timeout, const std::string &setting) {
    if (url.starts_with("postgresql://") || url.starts_with("postgres://")) {
        return make_postgres_store(setting, url, timeout);
    }
    if (url.starts_with("sqlite:")) {
        return make_sqlite_store(setting, url.substr(url.find(':') + 1));
    }
    // The value is not shown: in an unknown form, any part can be a password.
    return Status(Code::BAD_VALUE,
                  setting + ": unknown kind of store; use sqlite:FILE, postgresql://USER@HOST/DATABASE or memory");
}

}  // namespace motet::store
