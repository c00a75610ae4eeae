#include "core/sharding/partition/starter.h"

#include <algorithm>

#include "core/base/random.h"
#include "core/durable/durables.h"
#include "core/durable/properties.h"
#include "core/durable/step/indexes.h"
#include "core/sharding/instance/entity_parent.h"

namespace motet {

// An entity that stops itself returns its whole mailbox, which must fit wherever its key moves.
static int64_t most_waiting_in(const PartitionSettings &settings, const System &system) {
    constexpr int64_t kOfAll = 100'000;
    const int64_t share = std::max<int64_t>(kOfAll / std::max(settings.count, 1), 1000);
    return settings.entities ? share + system.mailboxes().capacity() : share;
}

Result<Ptr<Cell>> Starter::start(Cell &parent, const Ptr<LocalPartition> &local, ActorName name) const {
    System &system = parent.system();
    Ptr<const Props> props = actor;
    std::shared_ptr<durable::ClaimGroup> partition;
    if (layout) {
        partition = std::make_shared<durable::ClaimGroup>(layout, static_cast<int32_t>(local->number));
        props = durable::props_for(system, *actor, partition);
    }
    if (settings.entities) {
        props = entity_parent_props(settings, route, local, props, most_waiting, grace_period);
    }
    Result<Ptr<Cell>> made = system.spawner().spawn_from(SpawnStage::composition, parent, props, std::move(name));
    if (made.ok() && partition && settings.entities) {
        durable::Durables::of(system).queue().push({durable::Request::Kind::host, made.value(), nullptr, partition});
    }
    return made;
}

std::shared_ptr<const Starter> make_starter(System &system, const PartitionSettings &settings, Ptr<const Props> actor,
                                            const Ptr<Cluster> &cluster, const Ptr<Allocator> &allocator,
                                            Ptr<EntityRoute> route) {
    std::shared_ptr<durable::Layout> layout;
    const durable::Durability any;  // a sender needs none of these settings, and check_post refuses other targets
    if (const durable::Durability *durability = settings.is_automatic ? &any : durable::find_durability(*actor)) {
        layout = std::make_shared<durable::Layout>(durable::Layout{allocator->path(), *durability,
                                                                   std::max(settings.count, 1), settings.entities,
                                                                   settings.can_run, settings.passivate_after > 0});
        layout->release = settings.release;
        layout->of_class = actor && actor->class_type != 0 ? system.types().name(actor->class_type) : "";
        // prepare_spawn() has checked them.
        layout->tables = durable::indexed_tables_of(system, layout->path, *durability).value();
        layout->settings.publishes_state =
            !layout->tables.empty() && layout->tables.back()->kind == store::Table::Kind::state;
        layout->owner_of = [allocator](int32_t number) {
            const Assignment now = allocator->assignment_of(static_cast<size_t>(number));
            return now.owner && now.reachable ? std::optional(now.owner->address) : std::nullopt;
        };
        layout->cluster = [cluster] {
            const Id128 id = cluster->inspect([](const Membership &machine, Now) { return machine.cluster(); });
            return static_cast<int32_t>(Random::mix(id.high ^ Random::mix(id.low)) >> 33 | 1);
        };
        layout->is_member = [cluster](const std::string &node) {
            return cluster->inspect([&node](const Membership &machine, Now) {
                return std::ranges::any_of(machine.state().members(), [&node](const MemberRef &member) {
                    return !member->gone() && durable::name_in_store(member->node) == node;
                });
            });
        };
        layout->check_post = [allocator, &own = durable::Durables::of(system)] { return allocator->check_post(own); };
        layout->may_claim = [allocator, cluster](int32_t number) {
            const Assignment now = allocator->assignment_of(static_cast<size_t>(number));
            // The last host has no successor, so it must still handle the messages that wait for their states.
            return cluster->fencing_token() != 0 && (!now.owner || now.is_owned_by(cluster->self()));
        };
    }
    return std::make_shared<const Starter>(Starter{settings, std::move(actor), std::move(layout), std::move(route),
                                                   most_waiting_in(settings, system),
                                                   system.config().duration("actor.grace-period")});
}

}  // namespace motet
