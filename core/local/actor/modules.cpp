#include "core/local/actor/modules.h"

namespace motet {

Status set_property(Modules modules, Props &props, const std::string &key, const std::string &value) {
    for (const Module *module : modules) {
        if (std::optional<Status> set = module->set ? module->set(props, key, value) : std::nullopt) {
            return std::move(*set);
        }
    }
    std::string keys;
    for (const Module *module : modules) {
        for (const std::string_view known : module->keys) {
            keys += (keys.empty() ? "" : ", ") + std::string(known);
        }
    }
    return {Code::UNKNOWN_KEY, "props have no key \"" + key + "\"; there are " + keys};
}

Status deploy_properties(Modules modules, Props &props, Properties properties) {
    for (const Module *module : modules) {
        if (Status set = module->deploy ? module->deploy(props, properties) : Status(); !set.ok()) {
            return set;
        }
    }
    for (const auto &[key, value] : properties) {
        if (Status set = set_property(modules, props, key, value); !set.ok()) {
            return set;
        }
    }
    return {};
}

}  // namespace motet
