// An operator's command returns data. Only print_output() turns that into a table or JSON.
#pragma once

#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace motet {

using OrderedJson = nlohmann::ordered_json;

struct CommandOutput {
    using RowsOf = std::string (*)(const OrderedJson &);

    OrderedJson data;          // its texts can have any bytes
    RowsOf rows_of = nullptr;  // lays out the data, or one entry of a list. nullptr: there is only JSON
    bool is_list = false;      // the data is an array, and each entry gets its own line
    std::string next = {};     // the arguments that select the next page; empty: there is none
};

// Returns a row of a table: printable cells, with tabs between them.
std::string table_row(std::initializer_list<OrderedJson> cells);

// Returns a value that is printed as this text. A payload stays text, because the library would round its long numbers,
// and needs quadratic time to read a large map in its order.
OrderedJson verbatim(std::string_view text);

// Returns the output of a command that has nothing to say.
CommandOutput confirmation();

// In JSON, a "key" that is not UTF-8 becomes "key_hex", and such bytes in other texts become U+FFFD.
std::string print_output(const CommandOutput &output, bool as_json = true);

}  // namespace motet
