#include <motet/topic.h>

#include "capi/src/objects.h"
#include "core/features/topic/topic_path.h"

using motet::Node;
using motet::Ptr;
using motet::Result;
using motet::Status;
using namespace motet::capi;

namespace {

template <typename PathOf>
motet_error_t *find_by_name(motet_system_t *system, const char *name, motet_ref_t **out, PathOf path_of) {
    return guard({cleared(out), {"name", name}}, [&]() -> Status {
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok()) {
            return std::move(node.status());
        }
        Result<motet::Ref> ref = node.value()->system().resolve(path_of(name));
        if (!ref.ok()) {
            return std::move(ref.status());
        }
        *out = to_handle(std::move(ref.value()));
        return {};
    });
}

}  // namespace

motet_error_t *motet_system_topic(motet_system_t *system, const char *name, int32_t required, motet_ref_t **out) {
    using motet::TopicPath;
    const TopicPath::Option option = required != 0 ? TopicPath::Option::required : TopicPath::Option::none;
    return find_by_name(system, name, out, [&](const char *given) {
        return TopicPath{motet::path_of_topic(given), option}.text();
    });
}

motet_error_t *motet_system_service(motet_system_t *system, const char *name, motet_ref_t **out) {
    return find_by_name(system, name, out, motet::path_of_service);
}
