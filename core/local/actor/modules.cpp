#include "core/local/actor/modules.h"

#include <algorithm>

namespace motet {

static Result<const Property *> find_property(Modules modules, const std::string &key) {
    for (const Module *module : modules) {
        for (const Property &property : module->properties) {
            if (property.has_key(key)) {
                return &property;
            }
        }
    }
    std::string keys;
    for (const Module *module : modules) {
        for (const Property &property : module->properties) {
            keys += (keys.empty() ? "" : ", ") + std::string(property.setting.key);
        }
    }
    return Status(Code::UNKNOWN_KEY, "props have no key \"" + key + "\"; there are " + keys);
}

Status set_property(Modules modules, Props &props, const std::string &key, const std::string &value) {
    Result<const Property *> found = find_property(modules, key);
    if (!found.ok()) {
        return std::move(found.status());
    }
    const Property *const property = found.value();
    const PropertyValue given(*property, key, value);
    if (!given.is_accepted()) {
        return given.refusal();
    }
    const SpawnStrategies before = props.strategies;
    if (Status set = property->set(props, given); !set.ok()) {
        props.strategies = before;
        return set;
    }
    std::erase_if(props.changed, [property](const ChangedProperty &one) { return one.property == property; });
    if (!given.is_default()) {
        props.changed.push_back({property});
    }
    return {};
}

Status deploy_properties(Modules modules, Props &props, Properties properties, bool for_many) {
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
    for (const auto &entry : properties) {
        const Property &deployed = *find_property(modules, entry.first).value();
        for (ChangedProperty &one : props.changed) {
            if ((for_many && one.property == &deployed) || one.property->is_enabled_by(deployed)) {
                one.must_have_effect = false;
            }
        }
    }
    return {};
}

Status check_effects(const Props &props) {
    for (const ChangedProperty &one : props.changed) {
        const auto enables = [&one](const ChangedProperty &other) {
            return one.property->is_enabled_by(*other.property);
        };
        if (one.must_have_effect && !one.property->needs.empty() &&
            std::none_of(props.changed.begin(), props.changed.end(), enables)) {
            return one.property->without_effect();
        }
    }
    return {};
}

}  // namespace motet
