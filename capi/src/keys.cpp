#include <motet/keys.h>

#include "capi/src/objects.h"
#include "core/remote/keys/curve_key.h"

using namespace motet::capi;

motet_error_t *motet_keys_create(const char *secret_file) {
    return guard({{"secret_file", secret_file}}, [&]() -> Status {
        const Result<motet::CurveKeyPair> keys = motet::CurveKeyPair::make();
        return keys.ok() ? keys.value().write(secret_file) : keys.status();
    });
}

motet_error_t *motet_system_reload_keys(motet_system_t *system) {
    return on_node(system, {}, [](Node &node) { return node.reload_keys(); });
}
