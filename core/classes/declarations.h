// Declarations are the members of a class in C, which the program writes as texts such as "deposit(amount: i64) ->
// i64". This derives the same schemas from them as the other languages derive from their classes. motet/method.h has
// the grammar.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/contract/schema.h"

namespace motet::classes {

// Returns the type of a call, such as "accounts.getbalance" for "accounts.get_balance".
std::string call_type_of(std::string_view method);

// Returns the part before the last dot.
std::string_view class_of(std::string_view member);

// Returns the JSON of a plain message such as "shop.Order(item: text)"; see motet/contract.h. Errors: INVALID.
Result<std::string> schema_of_message(std::string_view declaration);

struct Declarations {
    struct Method {
        std::string name;
        size_t member;  // its position in the texts
        contract::Schema call;
        contract::Schema reply;
    };
    struct Collection {
        std::string name;
        bool is_list;
        contract::Schema row;
    };

    std::string name;
    contract::Schema state;
    std::vector<Method> methods;
    std::vector<Collection> collections;
    std::vector<std::pair<std::string, size_t>> computed;  // the fields whose members compute their defaults
    std::vector<std::string> indexes;
    std::map<std::string, std::string> properties;  // that its options stand for
    bool is_of_tasks = false;
    std::optional<size_t> receive;  // the position of that member

    // has_function: for the first members. Errors: INVALID, with the member and what is accepted in it.
    static Result<Declarations> parse(std::string_view name, std::span<const std::string_view> members,
                                      std::vector<bool> has_function = {});

    bool is_durable() const;
    bool has_fields() const { return !state.records[state.type.record].fields.empty(); }
};

}  // namespace motet::classes
