// Writes the values of typed options as the texts of properties. Internal.
#pragma once

#include <motet/code.hpp>
#include <motet/duration.hpp>
#include <motet/error.h>
#include <motet/props.hpp>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace motet::detail {

// Has the member `all`: the word for each constant of an enum.
template <class Enum> struct Words;

inline std::string property_text(const std::string &value) { return value; }
inline std::string property_text(bool value) { return value ? "on" : "off"; }
inline std::string property_text(int value) { return std::to_string(value); }
inline std::string property_text(Duration value) { return std::to_string(value.nanoseconds()) + "ns"; }
inline std::string property_text(Code value) { return motet_code_name(static_cast<std::int32_t>(value)); }

// std::to_string() would use the decimal separator of the locale.
inline std::string property_text(double value) {
    char digits[32];
    return {digits, std::to_chars(std::begin(digits), std::end(digits), value).ptr};
}

template <class Enum>
    requires requires { Words<Enum>::all; }
std::string property_text(Enum value) {
    return Words<Enum>::all.at(static_cast<std::size_t>(value));
}

template <class Item> std::string property_text(const std::vector<Item> &items) {
    std::string text;
    for (const Item &item : items) {
        text += (&item == items.data() ? "" : ",") + property_text(item);
    }
    return text;
}

// An index can have commas itself.
inline std::string index_list(const std::vector<std::string> &indexes) {
    std::string text;
    for (const std::string &index : indexes) {
        text.append(index) += ';';
    }
    return text;
}

// Sets a property, unless its value is an empty text, list or optional.
template <class Value> void set_if_given(Props &props, const char *key, const Value &value) {
    if (const std::string text = property_text(value); !text.empty()) {
        props.set(key, text);
    }
}

template <class Value> void set_if_given(Props &props, const char *key, const std::optional<Value> &value) {
    if (value) {
        set_if_given(props, key, *value);
    }
}

template <class Name, class Value>
void set_if_given(Props &props, const char *prefix, const std::map<Name, Value> &values) {
    for (const auto &[name, value] : values) {
        props.set(prefix + property_text(name), property_text(value));
    }
}

}  // namespace motet::detail
