#include <motet/event_loop.h>

#include "capi/src/future.h"
#include "core/local/dispatch/event_loop.h"

using motet::Node;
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

int32_t motet_event_loop_then(motet_system_t *system, const char *name, motet_future_t *future, motet_reply_fn reply,
                              void *argument) {
    return guard_number([&]() -> int32_t {
        std::unique_ptr<motet_future_t, void (*)(motet_future_t *)> taken(future, motet_future_free);
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok() || name == nullptr || future == nullptr || reply == nullptr) {
            return node.ok() ? MOTET_E_INVALID : to_number(node.status().code());
        }
        const Ptr<motet::System> owner(&node.value()->system());
        motet::EventLoop *loop = owner->dispatchers().find_loop(name);
        if (loop == nullptr || loop->is_closed()) {
            return loop == nullptr ? MOTET_E_NOT_FOUND : MOTET_E_CLOSED;
        }
        future->check();
        future->future->then([owner, loop, reply, argument](motet::Future &done) {
            loop->call([reply, argument, kept = Ptr<motet::Future>(&done)] {
                with_outcome(*kept, [&](int32_t code, const char *message, const motet_message_t *answer) {
                    reply(code, message, answer, argument);
                });
            });
        });
        delete taken.release();  // without the cancel
        return MOTET_OK;
    });
}
