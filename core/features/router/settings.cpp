#include "core/features/router/settings.h"

#include <algorithm>
#include <variant>

#include "core/base/config/config.h"
#include "core/base/config/value.h"
#include "core/base/text.h"
#include "core/features/load/load_protocol.h"

namespace motet {

namespace {

using Settings = RouterSettings;

// The name of a router or resizer.
template <typename Which> struct Name {
    std::string_view name;
    Which which;
    bool has_group = true;
};

constexpr Name<Logic> kLogics[] = {
#define MOTET_LOGIC(constant, name, has_group, ...) {name, Logic::constant, has_group},
#include "core/features/router/routing.def"
};

constexpr Name<ResizerKind> kResizers[] = {
    {"off", ResizerKind::off},
#define MOTET_RESIZER(constant, name, ...) {name, ResizerKind::constant},
#include "core/features/router/routing.def"
};

std::string routers() {
    return joined(kLogics, ", ", [](const auto &logic) {
        return std::string(logic.name) + "-pool" + (logic.has_group ? " or -group" : "");
    });
}

bool set_router(Settings &settings, std::string_view text) {
    for (const auto &logic : kLogics) {
        const bool group = logic.has_group && is_spelling_of(std::string(logic.name) + "-group", text);
        if (group || is_spelling_of(std::string(logic.name) + "-pool", text)) {
            settings.logic = logic.which;
            settings.group = group;
            return true;
        }
    }
    return false;
}

bool set_paths(Settings &settings, std::string_view text) {
    settings.paths = parse_list(text);
    return std::find(settings.paths.begin(), settings.paths.end(), "") == settings.paths.end();
}

bool set_roles(Settings &settings, std::string_view text) {
    settings.use_roles = parse_list(text);
    return std::find(settings.use_roles.begin(), settings.use_roles.end(), "") == settings.use_roles.end();
}

bool set_nodes(Settings &settings, std::string_view text) {
    settings.nodes.clear();
    for (const std::string &item : parse_list(text)) {
        Result<Address> node = Address::parse(item);
        if (!node.ok() || !node.value().has_host()) {
            return false;
        }
        settings.nodes.push_back(std::move(node.value()));
    }
    return !settings.nodes.empty();
}

bool set_hash_key(Settings &settings, std::string_view text) {
    settings.hash_key = text;
    return !text.empty();
}

bool set_metrics(Settings &settings, std::string_view text) {
    settings.metrics = parse_list(text);
    return !settings.metrics.empty() && std::all_of(settings.metrics.begin(), settings.metrics.end(), is_load_metric);
}

bool set_resizer(Settings &settings, std::string_view text) {
    for (const auto &resizer : kResizers) {
        if (is_spelling_of(resizer.name, text) || (resizer.which == ResizerKind::off && parse_boolean(text) == false)) {
            settings.resizer.kind = resizer.which;
            return true;
        }
    }
    return false;
}

// The kind of router that has a property.
struct Owner {
    std::string_view name;
    bool (*is)(const Settings &);
};

constexpr Owner kPool{"a pool", [](const Settings &s) { return !s.group; }};
constexpr Owner kGroup{"a group", [](const Settings &s) { return s.group; }};
constexpr Owner kRace{"a scatter-gather or tail-chopping router", [](const Settings &s) {
                          return s.logic == Logic::scatter_gather || s.logic == Logic::tail_chopping;
                      }};
constexpr Owner kTailChopping{"a tail-chopping router",
                              [](const Settings &s) { return s.logic == Logic::tail_chopping; }};
constexpr Owner kHashing{"a consistent-hashing or affinity router", [](const Settings &s) {
                             return s.logic == Logic::consistent_hashing || s.logic == Logic::affinity;
                         }};
constexpr Owner kAdaptive{"an adaptive router", [](const Settings &s) { return s.logic == Logic::adaptive; }};
constexpr Owner kResizing{"a pool with a resizer",
                          [](const Settings &s) { return !s.group && s.resizer.kind != ResizerKind::off; }};
constexpr Owner kCluster{"a router with router.cluster = on", [](const Settings &s) { return s.cluster; }};
constexpr Owner kClusterPool{"a pool with router.cluster = on",
                             [](const Settings &s) { return s.cluster && !s.group; }};
constexpr Owner kAny{"any router", [](const Settings &) { return true; }};

// The destination of a property: a boolean, a number or share with bounds, a duration above 0, or a function.
using Switch = bool &(*)(Settings &);
using WholeNumber = int &(*)(Settings &);
using Part = double &(*)(Settings &);
using Duration = Nanos &(*)(Settings &);
using Setter = bool (*)(Settings &, std::string_view);

struct RouterProperty {
    std::string_view key;
    Owner owner;
    std::variant<Switch, WholeNumber, Part, Duration, Setter> place;
    double least = 0;
    double most = 0;
    std::string_view accepted = {};  // for a function
};

const RouterProperty kProperties[] = {
#define MOTET_ROUTER_PROPERTY(key, type, member, owner, least, most, ...)                                              \
    {key, owner, [](Settings &s) -> type & { return s.member; }, least, most},
#define MOTET_ROUTER_TEXT(key, setter, owner, accepted, ...) {key, owner, setter, 0, 0, accepted},
#include "core/features/router/routing.def"
};

// Stores a value. Returns false if it is not accepted.
bool put(const RouterProperty &property, Settings &settings, std::string_view text) {
    if (const auto *setter = std::get_if<Setter>(&property.place)) {
        return (*setter)(settings, text);
    }
    if (const auto *place = std::get_if<Switch>(&property.place)) {
        const std::optional<bool> on = parse_boolean(text);
        (*place)(settings) = on.value_or(false);
        return on.has_value();
    }
    if (const auto *place = std::get_if<Duration>(&property.place)) {
        const std::optional<Nanos> duration = parse_duration(text);
        (*place)(settings) = duration.value_or(0);
        return duration && *duration > 0;
    }
    if (const auto *place = std::get_if<Part>(&property.place)) {
        const std::optional<double> part = parse_real(text);
        (*place)(settings) = part.value_or(0);
        return part && *part >= property.least && *part <= property.most;
    }
    const std::optional<int64_t> number = parse_integer(text);
    std::get<WholeNumber>(property.place)(settings) = static_cast<int>(number.value_or(0));
    return number && *number >= static_cast<int64_t>(property.least) && *number <= static_cast<int64_t>(property.most);
}

std::string accepted(const RouterProperty &property) {
    if (std::holds_alternative<Setter>(property.place)) {
        return std::string(property.accepted);
    }
    if (std::holds_alternative<Switch>(property.place)) {
        return "on or off";
    }
    if (std::holds_alternative<Duration>(property.place)) {
        return "a duration above 0 such as 10ms or 5s";
    }
    const bool whole = std::holds_alternative<WholeNumber>(property.place);
    return std::string(whole ? "a whole number" : "a number") + " from " +
           std::to_string(static_cast<int64_t>(property.least)) + " to " +
           std::to_string(static_cast<int64_t>(property.most));
}

Status contradiction(const std::string &text) { return {Code::BAD_VALUE, "props: " + text}; }

}  // namespace

std::string RouterSettings::name() const {
    auto known = std::find_if(std::begin(kLogics), std::end(kLogics),
                              [this](const Name<Logic> &candidate) { return candidate.which == logic; });
    return std::string(known->name) + (group ? "-group" : "-pool");
}

Status RouterSettings::set(std::string_view key, std::string_view value) {
    RouterSettings changed = *this;
    changed.given.emplace(key);
    if (key == "router") {
        if (!set_router(changed, value)) {
            return refuse_value(key, value, routers());
        }
    } else {
        auto property = std::find_if(std::begin(kProperties), std::end(kProperties),
                                     [&](const RouterProperty &candidate) { return candidate.key == key; });
        if (property == std::end(kProperties)) {
            const std::string keys = joined(kProperties, ", ", [](const RouterProperty &known) { return known.key; });
            return {Code::UNKNOWN_SETTING,
                    "props have no key \"" + std::string(key) + "\"; of a router there are router, " + keys};
        }
        if (!put(*property, changed, value)) {
            return refuse_value(key, value, accepted(*property));
        }
    }
    *this = std::move(changed);
    return {};
}

Status RouterSettings::check() const {
    if (!given.contains("router")) {
        return contradiction(*given.begin() + " is set, but router is not: it is one of " + routers());
    }
    for (const RouterProperty &property : kProperties) {
        if (given.contains(property.key) && !property.owner.is(*this)) {
            return contradiction(std::string(property.key) + " is set, which is for " +
                                 std::string(property.owner.name) + ", but router is " + name() +
                                 (kResizing.is(*this) || group ? "" : " without a resizer"));
        }
    }
    if (logic == Logic::balancing && (!nodes.empty() || cluster)) {
        return contradiction("router is " + name() +
                             ", whose routees share a mailbox here: not with router.target-nodes or router.cluster");
    }
    if (logic == Logic::adaptive && !cluster) {
        return contradiction("router is " + name() +
                             ", which weighs the members of a cluster: set router.cluster = on");
    }
    if (cluster && (!nodes.empty() || resizer.kind != ResizerKind::off)) {
        return contradiction(
            "router.cluster is on: where the routees are, and how many, is decided by its members, and "
            "not by router.target-nodes or a resizer");
    }
    const auto elsewhere = [](const std::string &path) { return !path.starts_with("/"); };
    if (const auto path = std::find_if(paths.begin(), paths.end(), elsewhere); cluster && path != paths.end()) {
        return contradiction("router.paths names " + *path +
                             ", but router.cluster is on: the same paths are meant on " +
                             "every member, such as /user/worker");
    }
    const bool may_be_joined = logic == Logic::broadcast && !cluster && given.contains("router.paths");
    if (group && paths.empty() && !may_be_joined) {
        return contradiction("router is " + name() + ", but there are no paths: set router.paths");
    }
    if (!kResizing.is(*this)) {
        return {};
    }
    const std::string bounds = "router.resizer.lower-bound = " + std::to_string(resizer.lower_bound) +
                               " to router.resizer.upper-bound = " + std::to_string(resizer.upper_bound);
    if (resizer.lower_bound > resizer.upper_bound) {
        return contradiction(bounds + " leaves no size for the pool: the upper bound is at least the lower one");
    }
    if (given.contains("router.instances") && instances != first_size()) {
        return contradiction("router.instances = " + std::to_string(instances) + " is not within " + bounds);
    }
    return {};
}

int RouterSettings::first_size() const {
    return kResizing.is(*this) ? std::clamp(instances, resizer.lower_bound, resizer.upper_bound) : instances;
}

}  // namespace motet
