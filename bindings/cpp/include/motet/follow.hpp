// Follow: streams of the changes of a durable entity. docs/follow.md describes them.
//
//     MOTET_OPTIONS(Chat, .followed = {"lines"}) // in the class
//
//     auto lines = motet::follow<&Chat::lines>(system.entity<Chat>("lobby"));
//     while (auto row = lines.next().get()) { // in a coroutine: co_await lines.next()
//         std::cout << row->id << " " << row->value.text << "\n";
//     }
//
// Such a stream has no time limit, and continues when its entity moves or its node crashes. Destroy it to stop. It
// fails with Code::untrusted unless the class lists its subject in ClassOptions::followed. For a client, the class
// also lists it in ClassOptions::open_to_clients, as "follow.lines".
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

template <class Item> Stream<Item> follow(const Ref &entity, const Follow &wanted, typename Stream<Item>::Read read) {
    motet_stream_t *opened = nullptr;
    request(entity, wanted, [&](motet_type_t type, Bytes bytes) {
        opened = open_stream(entity, type, bytes, endless, {}, {});
        return nullptr;
    });
    return {motet_ref_system(entity.get()), opened, read};
}

}  // namespace detail

// What a follower of a list gets.
template <class Value> struct FollowedRow {
    std::int64_t id{};
    Value value{};
    std::string cursor{};  // a short text of ASCII, with which a later stream resumes after this row
    MOTET_FIELDS(id, value, cursor)
};

// Follows the committed rows of a list, each once and in order: follow<Line>(chat, "lines", cursor).
//
// after: the cursor of the last row that the caller has, or a number as below. Empty: all that exist. The stream fails
// with Code::not_found at a gap: if rows that the caller lacks were removed, or its last one was erased or lost.
template <class Value>
Stream<FollowedRow<Value>> follow(const Ref &entity, const std::string &list, const std::string &after) {
    return detail::follow<FollowedRow<Value>>(entity, {list, 0, "", detail::reader_of<Row<Value>>(), after},
                                              &detail::followed_item<FollowedRow<Value>>);
}

// after: the number of a row. 0: all that exist; -20: the last 20 numbers, and all later ones.
template <class Value>
Stream<FollowedRow<Value>> follow(const Ref &entity, const std::string &list, std::int64_t after = 0) {
    return follow<Value>(entity, list, std::to_string(after));
}

// Does the same for a RowList that the class declares, so that the compiler checks it: follow<&Chat::lines>(chat).
template <auto list, class Class, class After = std::int64_t>
auto follow(const RefTo<Class> &entity, const After &after = 0) {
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
    return detail::follow<Fields>(entity, {"state", 0, "", detail::reader_of<detail::State<Fields>>(), ""},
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
    return detail::follow<Event>(entity, {"progress", 0, task, detail::reader_of<Event>(), ""},
                                 &detail::followed_item<Event>);
}

}  // namespace motet
