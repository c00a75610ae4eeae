#include <motet/event_loop.h>

#include "capi/src/objects.h"
#include "core/local/dispatch/event_loop.h"

using motet::Node;
using motet::Ptr;
using motet::Result;
using motet::Status;
using namespace motet::capi;

motet_error_t *motet_event_loop_add(motet_system_t *system, const char *name, int32_t *fd) {
    return on_node(system, {{"name", name}, {"fd", fd}}, [&](Node &node) -> Status {
        motet::System &its_system = node.system();
        Result<int> added = its_system.dispatchers().add_loop(name, its_system.driver(), its_system.uid());
        *fd = added.ok() ? added.value() : -1;
        return added.ok() ? Status() : std::move(added.status());
    });
}

int64_t motet_event_loop_run(motet_system_t *system, const char *name) {
    return guard_number([&]() -> int64_t {
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok() || name == nullptr) {
            return node.ok() ? MOTET_E_INVALID : to_number(node.status().code());
        }
        motet::EventLoop *loop = node.value()->system().dispatchers().find_loop(name);
        return loop != nullptr ? loop->run() : MOTET_E_NOT_FOUND;
    });
}
