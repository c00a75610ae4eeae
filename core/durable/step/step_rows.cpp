#include "core/durable/step/step_rows.h"

#include <msgpack.hpp>

#include <algorithm>

#include "core/base/json.h"
#include "core/base/text.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/sql_json.h"
#include "core/local/message/body.h"
#include "core/local/message/codec.h"
#include "core/local/message/fields.h"
#include "core/store/row_rules.h"

namespace motet::durable {

namespace {

Status check_tables(const std::vector<store::TableRef> &tables, const Durability &settings) {
    std::set<std::string_view> names{kFollowedState, kFollowedProgress};
    std::vector<std::string> can_be_followed{std::string(kFollowedState), std::string(kFollowedProgress)};
    for (const store::TableRef &table : tables) {
        if (table->name.size() > store::kMaxTableName) {
            return {Code::BAD_VALUE, "its table " + table->name + " has a name of more than 63 bytes; shorten it"};
        }
        if (!names.insert(table->collection).second) {
            return {Code::BAD_VALUE, "the collection " + excerpt(table->collection) +
                                         " needs a name of its own, which is neither state nor progress"};
        }
        if (table->kind == store::Table::Kind::list) {
            can_be_followed.push_back(table->collection);
        }
    }
    for (const std::string &name : settings.followed) {
        if (std::ranges::count(can_be_followed, folded(name)) == 0) {
            return {Code::BAD_VALUE,
                    "the option followed has " + excerpt(name) + ", but it can have only " + joined(can_be_followed)};
        }
    }
    return {};
}

// Returns the rows that the step has written after it has cleared them. table: none stands for all.
std::vector<std::pair<std::string, store::RowId>> spared_by(const StepRows &rows, const Layout &layout,
                                                            std::optional<size_t> table, int64_t through) {
    std::vector<std::pair<std::string, store::RowId>> spared;
    for (const auto &[place, row] : rows.changes) {
        const auto &[index, id] = place;
        const int64_t *number = std::get_if<int64_t>(&id);
        if (row && table.value_or(index) == index && (!number || (*number > 0 && *number <= through))) {
            spared.emplace_back(layout.tables[index]->name, id);
        }
    }
    return spared;
}

// A save keeps the fields that only another release knows. The table needs them too, because that release may have a
// unique index on one.
void add_unknown_fields(std::string &json, const contract::Record &known, Bytes state) {
    size_t place = 0;
    for (const MapEntry &entry : entries_of_map(state).value_or(std::vector<MapEntry>())) {
        if (const size_t at = place++; at < known.fields.size() && known.fields[at].name == entry.name) {
            continue;
        }
        const std::string key = folded(entry.name);
        const auto reads_it = [&](const contract::Field &field) {
            return field.key == key || std::ranges::binary_search(field.was, key);
        };
        if (key.empty() || key == "$type" || printable(key) != key || std::ranges::any_of(known.fields, reads_it)) {
            continue;
        }
        if (const Result<std::string> value = contract::sql_json(nullptr, state, entry.name); value.ok()) {
            json.pop_back();
            json += json.size() > 1 ? "," : "";
            put_json_text(json, contract::snake_case(entry.name));
            json += ':' + value.value() + '}';
        }
    }
}

}  // namespace

Result<std::vector<store::TableRef>> tables_of(const std::string &path, const Durability &settings) {
    using Kind = store::Table::Kind;
    std::vector<store::TableRef> tables;
    const auto add = [&](const std::string &collection, Kind kind) {
        tables.push_back(std::make_shared<const store::Table>(
            store::Table{path, folded(collection), store::table_name(path, collection), kind}));
    };
    for (const std::string &name : settings.row_lists) {
        add(name, Kind::list);
    }
    for (const std::string &name : settings.row_maps) {
        add(name, Kind::map);
    }
    if (settings.publishes_state) {
        add("", Kind::state);
    }
    if (Status wrong = check_tables(tables, settings); !wrong.ok()) {
        return wrong;
    }
    return tables;
}

// The engine cannot look into the payloads of a program's own codec, so their rows have only a key.
std::string published_json(const contract::Schema *schema, const store::State &state) {
    const std::string_view codec = codec_of(state.type);
    const Result<std::string> packed = codec == "json" ? json_to_msgpack(state.data) : std::string();
    const Bytes value = codec == "msgpack" ? view_of(state.data) : packed.ok() ? view_of(packed.value()) : Bytes();
    Result<std::string> json = contract::sql_json(schema, value);
    if (json.ok() && schema && schema->type.kind == contract::Kind::record) {
        add_unknown_fields(json.value(), schema->records[schema->type.record], value);
    }
    return json.ok() ? std::move(json.value()) : "null";
}

std::shared_ptr<const store::Row> published_row(System &system, const store::State &state) {
    return std::make_shared<const store::Row>(
        store::Row{"", published_json(Contracts::of(system).reader_of(state.type), state)});
}

std::string make_item(const store::RowId &id, std::string_view payload) {
    const std::vector<MapEntry> entries = entries_of_map(view_of(payload)).value_or(std::vector<MapEntry>());
    const auto value =
        std::ranges::find_if(entries, [](const MapEntry &each) { return equal_folded(each.name, "value"); });
    ByteSink head;
    BodyPacker packer(head);
    packer.pack_map(value == entries.end() ? 1 : 2).pack("id");
    std::visit([&packer](const auto &each) { packer.pack(each); }, id);
    std::string item(head.bytes.begin(), head.bytes.end());
    if (value != entries.end()) {
        item.append(reinterpret_cast<const char *>(value->whole.data()), value->whole.size());
    }
    return item;
}

ByteVector make_page(const std::vector<std::string> &items) {
    ByteSink page;
    BodyPacker(page).pack_map(1).pack("value").pack_array(static_cast<uint32_t>(items.size()));
    for (const std::string &item : items) {
        page.write(item.data(), item.size());
    }
    return std::move(page.bytes);
}

void StepRows::clear(size_t table, int64_t through) {
    const auto end = through == INT64_MAX ? changes.lower_bound({table + 1, 0}) : changes.upper_bound({table, through});
    changes.erase(changes.lower_bound({table, 0}), end);
    cleared[table] = std::max(cleared[table], through);
}

// An actor without tables clears its rows too, because another release can have written some.
void RowBatcher::add(store::RowChanges &batch, const store::ActorId &actor, const Layout &layout, const StepRows *rows,
                     bool has_deleted) {
    static const StepRows kNone;
    const StepRows &step = rows ? *rows : kNone;
    OfActor &own = actors_[&actor];
    if (own.round < 0 || has_deleted || !step.cleared.empty() ||
        std::ranges::any_of(step.changes, [&](const auto &each) { return own.changed.contains(each.first); })) {
        ++own.round;
        own.changed.clear();
    }
    if (has_deleted) {
        batch.clears.push_back(
            {actor.path, actor.key, "", INT64_MAX, spared_by(step, layout, std::nullopt, INT64_MAX), own.round});
    }
    for (auto each = step.cleared.begin(); !has_deleted && each != step.cleared.end(); ++each) {
        const auto &[table, through] = *each;
        batch.clears.push_back({actor.path, actor.key, layout.tables[table]->name, through,
                                spared_by(step, layout, table, through), own.round});
    }
    for (const auto &[place, row] : step.changes) {
        own.changed.insert(place);
        batch.rows.push_back({layout.tables[place.first], actor.key, place.second, row, own.round});
    }
    for (const auto &[table, counter] : step.counters) {
        const auto [position, is_first] = own.counters.emplace(table, batch.counters.size());
        if (is_first) {
            batch.counters.push_back({layout.tables[table], actor.key, counter});
        }
        batch.counters[position->second].counter = counter;
    }
}

}  // namespace motet::durable
