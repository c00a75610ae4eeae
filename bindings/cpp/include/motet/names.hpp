// Names: the names of messages, fields and structs, as constants for the compiler. Internal: programs do not need this
// header.
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <iterator>
#include <string_view>

namespace motet {

// message_name<T>::value is the name of the message type T. It is the same in every language. Define it with
// MOTET_MESSAGE.
template <class T> struct message_name;

// message_type<T>::value is the number of a message type of the engine.
template <class T> struct message_type;

// A type that can be sent: a struct with a name.
template <class T>
concept Sendable = requires {
    { message_name<T>::value } -> std::convertible_to<const char *>;
};

namespace detail {

template <class T>
concept EngineMessage = requires { message_type<T>::value; };

struct FormerNames {
    const char *names[8] = {};

    [[nodiscard]] constexpr const char *const *begin() const { return names; }
    [[nodiscard]] constexpr const char *const *end() const { return names + size(); }
    [[nodiscard]] constexpr std::size_t size() const {
        std::size_t count = 0;
        while (count < std::size(names) && names[count] != nullptr) {
            ++count;
        }
        return count;
    }

    constexpr FormerNames() = default;
    template <class... Name>
    constexpr FormerNames(const char *first, const Name *...others) : names{first, others...} {}
};

// The arguments of MOTET_NAMES.
struct Names {
    const char *name = nullptr;
    FormerNames was{};
};

// The arguments of MOTET_MESSAGE.
struct MessageOptions {
    const char *name = nullptr;
    FormerNames was{};
    bool receive_only = false;
};

template <Sendable T> inline constexpr MessageOptions options_of{message_name<T>::value};
template <Sendable T>
    requires requires { message_name<T>::options; }
inline constexpr MessageOptions options_of<T> = message_name<T>::options;

// The codec in the name of a message type.
constexpr std::string_view codec_in(std::string_view name) {
    const std::size_t plus = name.find('+');
    return plus == std::string_view::npos ? "msgpack" : name.substr(plus + 1);
}

template <Sendable T> constexpr std::string_view codec_of() { return codec_in(message_name<T>::value); }

// Whether two names are equal in ASCII lower case, and without _ and -.
constexpr bool same_name(std::string_view left, std::string_view right) {
    const auto take = [](std::string_view &name) {
        while (!name.empty()) {
            const int letter = static_cast<unsigned char>(name.front());
            name.remove_prefix(1);
            if (letter != '_' && letter != '-') {
                return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
            }
        }
        return -1;
    };
    for (int letter = take(left); letter == take(right); letter = take(left)) {
        if (letter < 0) {
            return true;
        }
    }
    return false;
}

// Removes the first name from a list such as "id, text", and returns it.
constexpr std::string_view take_name(std::string_view &list) {
    std::string_view name = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), name.size() + 1));
    name.remove_prefix(std::min(name.size(), name.find_first_not_of(' ')));
    return name.substr(0, name.find(' '));
}

constexpr int count_names(std::string_view list) {
    int count = 0;
    while (!take_name(list).empty()) {
        ++count;
    }
    return count;
}

// The position of a name in a list; -1 if it is not there.
constexpr int position_in(std::string_view list, std::string_view name) {
    for (int position = 0; !list.empty(); ++position) {
        if (take_name(list) == name) {
            return position;
        }
    }
    return -1;
}

template <std::size_t count> constexpr std::array<std::string_view, count> split_names(std::string_view list) {
    std::array<std::string_view, count> names;
    for (std::string_view &name : names) {
        name = take_name(list);
    }
    return names;
}

// The name of a type as the compiler prints it, such as "shop::Page<shop::Item>".
template <class Type> constexpr auto full_name() {
    const std::string_view function = __PRETTY_FUNCTION__;
    const std::size_t begin = function.find("Type = ") + 7;
    return function.substr(begin, function.size() - 1 - begin);
}

// The name without namespaces and template arguments: "Page".
constexpr std::string_view simple_name(std::string_view full) {
    std::size_t end = full.size();
    for (int open = 0; end > 0 && (open > 0 || full[end - 1] == '>'); --end) {
        open += full[end - 1] == '>' ? 1 : full[end - 1] == '<' ? -1 : 0;
    }
    full = full.substr(0, end);
    return full.substr(full.rfind(':') + 1);
}

// The value of the key $type for a struct in a std::variant.
template <class Value> constexpr std::string_view tag_of() {
    if constexpr (requires { Value::motet_tag; }) {
        return Value::motet_tag;
    } else if constexpr (Sendable<Value>) {
        const std::string_view name = message_name<Value>::value;
        return name.substr(0, name.find('+'));
    } else {
        return simple_name(full_name<Value>());
    }
}

inline constexpr std::string_view tag_key = "$type";

}  // namespace detail
}  // namespace motet
