#include "core/durable/properties.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/base/machine.h"
#include "core/base/text.h"
#include "core/durable/durables.h"
#include "core/durable/step/indexes.h"
#include "core/features/contract/contracts.h"
#include "core/store/memory/memory_store.h"

namespace motet::durable {

namespace {

std::string class_of(System &system, const Props &props) {
    return props.class_type != 0 ? system.types().name(props.class_type) : "";
}

// The simulations run actors of the engine itself, without a class. Props without a behavior only send.
bool needs_class(const Props &props) { return props.run_elsewhere() || (props.is_from_program && props.make_behavior); }

bool is_more_than_a_cell(const System &system, const Props &props) {
    return std::ranges::any_of(kSpawnStages, [&](SpawnStage stage) {
        return stage > SpawnStage::storage && props.strategies.applies(stage, system);
    });
}

// The checks of calls, states and rows follow from the name of the class and its schemas. Without these they would
// pass everything, so this and the next function refuse such props. They return an empty text if nothing is missing.
std::string find_fault_of_durable(System &system, const Props &props, const Durability &settings) {
    const std::string name = class_of(system, props);
    if (name.empty()) {
        return "only a class can be durable; declare a class with fields and methods, or leave out durable";
    }
    std::vector<std::string> types{name};
    for (const std::vector<std::string> *collections : {&settings.row_lists, &settings.row_maps}) {
        for (const std::string &collection : *collections) {
            types.push_back(name + '.' + folded(collection) + ".row");
        }
    }
    for (const std::string &type : types) {
        if (const contract::Schema *schema = Contracts::of(system).reader_of(type); !schema || schema->name != type) {
            return "the schema " + type + " of its class is not declared; declare the class to this system first";
        }
    }
    return {};
}

std::string find_fault_of_tasks(System &system, const Props &props, const ActorName &kind) {
    const std::string name = class_of(system, props);
    if (name != kind.text()) {
        return name.empty() ? "only a class can run tasks; declare a class of tasks, and serve that"
                            : "tasks find their class by its name, so serve it as " + name;
    }
    const contract::Catalog catalog = Contracts::of(system).catalog();
    const auto is_own_method = [&](const auto &schema) { return schema->is_method && schema->class_name() == name; };
    return std::ranges::any_of(catalog.schemas(), is_own_method)
               ? ""
               : "no method of its class is declared; declare the class to this system first";
}

// The console lists the methods of a class before they have run.
void count_runs_of(System &system, const std::string &of_class, bool is_of_tasks) {
    const auto add = [&](const std::string &type, std::string_view name) {
        if (const Result<TypeId> id = system.types().intern(type); id.ok()) {
            system.monitor().runs().add(id.value(), of_class, name, is_of_tasks);
        }
    };
    add(of_class, Runs::kOther);
    const contract::Catalog catalog = Contracts::of(system).catalog();
    for (const std::shared_ptr<const contract::Schema> &schema : catalog.schemas()) {
        if (schema->is_method && schema->class_name() == of_class) {
            add(schema->name, schema->spelling);
        }
    }
}

// An error leaves the options of an earlier spawn in force, or means that the class could not be declared either.
void declare_options(System &system, const std::string &of_class, const std::string &spawned_as,
                     const Durability &settings, bool replaces, const std::vector<std::string> &open = {}) {
    const bool has_tables = settings.publishes_state || !settings.row_lists.empty() || !settings.row_maps.empty();
    const contract::Hosting options{settings.is_on || settings.tasks.limit > 0,
                                    settings.version,
                                    settings.retired_fields,
                                    settings.row_lists,
                                    settings.row_maps,
                                    settings.followed,
                                    open,
                                    settings.open_to_sql,
                                    settings.publishes_state,
                                    settings.indexes,
                                    has_tables && spawned_as != of_class ? spawned_as : ""};
    (void)Contracts::of(system).declare(options.schema(of_class, replaces));
    Contracts::of(system).set_tasks(of_class, settings.tasks.limit > 0);
    count_runs_of(system, of_class, settings.tasks.limit > 0);
}

class DurableStrategy final : public SpawnStrategy {
  public:
    bool applies(const System &) const override { return settings.is_on || settings.tasks.limit > 0; }

    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override {
        if (settings.tasks.limit > 0) {
            return serve(parent, props, std::move(name));
        }
        if (Status prepared = prepare_spawn(parent, props, name, true, false); !prepared.ok()) {
            return prepared;
        }
        System &system = parent.system();
        (void)declare_host(system, props, name.text(), false);
        const auto layout = std::make_shared<Layout>(Layout{parent.tree().local_path() + "/" + name.text(), settings});
        layout->tables = tables_of(layout->path, settings).value();
        layout->of_class = class_of(system, props);
        Result<Ptr<Cell>> made = system.spawner().create(
            parent, props_for(system, props, std::make_shared<ClaimGroup>(layout, 0)), std::move(name));
        if (made.ok()) {
            Durables::of(system).add_layout(layout);
        }
        return made;
    }

