#include "core/features/partition/properties.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/base/config/keys.h"
#include "core/base/config/value.h"
#include "core/features/partition/singletons.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/path.h"
#include "core/local/actor/property_values.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/placement.h"

namespace motet {

namespace {

constexpr int kMaxPartitions = 10'000;

constexpr std::string_view kSingletonKeys[] = {
#define MOTET_PROPERTY(group, key, ...) key,
#include "core/features/partition/properties.def"
#undef MOTET_PROPERTY
};

Status set_allocation_strategy(PartitionSettings &settings, const std::string &key, const std::string &value) {
    std::string names;
    for (const AllocationStrategy &strategy : AllocationStrategy::all()) {
        if (strategy.name == value) {
            settings.strategy = &strategy;
            return {};
        }
        names += (names.empty() ? "" : " or ") + std::string(strategy.name);
    }
    return property::refuse(key, value, names);
}

Status set_partition_family(PartitionSettings &settings, const std::string &key, const std::string &value) {
    std::vector<std::string> family = parse_list(value);
    for (const std::string &text : family) {
        const Result<ActorPath> path = ActorPath::parse(text);
        if (!path.ok() || !path.value().exact() || path.value().incarnation != 0 || path.value().local_text() != text) {
            return property::refuse(key, value, "a list of local paths, such as \"/user/accounts, /user/orders\"");
        }
    }
    settings.family = std::move(family);
    return {};
}

bool has_behavior(const Props &props) {
    return props.make_behavior || props.polled || props.strategies[SpawnStage::composition];
}

class SingletonStrategy final : public SpawnStrategy {
  public:
    std::optional<Status> set(const std::string &key, const std::string &value);

    bool applies(const System &) const override { return singleton_ || partitions_.count > 0; }
    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override;

  private:
    Status check(const System &system, const Props &props, const std::string &actor) const;
    std::string describe() const { return singleton_ ? "singleton is on" : "partitions is set"; }

    bool singleton_ = false;
    std::string singleton_role_;
    PartitionSettings partitions_;
};

std::optional<Status> SingletonStrategy::set(const std::string &key, const std::string &value) {
    if (key == "singleton") {
        return property::set_switch(singleton_, key, value);
    } else if (key == "singleton.role") {
        singleton_role_ = value;
    } else if (key == "partitions") {
        return property::set_number(partitions_.count, 1, kMaxPartitions, key, value);
    } else if (key == "partitions.key") {
        if (value.empty()) {
            return property::refuse(key, value, "the name of a field");
        }
        partitions_.key = value;
    } else if (key == "partitions.role") {
        partitions_.role = value;
    } else if (key == "partitions.entities") {
        return property::set_switch(partitions_.entities, key, value);
    } else if (key == "partitions.passivate-after") {
        return property::set_duration(partitions_.passivate_after, "never", key, value);
    } else if (key == "partitions.weight") {
        return property::set_number(partitions_.share.weight, 0, Share::kMaxWeight, key, value);
    } else if (key == "partitions.preferred") {
        return partitions_.share.set_preferred(value);
    } else if (key == "partitions.strategy") {
        return set_allocation_strategy(partitions_, key, value);
    } else if (key == "partitions.family") {
        return set_partition_family(partitions_, key, value);
    } else {
        return std::nullopt;
    }
    return Status();
}

Result<Ptr<Cell>> SingletonStrategy::spawn(Cell &parent, const Props &props, ActorName name) const {
    const std::string actor = "actor \"" + name.text() + "\": ";
    Singletons *const singletons = parent.system().extensions().find<Singletons>();
    if (!singletons) {
        return Status(Code::INVALID_STATE,
                      actor + describe() +
                          (is_cluster_client(parent.system().config())
                               ? ", but this node is a client of its cluster; send to the actor's path on a member"
                               : ", but this node can be in no cluster: cluster.enabled or remote.enabled is off"));
    }
    if (Status wrong = check(parent.system(), props, actor); !wrong.ok()) {
        return wrong;
    }
    PartitionSettings settings = singleton_ ? PartitionSettings{.role = singleton_role_} : partitions_;
    settings.sends_only = !has_behavior(props);
    return singletons->spawn(settings, parent, props, std::move(name));
}

Status SingletonStrategy::check(const System &system, const Props &props, const std::string &actor) const {
    if (singleton_ && partitions_.count > 0) {
        return Status(Code::BAD_VALUE, actor + "singleton is on and partitions is " +
                                           std::to_string(partitions_.count) + "; leave out one of the two");
    }
    if (const Address *node = node_of(props)) {
        return Status(Code::BAD_VALUE, actor + describe() + " and remote is " + node->text() +
                                           ": the cluster decides where it is; leave out one of the two");
    }
    if (props.strategies.applies(SpawnStage::execution, system)) {
        return Status(Code::BAD_VALUE, actor + describe() +
                                           ", but the actor runs outside of this node, where fencing cannot stop it; "
                                           "spawn it as a child of the singleton or partition");
    }
    if (partitions_.count > 0 && system.config().boolean("remote.untrusted-mode") && !uses_keys(system.config())) {
        return Status(Code::INVALID_STATE, actor +
                                               "partitions is set, but remote.untrusted-mode is on without keys: all "
                                               "other nodes are clients of this one; give it keys");
    }
    if (partitions_.entities && partitions_.key.empty()) {
        return Status(Code::BAD_VALUE, actor + "partitions.entities is on, but partitions.key does not say which "
                                               "field of a message is the key");
    }
    if (const Status wrong = partitions_.count > 0 ? partitions_.share.check(partitions_.count) : Status();
        !wrong.ok()) {
        return Status(wrong.code(), actor + wrong.message());
    }
    const std::vector<std::string> roles = system.config().list("cluster.roles");
    const std::string &role = singleton_ ? singleton_role_ : partitions_.role;
    const bool may_run_here = role.empty() || std::find(roles.begin(), roles.end(), role) != roles.end();
    if (may_run_here && !has_behavior(props) && !props.type.empty()) {
        return Status(Code::INVALID, actor + "no actor type \"" + props.type +
                                         "\" is registered here; register it, or leave it out to only send messages");
    }
    return {};
}

}  // namespace

std::string PartitionSettings::describe_placement() const {
    std::string text = role.empty() ? "" : " on members with the role \"" + role + "\"";
    if (strategy != &AllocationStrategy::all()[0]) {
        text += " with the strategy " + std::string(strategy->name);
    }
    for (const std::string &path : family) {
        text += (&path == &family[0] ? " in the family " : ", ") + path;
    }
    return text;
}

constinit const Module kSingletonModule{.keys = kSingletonKeys,
                                        .set = set_in_strategy<SingletonStrategy, SpawnStage::distribution>};

}  // namespace motet
