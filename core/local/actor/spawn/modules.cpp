#include "core/local/actor/spawn/modules.h"

#include <algorithm>

#include "core/base/config/value.h"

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
    return Status(Code::UNKNOWN_SETTING, "props have no key \"" + key + "\"; there are " + keys);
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
    const SpawnStrategies strategies = props.strategies;
    const Directive directive = props.supervision.directive;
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
    const auto is_replaced = [&](SpawnStage stage) { return props.strategies[stage] != strategies[stage]; };
    if (props.supervision.directive != directive || std::ranges::any_of(kSpawnStages, is_replaced)) {
        for (ChangedProperty &one : props.changed) {
            const auto sets_it = [&one](const auto &entry) { return one.property->has_key(entry.first); };
            if (one.property->needs.empty() && std::ranges::none_of(properties, sets_it)) {
                one.must_have_effect = false;
            }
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

Status check_not_set(const Props &props, std::string_view keys, std::string_view reason) {
    for (const ChangedProperty &one : props.changed) {
        if (one.must_have_effect && find_choice(keys, one.property->setting.key)) {
            const std::string key(one.property->setting.key);
            return {Code::BAD_VALUE, key + " has no effect " + std::string(reason)};
        }
    }
    return {};
}

}  // namespace motet
