// A Module adds a kind of actor to the engine: its properties, and the state that it needs on each node.
// core/node/modules.cpp lists all modules.
//
// Knows: which module has a key. Must never know: the meaning of a property.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/config/config.h"
#include "core/local/actor/extensions.h"
#include "core/local/actor/props.h"

namespace motet {

using Properties = std::map<std::string, std::string>;

struct Module {
    // The keys in its properties.def.
    std::span<const std::string_view> keys = {};

    // Optional without keys. Sets a property, usually in a SpawnStrategy. Returns nothing for a key that the module
    // does not have. Errors: UNKNOWN_KEY, BAD_VALUE. An error changes nothing.
    std::optional<Status> (*set)(Props &props, const std::string &key, const std::string &value) = nullptr;

    // Optional, for properties that a deployment sets as a whole. Sets them, and removes them from properties.
    Status (*deploy)(Props &props, Properties &properties) = nullptr;

    // Optional. Returns the extension for a node that is about to start, and may change its settings.
    Result<Ptr<Extension>> (*extend)(Config &config) = nullptr;

    // Whether extend is also called for a simulated node.
    bool extends_simulated = false;
};

// Is the Module::set of a module whose properties are those of one strategy. Strategy::set() has the same results.
template <typename Strategy, SpawnStage stage>
std::optional<Status> set_in_strategy(Props &props, const std::string &key, const std::string &value) {
    const auto *present = props.strategies.find<Strategy>(stage);
    Strategy changed = present ? *present : Strategy();
    std::optional<Status> set = changed.set(key, value);
    if (set && set->ok()) {
        props.strategies[stage] = std::make_shared<Strategy>(std::move(changed));
    }
    return set;
}

using Modules = std::span<const Module *const>;

// Sets one property. Errors: UNKNOWN_KEY, BAD_VALUE, with the accepted values. An error changes nothing.
Status set_property(Modules modules, Props &props, const std::string &key, const std::string &value);

// Sets the properties of a deployment. Errors: the same, for the first property that is rejected.
Status deploy_properties(Modules modules, Props &props, Properties properties);

}  // namespace motet
