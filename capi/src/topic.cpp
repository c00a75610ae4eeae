#include <motet/topic.h>

#include "capi/src/objects.h"
#include "core/features/topic/topic_path.h"

using namespace motet::capi;

motet_error_t *motet_system_topic(motet_system_t *system, const char *name, int32_t required, motet_ref_t **out) {
    using motet::TopicPath;
    const TopicPath::Option option = required != 0 ? TopicPath::Option::required : TopicPath::Option::none;
    return on_node(system, {cleared(out), {"name", name}}, [&](Node &node) {
        return give(node.system().resolve(TopicPath{motet::path_of_topic(name), option}.text()), out);
    });
}

motet_error_t *motet_system_service(motet_system_t *system, const char *name, motet_ref_t **out) {
    return on_node(system, {cleared(out), {"name", name}},
                   [&](Node &node) { return give(node.system().resolve(motet::path_of_service(name)), out); });
}
