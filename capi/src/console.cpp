#include <motet/console.h>

#include "capi/src/objects.h"

using namespace motet::capi;

int64_t motet_console_snapshot(motet_system_t *system, const char *key, char *buffer, size_t capacity) {
    return number_on_node(system, [&](Node &node) -> int64_t {
        const Result<std::string> snapshot = node.console().snapshot(key == nullptr ? "" : key);
        return snapshot.ok() ? copy_text(snapshot.value(), buffer, capacity) : to_number(snapshot.status().code());
    });
}
