#include <motet/version.h>

#include <string_view>

#include "core/base/version.h"

static_assert(std::string_view(motet::kEngineVersion) == MOTET_VERSION_STRING);

const char *motet_version_string(void) { return MOTET_VERSION_STRING; }

const char *motet_version_commit(void) { return MOTET_COMMIT; }

int32_t motet_version_abi(void) { return MOTET_ABI_VERSION; }
