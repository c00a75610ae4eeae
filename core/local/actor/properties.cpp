#include "core/local/actor/properties.h"

#include <optional>

namespace motet {

namespace {

Status set_dispatcher(Props &props, const PropertyValue &value) {
    // An actor of a user could block the engine's actors on their dispatcher.
    return value.text() == "internal" ? value.refusal() : value.store(props, props.dispatcher);
}

Status set_directive_for_code(Props &props, const PropertyValue &value) {
    const std::string name(value.name());
    const std::optional<Code> code = code_named(name);
    if (!code || *code == Code::OK) {
        return {Code::UNKNOWN_KEY,
                std::string(value.key()) + ": \"" + name + "\" is not a code, such as FAILED or TIMEOUT"};
    }
    return value.store(props, props.supervision.by_code[*code]);
}

constexpr Property kActorProperties[] = {
#include "core/local/actor/properties.def"
};

}  // namespace

constinit const Module kActorModule{.properties = kActorProperties};

}  // namespace motet