    Durability settings;

  private:
    Result<Ptr<Cell>> serve(Cell &parent, const Props &props, ActorName name) const {
        const std::string fault = is_more_than_a_cell(parent.system(), props)
                                      ? "a router, a map or an actor on another node cannot run tasks; serve the class "
                                        "itself, whose limit says how many run at once"
                                  : settings.is_on ? "a durable class cannot run tasks; declare it as a class of tasks"
                                  : needs_class(props) ? find_fault_of_tasks(parent.system(), props, name)
                                                       : "";
        if (!fault.empty()) {
            return Status(Code::BAD_VALUE, "actor \"" + name.text() + "\": " + fault);
        }
        declare_options(parent.system(), name.text(), name.text(), settings, true);
        return Durables::of(parent.system()).serve_tasks(parent, props, std::move(name), settings.tasks);
    }
};

Durability &durability_of(Props &props) { return own_strategy<DurableStrategy>(props, SpawnStage::storage).settings; }

TaskSettings &task_settings_of(Props &props) { return durability_of(props).tasks; }

constexpr Property kDurableProperties[] = {
#include "core/durable/properties.def"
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
    if (is_more_than_a_cell(parent.system(), props)) {
        return "a router, a map or an actor on another node cannot be durable; host the class, or switch its option "
               "durable off";
    }
    return has_fixed_path(parent, name)
               ? nullptr
               : "the path of a durable class names its state, so it and its parents need names, below /user and "
                 "outside of routers and partitions; give it a name, or switch its option durable off";
}

Result<Ptr<Extension>> make_durables(const Config &config) {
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

int64_t declare_host(System &system, const Props &props, const std::string &spawned_as, bool replaces,
                     const std::vector<std::string> &open) {
    const Durability *settings = find_durability(props);
    const std::string name = class_of(system, props);
    if (!name.empty()) {
        declare_options(system, name, spawned_as, settings ? *settings : Durability(), replaces, open);
    }
    return settings ? contract::hash_of_release(Contracts::of(system).catalog(), name, settings->version) : 0;
}

Status prepare_spawn(const Cell &parent, const Props &props, const ActorName &name, bool can_run, bool has_entities) {
    System &system = parent.system();
    const std::string actor = "actor \"" + name.text() + "\": ";
    if (const char *conflict = find_conflict(parent, props, name)) {
        return {Code::BAD_VALUE, actor + conflict};
    }
    const Durability &settings = *find_durability(props);
    if (const std::string fault = needs_class(props) ? find_fault_of_durable(system, props, settings) : "";
        !fault.empty()) {
        return {Code::BAD_VALUE, actor + fault};
    }
    if (!settings.indexes.empty() && !has_entities) {
        return {Code::BAD_VALUE, actor + "only entities can declare indexes; host its class, or create them with SQL"};
    }
    for (const std::string &method : settings.open_to_sql) {
        const Status fits = has_entities ? Contracts::of(system).methods().check_open_to_sql(name.text(), method)
                                         : Status(Code::BAD_VALUE, "only entities can be open to SQL; host its class");
        if (!fits.ok()) {
            return {Code::BAD_VALUE, actor + fits.message()};
        }
    }
    if (const auto tables = indexed_tables_of(system, parent.tree().local_path() + "/" + name.text(), settings);
        !tables.ok()) {
        return {Code::BAD_VALUE, actor + tables.status().message()};
    }
    return can_run ? Durables::of(system).open() : Status();
}

Ptr<Props> props_for(System &system, const Props &props, const std::shared_ptr<ClaimGroup> &partition) {
    Ptr<Props> made = props.copy();
    made->make_gates = Durables::of(system).gates_of(partition);
    return made;
}

constinit const Module kDurableModule{.properties = kDurableProperties, .extend = make_durables};

}  // namespace motet::durable
