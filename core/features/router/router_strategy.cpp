#include "core/features/router/router_strategy.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/features/load/load_actor.h"
#include "core/features/router/router_actor.h"
#include "core/local/actor/context.h"
#include "core/local/actor/event_stream.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/spawn/properties.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/placement.h"

namespace motet {

namespace {

PoolReconciler::Factory children_of(Ptr<const Props> props) {
    return [props = std::move(props)](Cell &pool, const Address &node) {
        if (!node.has_host()) {
            return pool.system().spawn(pool, props, {}, false);
        }
        const Ptr<Props> placed = props->copy();
        place_on(*placed, node);
        return pool.system().spawn(pool, Ptr<const Props>(placed), {}, false);
    };
}

Ptr<const Props> actor_props(const RouterSettings &settings, const std::shared_ptr<PoolReconciler> &pool,
                             const std::shared_ptr<ClusterRoutees> &cluster,
                             const std::shared_ptr<SharedMailbox> &mailbox, const Props &routees,
                             const std::string &path, uint64_t seed) {
    Ptr<Props> props = routees.for_maker();
    props->make_behavior = [pool, cluster](Context &context) -> Result<std::unique_ptr<Behavior>> {
        return make_router_actor(context.self(), pool, cluster);
    };
    props->make_routing = [settings, path, mailbox, seed] {
        return std::unique_ptr<Routing>(new Router(settings, make_logic(settings, seed), path, mailbox, seed));
    };
    props->dispatcher = "internal";
    return props;
}

Result<std::vector<Routee>> members_of(System &system, const RouterSettings &settings, const std::string &own_path) {
    const bool any_here = !settings.cluster || settings.allow_local_routees;
    std::vector<Routee> members;
    for (const std::string &path : settings.paths) {
        Result<Routee> member = Routee::find(system, path);
        if (!member.ok()) {
            return std::move(member.status());
        }
        if (any_here && member.value().ref->path() == own_path) {
            return Status(Code::BAD_VALUE, "props: router.paths names " + own_path + ", which is the router itself");
        }
        members.push_back(std::move(member.value()));
    }
    if (settings.cluster) {
        members.clear();  // they are added with the nodes
    }
    return members;
}

Status check_cluster(const System &system, const RouterSettings &settings, const Props &routee) {
    if (!settings.cluster) {
        return {};
    }
    if (!allows_cluster(system.config())) {
        return Status(Code::INVALID_STATE,
                      "props: router.cluster is on, but this node can be in no cluster: cluster.enabled or "
                      "remote.enabled is off");
    }
    if (settings.logic == Logic::adaptive && system.config().duration("cluster.load.interval") == 0) {
        return Status(Code::INVALID_STATE, "props: router is " + settings.name() +
                                               ", but cluster.load.interval is 0: set it on all nodes, such as to 1s");
    }
    if (!settings.group && routee.type.empty()) {
        return Status(Code::BAD_VALUE, "props: router.cluster is on and router is " + settings.name() +
                                           ", whose routees are made on other nodes: the props must name a type that "
                                           "is registered there");
    }
    return {};
}

// Checks that the properties for routees have an effect.
Status check_routee_effects(const System &system, const RouterSettings &settings, const Props &routee) {
    if (settings.group) {
        const std::string keys =
            std::string(kExecutionKeys) + "|supervision.directive|supervision.on.<CODE>|supervision.backoff.min";
        return check_not_set(routee, keys, "on a group, which creates no routees; set it where they are spawned");
    }
    const auto is_own = [&system](const Address &node) { return system.is_own(node); };
    const bool any_here = settings.cluster ? settings.allow_local_routees
                                           : settings.nodes.empty() || std::ranges::any_of(settings.nodes, is_own);
    return any_here ? Status() : check_for_other_node(routee);
}

// Subscribes a router to the events that change its routees, or their weights.
void follow_changes(Cell &router, const RouterSettings &settings) {
    router.system().events().subscribe(kClusterEvents, router);
    if (settings.logic == Logic::adaptive) {
        const Ref load = router.system().resolve(kLoadPath).value();
        for (const std::string &metric : settings.metrics) {
            (void)load->tell(types::watch_loads, encode_watch_loads(metric, router.full_path()), nullptr, {});
        }
    }
}

class RouterStrategy final : public SpawnStrategy {
  public:
    explicit RouterStrategy(RouterSettings settings) : settings_(std::move(settings)) {}

    const RouterSettings &settings() const { return settings_; }
    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override;

  private:
    const RouterSettings settings_;
};

Result<Ptr<Cell>> RouterStrategy::spawn(Cell &parent, const Props &props, ActorName name) const {
    System &system = parent.system();
    if (Status wrong = settings_.check(); !wrong.ok()) {
        return wrong;
    }
    if (Status wrong = check_cluster(system, settings_, props); !wrong.ok()) {
        return wrong;
    }
    if (const Status idle = check_routee_effects(system, settings_, props); !idle.ok()) {
        return Status(idle.code(), "actor \"" + name.text() + "\": " + idle.message());
    }
    const bool made_there = (!settings_.nodes.empty() || settings_.cluster) && !props.type.empty();
    if (!settings_.group && !made_there && !props.polled && !props.make_behavior) {
        return Status(Code::BAD_VALUE, "props: router is " + settings_.name() +
                                           ", whose routees are made of the props, but these have no handler: a group "
                                           "takes actors that were made elsewhere");
    }
    const std::string path = parent.path() + "/" + name.text();
    Result<std::vector<Routee>> members = members_of(system, settings_, path);
    if (!members.ok()) {
        return std::move(members.status());
    }
    Ptr<Props> routee = props.for_made();
    routee->strategies[SpawnStage::composition] = nullptr;
    std::shared_ptr<SharedMailbox> mailbox;
    if (settings_.logic == Logic::balancing) {
        Result<MailboxSettings> of_routees = system.mailboxes().of(props);
        if (!of_routees.ok()) {
            return std::move(of_routees.status());
        }
        mailbox = std::make_shared<SharedMailbox>(std::move(of_routees.value()));
    }
    std::shared_ptr<PoolReconciler> pool;
    std::shared_ptr<ClusterRoutees> cluster;
    if (!settings_.group) {
        pool = std::make_shared<PoolReconciler>(
            settings_, children_of(mailbox ? mailbox->for_routees(*routee) : Ptr<const Props>(routee)));
    } else if (settings_.cluster) {
        cluster = std::make_shared<ClusterRoutees>(settings_);
    }
    Result<Ptr<Cell>> made = system.spawner().create(
        parent, actor_props(settings_, pool, cluster, mailbox, props, path, system.secret_number()), std::move(name));
    if (!made.ok()) {
        return made;
    }
    Cell &self = *made.value();
    auto &router = static_cast<Router &>(*self.routing());
    Status filled = pool ? pool->fill(self) : Status();
    if (cluster) {
        cluster->follow(self, router);
    }
    if (settings_.cluster) {  // a member that cannot have a routee now gets one later
        follow_changes(self, settings_);
        router.ask_for_check(self);
    } else if (settings_.group) {
        router.add(members.value());
    } else if (!filled.ok()) {
        self.deliver_system(new SystemMessage{SystemKind::stop, {}});
        return filled;
    }
    return made;
}

}  // namespace

void set_router(Props &props, RouterSettings settings) {
    props.strategies[SpawnStage::composition] = std::make_shared<RouterStrategy>(std::move(settings));
}

RouterSettings router_of(const Props &props) {
    const auto *strategy = props.strategies.find<RouterStrategy>(SpawnStage::composition);
    return strategy ? strategy->settings() : RouterSettings();
}

}  // namespace motet
