#include "core/node/manage/migrate_command.h"

#include <chrono>
#include <thread>

#include "core/base/text.h"
#include "core/durable/step/indexes.h"
#include "core/durable/writer/upkeep/index_upkeep.h"
#include "core/durable/writer/upkeep/table_upkeep.h"
#include "core/features/contract/catalog.h"
#include "core/local/actor/path.h"
#include "core/store/definitions.h"
#include "core/store/members.h"
#include "core/store/rules.h"

namespace motet {

namespace {

struct MigratedClass {
    durable::Layout layout;
    std::string fields;  // see durable::published_fields()
};

Result<std::vector<MigratedClass>> classes_to_migrate(const std::string &types) {
    Result<contract::Catalog> catalog = types.empty() ? contract::Catalog() : contract::Catalog::parse(types);
    if (!catalog.ok()) {
        return std::move(catalog.status());
    }
    const auto find = [&catalog](std::string_view type) { return catalog.value().find(type); };
    std::vector<MigratedClass> classes;
    for (const auto &schema : catalog.value().schemas()) {
        if (!schema->hosting || !schema->hosting->is_stored) {
            continue;
        }
        const contract::Hosting &host = *schema->hosting;
        const std::string name = host.spawned_as.empty() ? std::string(schema->class_name()) : host.spawned_as;
        durable::Layout layout{"/user/" + name, {}};
        layout.settings.retired_fields = host.retired;
        layout.settings.row_lists = host.lists;
        layout.settings.row_maps = host.maps;
        layout.settings.publishes_state = host.publishes_state;
        layout.settings.indexes = host.indexes;
        Status named = check_actor_name(name);
        auto tables = named.ok() ? durable::indexed_tables_of(find, layout.path, layout.settings) : std::move(named);
        if (!tables.ok()) {
            return Status(Code::BAD_VALUE, printable(name) + ": " + tables.status().message());
        }
        layout.tables = std::move(tables.value());
        classes.push_back({std::move(layout), durable::published_fields(find(name))});
    }
    return classes;
}

// A build does nothing while a node has its turn, and a node can cancel one that it waits for.
Status complete_index(store::StoreQueries &store, durable::IndexBuild build, Nanos timeout) {
    const SystemClock clock;
    for (const Nanos deadline = clock.mono() + timeout;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
        Result<store::TableIndexes> found = store.list_indexes(*build.table);
        if (!found.ok() || found.value().has(build.index)) {
            return std::move(found.status());
        }
        if (clock.mono() >= deadline) {
            return {Code::TIMEOUT, "another session builds an index of that table; run the command again later"};
        }
        build.now = clock.now().wall / kMillisecond;
        if (Status built = durable::check_and_build(store, build); !built.ok() && built.code() != Code::CANCELED) {
            return built;
        }
    }
}

Status migrate_class(store::StoreQueries &store, const MigratedClass &each, Nanos timeout, std::string &report) {
    const Result<std::vector<std::string>> dropped = durable::create_tables_of(store, each.layout);
    if (!dropped.ok()) {
        return {dropped.status().code(), each.layout.path + ": " + dropped.status().message()};
    }
    for (const store::TableRef &table : each.layout.tables) {
        const bool was_dropped = std::ranges::count(dropped.value(), table->name) > 0;
        report += "table\t" + table->name + (was_dropped ? "\tit had been dropped, and begins empty\n" : "\n");
        for (const store::Index &index : table->indexes) {
            if (const Status built = complete_index(store, {table, index, each.fields}, timeout); !built.ok()) {
                return {built.code(), "the index \"" + printable(index.declaration) + "\" of " + table->name +
                                          " cannot be built: " + built.message()};
            }
            report += "index\t" + table->name + "\t" + printable(index.declaration) + "\n";
        }
    }
    return {};
}

}  // namespace

Result<std::string> MigrateCommand::script(const std::string &url) const {
    Result<std::vector<MigratedClass>> classes = classes_to_migrate(types);
    if (!classes.ok()) {
        return std::move(classes.status());
    }
    std::vector<store::DeclaredTable> tables;
    for (const auto &[layout, fields] : classes.value()) {
        for (const store::TableRef &table : layout.tables) {
            tables.push_back({table, fields});
        }
    }
    return store::script_of_release(members_url.empty() ? url : members_url, url, tables);
}

Result<std::string> MigrateCommand::apply(const std::string &url, Nanos timeout) const {
    Result<std::vector<MigratedClass>> classes = classes_to_migrate(types);
    auto made = classes.ok() ? store::make_store(url, timeout) : std::move(classes.status());
    auto members = made.ok() ? store::make_member_table(members_url.empty() ? url : members_url, "", timeout)
                             : std::move(made.status());
    if (!members.ok()) {
        return std::move(members.status());
    }
    if (const auto keys = members.value()->read_keys({}); !keys.ok()) {  // as for a node, that creates the table
        return Status(keys.status().code(), members.value()->name() + ": " + keys.status().message());
    }
    store::Store &store = *made.value();
    std::string report = "members\t" + members.value()->name() + "\nstore\t" + store.name() + "\n";
    Status status = std::move(store.open(store::kAnySystem).status());
    if (status.ok()) {
        status = store.admin().record({"", "migrate", SystemClock().now().wall / kMillisecond});
    }
    for (auto each = classes.value().begin(); status.ok() && each != classes.value().end(); ++each) {
        status = migrate_class(store.queries(), *each, timeout, report);
    }
    if (!status.ok()) {
        return Status(status.code(), "the store " + store.name() + ": " + status.message());
    }
    return report;
}

}  // namespace motet
