#include <motet/console.h>

#include "capi/src/objects.h"

using namespace motet::capi;

int64_t motet_console_snapshot(motet_system_t *system, const char *key, char *buffer, size_t capacity) {
    return guard_number([&]() -> int64_t {
        motet::Result<motet::Ptr<motet::Node>> node = find_node(system);
        if (!node.ok()) {
            return to_number(node.status().code());
        }
        const motet::Result<std::string> snapshot = node.value()->console().snapshot(key == nullptr ? "" : key);
        return snapshot.ok() ? copy_text(snapshot.value(), buffer, capacity) : to_number(snapshot.status().code());
    });
}
