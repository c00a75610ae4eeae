// The Store in a PostgreSQL database, for a cluster. Each request is one statement.
// Knows: the parameters and results of its procedures. Must never know: libpq.
#pragma once

#include <memory>
#include <string>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/store/store.h"

namespace motet::store {

// Errors: BAD_VALUE.
Result<std::unique_ptr<Store>> make_postgres_store(const std::string &setting, const std::string &url, Nanos timeout);

}  // namespace motet::store
