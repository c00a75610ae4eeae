#include "core/sharding/properties.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/base/config/keys.h"
#include "core/durable/properties.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/placement.h"
#include "core/sharding/directory/entity_directory.h"
#include "core/sharding/partition/partition_host.h"

namespace motet {

namespace {

bool has_behavior(const Props &props) {
    return props.make_behavior || props.polled || props.strategies[SpawnStage::composition];
}

bool has_generated_part(const Cell &parent, const ActorName &name) {
    for (const Cell *above = &parent; above->parent(); above = above->parent()) {
        if (above->tree().name().is_generated()) {
            return true;
        }
    }
    return name.is_generated();
}

constexpr Nanos kNotSet = -1;

class DistributionStrategy final : public SpawnStrategy {
  public:
    static DistributionStrategy &of(Props &props) {
        return own_strategy<DistributionStrategy>(props, SpawnStage::distribution);
    }

    bool applies(const System &) const override { return singleton || partitions.count > 0 || hosts; }
    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override;

    bool singleton = false;
    std::string singleton_role;
    std::string singleton_path;
    PartitionSettings partitions;
    bool hosts = false;
    PartitionSettings entities{.count = 256, .entities = true, .passivate_after = kNotSet};

  private:
    PartitionSettings chosen() const {
        return singleton ? PartitionSettings{.role = singleton_role} : hosts ? entities : partitions;
    }
    Status check_host(const Cell &parent, const Props &props, const ActorName &name) const;
    Status check_stored_path(const Cell &parent, const ActorName &name) const;
    Status check(const System &system, const Props &props, const std::string &actor) const;
    bool has_role(const System &system) const;
    std::string describe() const {
        return singleton ? "singleton is on" : hosts ? "it hosts entities" : "partitions is set";
    }
};

PartitionSettings &partitions_of(Props &props) { return DistributionStrategy::of(props).partitions; }

PartitionSettings &entities_of(Props &props) { return DistributionStrategy::of(props).entities; }

template <PartitionSettings &settings_of(Props &)>
Status set_allocation_strategy(Props &props, const PropertyValue &value) {
    settings_of(props).strategy = &AllocationStrategy::all()[static_cast<size_t>(value.number())];
    return {};
}

template <PartitionSettings &settings_of(Props &)>
Status set_preferred_partitions(Props &props, const PropertyValue &value) {
    return settings_of(props).share.set_preferred(value.text()).ok() ? Status() : value.refusal();
}

constexpr Property kPartitionProperties[] = {
#include "core/sharding/properties.def"
};

Result<Ptr<Cell>> DistributionStrategy::spawn(Cell &parent, const Props &props, ActorName name) const {
    const std::string actor = "actor \"" + name.text() + "\": ";
    PartitionHost *const host = parent.system().extensions().find<PartitionHost>();
    if (!host) {
        return Status(Code::INVALID_STATE,
                      actor + describe() +
                          (is_cluster_client(parent.system().config())
                               ? std::string(", but this node is a client of its cluster; ") +
                                     (hosts ? "it sends to entities without hosting them"
                                            : "send to the actor's path on a member")
                               : ", but this node can be in no cluster: cluster.enabled or remote.enabled is off"));
    }
    if (Status wrong = check(parent.system(), props, actor); !wrong.ok()) {
        return wrong;
    }
    if (has_generated_part(parent, name)) {
        return Status(Code::BAD_VALUE, actor + describe() +
                                           ", so it needs a name, and so does each of its parents: the nodes recognize "
                                           "it by its path, and an automatic name can differ between them");
    }
    if (Status wrong = hosts ? check_host(parent, props, name) : Status(); !wrong.ok()) {
        return Status(wrong.code(), actor + wrong.message());
    }
    PartitionSettings settings = chosen();
    if (settings.passivate_after == kNotSet) {  // only a durable entity loses nothing by it
        settings.passivate_after = durable::find_durability(props) ? 15 * 60 * kSecond : 0;
    }
    settings.sends_only = !has_behavior(props);
    settings.can_run = !settings.sends_only && has_role(parent.system());
    if (durable::find_durability(props)) {
        if (Status prepared = durable::prepare_spawn(parent, props, name, settings.can_run, hosts); !prepared.ok()) {
            return prepared;
        }
        if (Status moved = singleton && !settings.sends_only ? check_stored_path(parent, name) : Status();
            !moved.ok()) {
            return Status(moved.code(), actor + moved.message());
        }
    }
    if (settings.can_run) {
        settings.release = durable::declare_host(parent.system(), props, name.text(), true, settings.open_to_clients);
    }
    return hosts ? EntityDirectory::of(parent.system()).host(settings, parent, props, name.text())
                 : host->spawn(settings, parent, props, std::move(name));
}

Status DistributionStrategy::check_host(const Cell &parent, const Props &props, const ActorName &name) const {
    if (singleton || partitions.count > 0) {
        return {Code::BAD_VALUE, "entities cannot also be a singleton or partitions; host the props of one entity"};
    }
    if (&parent != parent.system().user_guardian().get()) {
        return {Code::BAD_VALUE, "senders know entities only by their name, so the system hosts them, and no actor"};
    }
    if (!has_behavior(props) && props.type.empty()) {
        return {Code::INVALID, "entities need a class or an actor; a node that only sends to them does not host them"};
    }
    if (const char *of_class = props.class_type != 0 ? parent.system().types().name(props.class_type) : nullptr;
        of_class && name.text() != of_class) {
        return {Code::BAD_VALUE, "callers find a class by its name, so host it as " + std::string(of_class)};
    }
    return check_entities_name(name.text());
}

// The store knows a singleton by its path, which a new or renamed parent changes far away from its own code.
Status DistributionStrategy::check_stored_path(const Cell &parent, const ActorName &name) const {
    const std::string path = parent.tree().local_path() + "/" + name.text();
    const std::string stored = singleton_path.empty() ? "/user/" + name.text() : singleton_path;
    if (path == stored) {
        return {};
    }
    return {Code::BAD_VALUE, "this durable singleton keeps its state under " + printable(stored) +
                                 ", and would begin anew as " + path +
                                 "; spawn it under the first path. If it is new, " +
                                 "or has always had the second, give that as its option path"};
}

bool DistributionStrategy::has_role(const System &system) const {
    const std::vector<std::string> roles = system.config().list("cluster.roles");
    const std::string role = chosen().role;
    return role.empty() || std::find(roles.begin(), roles.end(), role) != roles.end();
}

Status DistributionStrategy::check(const System &system, const Props &props, const std::string &actor) const {
    if (singleton && partitions.count > 0) {
        return Status(Code::BAD_VALUE, actor + "singleton is on and partitions is " + std::to_string(partitions.count) +
                                           "; leave out one of the two");
    }
    if (const Address *node = node_of(props)) {
        return Status(Code::BAD_VALUE, actor + describe() + " and remote is " + node->text() +
                                           ": the cluster decides where it is; leave out one of the two");
    }
    if (durable::serves_tasks(props)) {
        return Status(Code::BAD_VALUE,
                      actor + describe() +
                          ", but it serves tasks, which each node does by itself; leave out one of the "
                          "two, and serve it only on the nodes that shall run them");
    }
    const PartitionSettings settings = chosen();
    if (settings.count > 0 && system.config().boolean("remote.untrusted-mode") && !uses_keys(system.config())) {
        return Status(Code::INVALID_STATE, actor + describe() +
                                               ", but remote.untrusted-mode is on without keys: all "
                                               "other nodes are clients of this one; give it keys");
    }
    if (const Status wrong = settings.count > 0 ? settings.share.check(settings.count) : Status(); !wrong.ok()) {
        return Status(wrong.code(), actor + wrong.message());
    }
    if (settings.count > 0 && !hosts && durable::find_durability(props)) {
        return Status(Code::BAD_VALUE,
                      actor + "partitions cannot be durable, because a state belongs to a key; host entities instead");
    }
    if (has_role(system) && !has_behavior(props) && !props.type.empty()) {
        return Status(Code::INVALID, actor + "no actor type \"" + props.type +
                                         "\" is registered here; register it, or leave it out to only send messages");
    }
    return {};
}

}  // namespace

constinit const Module kEntityModule{.properties = kPartitionProperties, .extend = EntityDirectory::make};

}  // namespace motet
