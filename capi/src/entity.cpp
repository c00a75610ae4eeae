#include <motet/entity.h>

#include "capi/src/objects.h"
#include "core/local/actor/entity_ref.h"
#include "core/node/modules.h"

using namespace motet::capi;

motet_error_t *motet_system_host(motet_system_t *system, const char *name, const motet_props_t *props,
                                 motet_ref_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    return guard({{"name", name}, {"props", props}}, [&]() -> motet::Status {
        motet::Result<motet::Ptr<motet::Node>> node = find_node(system);
        if (!node.ok()) {
            return std::move(node.status());
        }
        const motet::Ptr<motet::Cell> user = node.value()->system().user_guardian();
        const motet::Ptr<motet::Props> hosted = props->props->copy();
        motet::Status set = user ? motet::set_property(*hosted, "entities", "on")
                                 : motet::Status(motet::Code::CLOSED, "the system is closed");
        if (!set.ok()) {
            return set;
        }
        motet::Result<motet::Ptr<motet::Cell>> made = node.value()->system().spawn(*user, hosted, name);
        if (made.ok() && out != nullptr) {
            *out = to_handle(motet::Ref(std::move(made.value())));
        }
        return std::move(made.status());
    });
}

motet_error_t *motet_system_entity(motet_system_t *system, const char *name, const uint8_t *data, size_t size,
                                   motet_ref_t **out) {
    return guard({cleared(out), {"name", name}, {"data", data, size}}, [&]() -> motet::Status {
        motet::Result<motet::Ptr<motet::Node>> node = find_node(system);
        if (!node.ok()) {
            return std::move(node.status());
        }
        motet::Result<motet::Ref> entity =
            motet::EntityRef::make(node.value()->system(), name, {reinterpret_cast<const char *>(data), size});
        if (entity.ok()) {
            *out = to_handle(std::move(entity.value()));
        }
        return std::move(entity.status());
    });
}
