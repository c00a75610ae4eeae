#include "core/store/store.h"

#include "core/store/postgres/postgres_store.h"
#include "core/store/sqlite/sqlite_store.h"

namespace motet::store {

Result<std::unique_ptr<Store>> make_store(const std::string &url, Nanos timeout) {
    if (url.starts_with("postgresql://") || url.starts_with("postgres://")) {
        return make_postgres_store(url, timeout);
    }
    if (url.starts_with("sqlite:")) {
        return make_sqlite_store(url.substr(url.find(':') + 1));
    }
    // The value is not shown: in an unknown form, any part can be a password.
    return Status(Code::BAD_VALUE,
                  "store.url: unknown kind of store; use sqlite:FILE or postgresql://USER@HOST/DATABASE");
}

}  // namespace motet::store
