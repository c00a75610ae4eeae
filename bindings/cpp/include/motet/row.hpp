// Row: a value with its id, as a read of rows (motet/rows.hpp) gets it.
//
//     for (const motet::Row<Line> &row : co_await lines.last(20)) {
//         std::cout << row.id << " " << row.value.text << "\n";
//     }
#pragma once

#include <motet/duration.hpp>
#include <motet/future.hpp>
#include <motet/methods.hpp>

#include <cstdint>
#include <vector>

namespace motet {

// Id: the number of a row in a list, or std::string for a map.
template <class Value, class Id = std::int64_t> struct Row {
    Id id{};
    Value value{};
    MOTET_FIELDS(id, value)
};

namespace detail {

// Decodes a page of rows, whatever the name of its type is.
template <class Value, class Id> std::vector<Row<Value, Id>> rows_in(const Message &page) {
    return decode<Returned<std::vector<Row<Value, Id>>>>(page.system(), page.data(), "the rows").value;
}

// Returns only the values of a page, which for a task are its items.
template <class Item> std::vector<Item> items_in(motet_system_t *system, Bytes page) {
    auto rows = decode<Returned<std::vector<Returned<Item>>>>(system, page, "the items of a task").value;
    std::vector<Item> items;
    for (Returned<Item> &row : rows) {
        items.push_back(std::move(row.value));
    }
    return items;
}

// Asks a reader of the C interface for its page. type: the name that traces show for this.
template <class Result>
Future<Result> ask_reader(const Ref &reader, const char *type, Result (*read)(const Message &)) {
    motet_system_t *system = motet_ref_system(reader.get());
    motet_future_t *future = nullptr;
    check(motet_ref_ask(reader.get(), check_number(motet_system_type(system, type), type), nullptr, 0,
                        Duration(endless).nanoseconds(), &future));
    return {system, future, read};
}

}  // namespace detail
}  // namespace motet
