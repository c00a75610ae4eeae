#include "core/features/router/properties.h"

#include "core/features/router/router_strategy.h"

namespace motet {

namespace {

constexpr std::string_view kRouterKeys[] = {
#define MOTET_PROPERTY(group, key, ...) key,
#include "core/features/router/properties.def"
#undef MOTET_PROPERTY
};

bool is_of_router(std::string_view key) { return key == "router" || key.starts_with("router."); }

std::optional<Status> set_router_property(Props &props, const std::string &key, const std::string &value) {
    if (!is_of_router(key)) {
        return std::nullopt;
    }
    RouterSettings settings = router_of(props);
    Status set = settings.set(key, value);
    if (set.ok()) {
        set_router(props, std::move(settings));
    }
    return set;
}

Status deploy_router(Props &props, Properties &properties) {
    const auto router = properties.find("router");
    if (router == properties.end()) {
        return {};
    }
    if (router->second == "from-code") {
        properties.erase(router);
        return {};
    }
    RouterSettings settings;
    for (const auto &[key, value] : properties) {
        if (Status set = is_of_router(key) ? settings.set(key, value) : Status(); !set.ok()) {
            return set;
        }
    }
    std::erase_if(properties, [](const auto &property) { return is_of_router(property.first); });
    set_router(props, settings);
    return settings.check();
}

}  // namespace

constinit const Module kRouterModule{.keys = kRouterKeys, .set = set_router_property, .deploy = deploy_router};

}  // namespace motet
