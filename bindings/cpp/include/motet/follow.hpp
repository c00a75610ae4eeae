// Follow: streams of the changes of a durable entity. docs/follow.md describes them.
//
//     system.host<Chat>({.store = {.followed = {"lines"}}});
//
//     auto lines = motet::follow<&Chat::lines>(system.entity<Chat>("lobby"));
//     while (auto row = lines.next().get()) { // in a coroutine: co_await lines.next()
//         std::cout << row->id << " " << row->value.text << "\n";
//     }
//
// Such a stream has no time limit, and continues when its entity moves or its node crashes. Destroy it to stop. It
// fails with Code::untrusted unless the host has listed its subject in DurableOptions::followed. For a client, the host
// also lists it in EntityOptions::open_to_clients, as "follow.lines".
#pragma once

#include <motet/row.hpp>
#include <motet/rows.hpp>
#include <motet/send.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>

namespace motet {
namespace detail {

template <class Item> std::optional<Item> followed_item(const Message &item) {
    return decode<Item>(item.system(), item.data(), "the followed row");
}

template <class Fields> std::optional<Fields> followed_state(const Message &item) {
    std::optional<Fields> fields(std::in_place);
    State<Fields> state{&*fields};
    decode_into(state, item.system(), item.data(), "the followed state");
    return fields;
}

// Returns the schema with which the engine sees a renamed field.
template <class Item> std::string reader_of() {
    static const std::string schema = Schema::of_reader<Item>();
    return schema;
}

template <class Item>
Stream<Item> follow(const Ref &entity, const store::Follow &wanted, typename Stream<Item>::Read read) {
    const Trace within = trace_or_current({});
    motet_stream_t *opened = nullptr;
    request(entity, wanted, [&](motet_type_t type, Bytes bytes) {
        return motet_ref_stream(entity.get(), type, bytes.data(), bytes.size(), Duration(endless).milliseconds(),
                                MOTET_STREAM_WINDOW, 0, within.data(), within.size(), &opened);
    });
    return {motet_ref_system(entity.get()), opened, read};
}

}  // namespace detail

// Follows the committed rows of a list, each once and in order: follow<Line>(chat, "lines").
//
// after: the number of the last row that the caller has. 0: all that exist; -20: the last 20 numbers, and all later
// ones. The stream fails with Code::not_found at a gap: if rows that the caller lacks were trimmed or deleted.
template <class Value> Stream<Row<Value>> follow(const Ref &entity, const std::string &list, std::int64_t after = 0) {
    return detail::follow<Row<Value>>(entity, {list, after, "", detail::reader_of<Row<Value>>()},
                                      &detail::followed_item<Row<Value>>);
}

// Does the same for a RowList that the class declares, so that the compiler checks it: follow<&Chat::lines>(chat).
template <auto list, class Class> auto follow(const RefTo<Class> &entity, std::int64_t after = 0) {
    using Value = typename detail::MemberAt<list>::value_type;
    constexpr std::string_view name = detail::RowsOf<Class>::template name_of<list>();
    static_assert(!name.empty() && std::is_same_v<detail::MemberAt<list>, RowList<Value>>,
                  "only a motet::RowList in the MOTET_ROWS of this class can be followed");
    return follow<Value>(entity, std::string(name), after);
}

// Follows the committed state: first the present one, and then the latest after each change. A slow reader skips some.
//
// Fields: the class of the entity, or a struct with some of its fields. It needs a constructor without arguments, whose
// values stay in the fields that the state lacks.
template <class Fields> Stream<Fields> follow_state(const Ref &entity) {
    return detail::follow<Fields>(entity, {"state", 0, "", detail::reader_of<detail::State<Fields>>()},
                                  &detail::followed_state<Fields>);
}

enum class ProgressKind {
    begin,  // a task or a repeated attempt starts over, so the earlier items are void
    item,
    end,  // the attempt has ended, or the task was canceled
};
MOTET_ENUM(ProgressKind, begin, item, end)

// What a follower of a task gets. Only the kind item has a value.
template <class Item> struct ProgressEvent {
    ProgressKind kind{};
    std::optional<Item> value{};
    MOTET_FIELDS(kind, value)
};

// Follows the items that the task with this name yields: first those so far, and then each new one.
template <class Item> Stream<ProgressEvent<Item>> follow_progress(const Ref &entity, const std::string &task) {
    using Event = ProgressEvent<Item>;
    return detail::follow<Event>(entity, {"progress", 0, task, detail::reader_of<Event>()},
                                 &detail::followed_item<Event>);
}

}  // namespace motet
