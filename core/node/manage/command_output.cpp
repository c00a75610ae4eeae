#include "core/node/manage/command_output.h"

#include "core/base/json.h"
#include "core/base/text.h"

namespace motet {

// The library has no verbatim values, so it gets only the leaves.
static std::string json_text(const OrderedJson &value) {
    const auto field = [](const auto &each) -> std::string {
        const auto *key = each.key() == "key" ? each.value().template get_ptr<const std::string *>() : nullptr;
        return key && !is_utf8(*key) ? "\"key_hex\":" + json_text(hex(*key))
                                     : json_text(each.key()) + ':' + json_text(each.value());
    };
    return value.is_binary()   ? std::string(value.get_binary().begin(), value.get_binary().end())
           : value.is_array()  ? '[' + joined(value, ",", json_text) + ']'
           : value.is_object() ? '{' + joined(value.items(), ",", field) + '}'
                               : value.dump(-1, ' ', false, OrderedJson::error_handler_t::replace);
}

std::string table_row(std::initializer_list<OrderedJson> cells) {
    std::string row = joined(cells, "", [](const OrderedJson &cell) {
        return (cell.is_string() ? printable(cell.get_ref<const std::string &>()) : cell.dump()) + '\t';
    });
    row.back() = '\n';
    return row;
}

OrderedJson verbatim(std::string_view text) {
    return OrderedJson::binary(std::vector<uint8_t>(text.begin(), text.end()));
}

CommandOutput confirmation() {
    return {{{"ok", true}}, [](const OrderedJson &) { return std::string(); }};
}

std::string print_output(const CommandOutput &output, bool as_json) {
    const auto print = [&](const OrderedJson &data) {
        return !as_json && output.rows_of ? output.rows_of(data) : json_text(data) + (output.is_list ? "\n" : "");
    };
    return output.is_list ? joined(output.data, "", print) : print(output.data);
}

}  // namespace motet
