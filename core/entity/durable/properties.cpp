#include "core/entity/durable/properties.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/base/machine.h"
#include "core/entity/durable/durables.h"
#include "core/store/memory/memory_store.h"

namespace motet::durable {

namespace {

class DurableStrategy final : public SpawnStrategy {
  public:
    bool applies(const System &) const override { return settings.is_on || settings.tasks.limit > 0; }

    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override {
        if (settings.tasks.limit > 0) {
            return serve(parent, props, std::move(name));
        }
        if (Status prepared = prepare_spawn(parent, props, name, true); !prepared.ok()) {
            return prepared;
        }
        System &system = parent.system();
        const auto layout = std::make_shared<Layout>(Layout{parent.tree().local_path() + "/" + name.text(), settings});
        layout->tables = tables_of(layout->path, settings).value();
        Result<Ptr<Cell>> made = system.spawner().create(
            parent, props_for(system, props, std::make_shared<ClaimGroup>(layout, 0)), std::move(name));
        if (made.ok()) {
            Durables::of(system).queue().add_layout(layout);
        }
        return made;
    }

    Durability settings;

  private:
    Result<Ptr<Cell>> serve(Cell &parent, const Props &props, ActorName name) const {
        if (settings.is_on || name.is_generated()) {
            return Status(Code::BAD_VALUE, "actor \"" + name.text() + "\": an actor that serves tasks " +
                                               (settings.is_on ? "is not durable; leave out one of durable and tasks"
                                                               : "needs a name, which is their kind"));
        }
        return Durables::of(parent.system()).serve_tasks(parent, props, std::move(name), settings.tasks);
    }
};

Durability &durability_of(Props &props) { return own_strategy<DurableStrategy>(props, SpawnStage::storage).settings; }

TaskSettings &task_settings_of(Props &props) { return durability_of(props).tasks; }

constexpr Property kDurableProperties[] = {
#include "core/entity/durable/properties.def"
#include "core/entity/step/step_rows.h"
};

// The path names the state, so it must be the same after each restart and on each node.
bool has_fixed_path(const Cell &parent, const ActorName &name) {
    for (const Cell *above = &parent; above->parent(); above = above->parent()) {
        if (above->tree().name().is_generated() || above->routing()) {
            return false;
        }
    }
    return !name.is_generated() && (parent.tree().local_path() + "/").starts_with("/user/");
}

const char *find_conflict(const Cell &parent, const Props &props, const ActorName &name) {
    for (const SpawnStage stage : kSpawnStages) {
        if (stage > SpawnStage::storage && props.strategies.applies(stage, parent.system())) {
            return "a router, a map, a worker process or an actor on another node cannot be durable; let a durable "
                   "actor ask it, or let it serve tasks";
        }
    }
    if (props.batch_size > 1) {
        return "a durable actor handles one message in each step; leave out batch-size";
    }
    return has_fixed_path(parent, name) ? nullptr
                                        : "the path of a durable actor names its state; it and its parents need "
                                          "names, below /user and outside of routers and partitions";
}

Result<Ptr<Extension>> make_durables(Config &config) {
    const std::string url = config.text("store.url");
    const char *setting = url == config.text("cluster.url") ? "cluster.url" : "store.url";  // the first is the default
    const int64_t configured = config.size("store.cache-size");
    const int64_t cache_size =
        configured > 0 ? configured : std::min<int64_t>(int64_t{1} << 30, static_cast<int64_t>(memory_limit() / 4));
    if (url == kMemoryUrl) {
        return Ptr<Extension>(make_counted<Durables>(
            store::connect(std::make_shared<store::MemoryDatabase>(random_number())), cache_size));
    }
    auto made = store::make_store(url, config.duration("store.timeout"), setting);
    if (!made.ok()) {
        return std::move(made.status());
    }
    return Ptr<Extension>(make_counted<Durables>(std::move(made.value()), cache_size));
}

}  // namespace

const Durability *find_durability(const Props &props) {
    const auto *strategy = props.strategies.find<DurableStrategy>(SpawnStage::storage);
    return strategy && strategy->settings.is_on ? &strategy->settings : nullptr;
}

bool serves_tasks(const Props &props) {
    const auto *strategy = props.strategies.find<DurableStrategy>(SpawnStage::storage);
    return strategy && strategy->settings.tasks.limit > 0;
}

Status prepare_spawn(const Cell &parent, const Props &props, const ActorName &name, bool can_run) {
    System &system = parent.system();
    const std::string actor = "actor \"" + name.text() + "\": ";
    if (const char *conflict = find_conflict(parent, props, name)) {
        return {Code::BAD_VALUE, actor + conflict};
    }
    const Durability &settings = *find_durability(props);
    if (const auto tables = tables_of(parent.tree().local_path() + "/" + name.text(), settings); !tables.ok()) {
        return {Code::BAD_VALUE, actor + tables.status().message()};
    }
    return can_run ? Durables::of(system).open() : Status();
}

Ptr<Props> props_for(System &system, const Props &props, const std::shared_ptr<ClaimGroup> &partition) {
    Ptr<Props> made = props.copy();
    made->make_gates = Durables::of(system).gates_of(partition);
    return made;
}

constinit const Module kDurableModule{
    .properties = kDurableProperties, .extend = make_durables, .extends_simulated = true};

}  // namespace motet::durable
