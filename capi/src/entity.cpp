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
    return on_node(system, {{"name", name}, {"props", props}}, [&](motet::Node &node) -> motet::Status {
        const motet::Ptr<motet::Cell> user = node.system().user_guardian();
        const motet::Ptr<motet::Props> hosted = props->props->copy();
        motet::Status set = user ? motet::set_property(*hosted, "entities", "on")
                                 : motet::Status(motet::Code::CLOSED, "the system is closed");
        if (!set.ok()) {
            return set;
        }
        return give(node.system().spawn(*user, hosted, name), out);
    });
}

motet_error_t *motet_system_entity(motet_system_t *system, const char *name, const uint8_t *data, size_t size,
                                   motet_ref_t **out) {
    return on_node(
        system, {cleared(out), {"name", name}, {"data", data, size}}, [&](motet::Node &node) -> motet::Status {
            return give(motet::EntityRef::make(node.system(), name, {reinterpret_cast<const char *>(data), size}), out);
        });
}
