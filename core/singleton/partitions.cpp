#include "core/singleton/partitions.h"

#include <algorithm>

#include "core/actor/context.h"
#include "core/actor/path.h"
#include "core/actor/system.h"
#include "core/route/protocol.h"
#include "core/route/router.h"
#include "core/singleton/entities.h"
#include "core/singleton/singleton_actor.h"

namespace motet {

namespace {

// The actor of the router. The parts of this node in the partitions are below it.
class PartitionsActor final : public Behavior {
  public:
    explicit PartitionsActor(Ptr<Allocator> allocator) : allocator_(std::move(allocator)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        if (envelope.type() == types::pre_start) {
            allocator_->begin(context.system().log());
        } else if (envelope.type() == types::post_stop) {
            allocator_->end();
        } else if (envelope.type() == types::get_routees) {
            const auto &router = static_cast<const Router &>(*context.self().routing());
            (void)context.reply(types::routees, encode_routees(router.routees()->list));
        } else {
            return Code::UNHANDLED;
        }
        return Code::OK;
    }

  private:
    const Ptr<Allocator> allocator_;
};

}  // namespace

Result<Ptr<Cell>> spawn_partitions(Ptr<Singletons> all, Ptr<Cluster> cluster, const Ptr<Allocator> &allocator,
                                   const PartitionSettings &settings, Cell &parent, const Props &of,
                                   const Ptr<const Props> &actor, ActorName name) {
    System &system = parent.system();
    const std::string path = parent.path() + "/" + name.text();
    Ptr<Props> props = of.for_maker();
    props->dispatcher = "internal";
    props->make_behavior = [allocator](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<PartitionsActor>(allocator));
    };
    props->make_routing = [key = settings.key, path] {
        return std::unique_ptr<Routing>(new Router({}, make_partitioning(key), path, nullptr, 0));
    };
    Result<Ptr<Cell>> router = system.spawner().create(parent, props, std::move(name));
    if (!router.ok()) {
        return router;
    }
    const int64_t most_waiting = std::max<int64_t>(kMostWaiting / settings.count, 1000);
    std::vector<Routee> parts;
    for (size_t number = 0; number < static_cast<size_t>(settings.count); ++number) {
        const auto local = make_counted<LocalPartition>(allocator, number);
        const Ptr<const Props> partition =
            settings.entities ? entities_props(settings, local, actor, most_waiting) : actor;
        Result<Ptr<Cell>> made = system.spawner().create(
            *router.value(), singleton_props(all, cluster, local, *partition, partition, most_waiting),
            ActorName::of(std::to_string(number)));
        if (!made.ok()) {
            router.value()->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
            return made;
        }
        parts.push_back({.ref = made.value(), .actor = made.value(), .own = true});
    }
    static_cast<Router &>(*router.value()->routing()).add(parts);
    return router;
}

}  // namespace motet
