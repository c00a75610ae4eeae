// Fields: declares the fields of a struct and the members of an enum, so that they can be sent in messages.
//
//     enum class Color { red, green, other };
//     MOTET_ENUM(Color, red, green, other)
//     MOTET_ENUM_FALLBACK(Color, other)
//
//     struct Paint {
//         Color color = Color::red;
//         int liters = 0;
//         int coats = 2;
//         MOTET_FIELDS(color, liters, coats)
//         MOTET_DEFAULTS(coats)
//         MOTET_NAMES(liters, .was = {"volume"})
//     };
//
// Readers compare the names of fields and members in lower case and without _ and -. So account_id, accountId and
// AccountID are the same name.
#pragma once

#include <motet/names.hpp>

#include <array>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

// Declares the fields of a struct that are sent. Use it inside the struct: MOTET_FIELDS(id, text). The struct is
// encoded as a map with these names, in every language. A message is rejected if it lacks one of them, unless the field
// is optional or in MOTET_DEFAULTS. The compiler rejects a member that is neither here nor in MOTET_NOT_SENT.
//
// A derived struct that adds fields declares all of them again, with their defaults and names.
#define MOTET_FIELDS(...)                                                                                              \
    [[maybe_unused]] static constexpr std::string_view motet_field_names = #__VA_ARGS__;                               \
    static constexpr std::string_view motet_defaults(...) { return {}; }                                               \
    static constexpr ::motet::detail::Names motet_names(...) { return {}; }                                            \
    void motet_declares_fields() const {}                                                                              \
    template <class MotetSelf> static constexpr std::size_t motet_count_members() {                                    \
        if constexpr (requires { __builtin_structured_binding_size(MotetSelf); }) {                                    \
            return __builtin_structured_binding_size(MotetSelf);                                                       \
        }                                                                                                              \
        return 0;                                                                                                      \
    }                                                                                                                  \
    template <class MotetUse> auto motet_use_fields(MotetUse &&motet_use) { return motet_use(__VA_ARGS__); }           \
    template <class MotetUse> auto motet_use_fields(MotetUse &&motet_use) const { return motet_use(__VA_ARGS__); }

// Lists the members that are neither sent nor stored, such as a cache: MOTET_NOT_SENT(total). A reader leaves them as
// they are in a new struct.
#define MOTET_NOT_SENT(...)                                                                                            \
    template <class MotetUse> auto motet_use_others(MotetUse &&motet_use) { return motet_use(__VA_ARGS__); }

// Lists the fields that a message may lack: MOTET_DEFAULTS(retries). Such a field gets the value that it has in a new
// struct. A missing optional field that is not listed is empty.
#define MOTET_DEFAULTS(...)                                                                                            \
    static constexpr std::string_view motet_defaults(int) { return #__VA_ARGS__; }

// Gives a field another name in messages, and up to 8 former names that are only read. Use it after MOTET_FIELDS:
// MOTET_NAMES(kind, .name = "class", .was = {"type"}). Each of the two can be left out.
#define MOTET_NAMES(field, ...)                                                                                        \
    static_assert(::motet::detail::position_in(motet_field_names, #field) >= 0,                                        \
                  "MOTET_NAMES names a field that is not sent; add it to MOTET_FIELDS");                               \
    static constexpr ::motet::detail::Names motet_names(                                                               \
        ::motet::detail::Position<::motet::detail::position_in(motet_field_names, #field)>) {                          \
        return {__VA_ARGS__};                                                                                          \
    }

// Sets the tag of a struct in a std::variant. Use it inside the struct: MOTET_TAG("deposit"). The default is the name
// from MOTET_MESSAGE without its codec, or else the name of the struct without its namespace.
#define MOTET_TAG(tag) static constexpr std::string_view motet_tag = tag;

// Makes a struct the member of a std::variant that stands for unknown tags. Use it inside the struct. The struct has no
// required fields.
#define MOTET_FALLBACK() static constexpr bool motet_fallback = true;

// Declares the members of an enum, which are sent as their names. Use it in the namespace of the enum:
// MOTET_ENUM(Color, red, green).
#define MOTET_ENUM(Type, ...)                                                                                          \
    MOTET_ENUM_NUMBERS(Type, __VA_ARGS__)                                                                              \
    [[maybe_unused]] constexpr std::string_view motet_enum_names(Type) { return #__VA_ARGS__; }

// Declares the members of an enum, which are sent as their numbers. Use it only if each member has a fixed number.
#define MOTET_ENUM_NUMBERS(Type, ...)                                                                                  \
    [[maybe_unused]] constexpr auto motet_enum_values(Type) {                                                          \
        using enum Type;                                                                                               \
        return std::array{__VA_ARGS__};                                                                                \
    }

// Declares the member of an enum that stands for unknown ones: MOTET_ENUM_FALLBACK(Color, other). Without a fallback, a
// message with an unknown member is rejected.
#define MOTET_ENUM_FALLBACK(Type, member)                                                                              \
    [[maybe_unused]] constexpr Type motet_enum_fallback(Type) { return Type::member; }

namespace motet::detail {

template <class Value>
concept HasFields = requires { Value::motet_field_names; };

template <class Value>
concept DefinesMsgpack = requires { &Value::msgpack_unpack; };

template <class Value> inline constexpr bool is_adapted = DefinesMsgpack<Value>;

// Writes and reads a value with an adaptor. motet/msgpack.hpp defines it.
template <class Value> struct Adapted;

template <int position> struct Position {};

struct Field {
    std::string_view name;  // in messages
    FormerNames was{};
    bool has_default = false;
};

template <class Value, int... position> constexpr auto list_fields(std::integer_sequence<int, position...>) {
    constexpr std::size_t count = sizeof...(position);
    const auto members = split_names<count>(Value::motet_field_names);
    const std::array<Names, count> names{Value::motet_names(Position<position>{})...};
    std::array<Field, count> fields{};
    for (std::size_t i = 0; i != count; ++i) {
        fields[i] = {names[i].name != nullptr ? std::string_view(names[i].name) : members[i], names[i].was,
                     position_in(Value::motet_defaults(0), members[i]) >= 0};
    }
    return fields;
}

// The fields of a struct, in the order of MOTET_FIELDS. An empty struct needs no macro.
template <class Value> inline constexpr std::array<Field, 0> fields_of{};
template <HasFields Value>
inline constexpr auto fields_of<Value> =
    list_fields<Value>(std::make_integer_sequence<int, count_names(Value::motet_field_names)>());

template <class Value> constexpr std::size_t count_defaults() {
    std::size_t count = 0;
    for (const Field &field : fields_of<Value>) {
        count += field.has_default ? 1 : 0;
    }
    return count;
}

template <class... Type> struct Types {};

struct ListTypes {
    template <class... Type> Types<Type...> operator()(Type &...) const { return {}; }
};

template <class Value> auto list_field_types() {
    if constexpr (HasFields<Value>) {
        return decltype(std::declval<Value &>().motet_use_fields(ListTypes{})){};
    } else {
        return Types<>{};
    }
}

template <class Value> using FieldTypes = decltype(list_field_types<Value>());

template <class Value> auto list_other_types() {
    if constexpr (requires(Value &value) { value.motet_use_others(ListTypes{}); }) {
        return decltype(std::declval<Value &>().motet_use_others(ListTypes{})){};
    } else {
        return Types<>{};
    }
}

// Initializes any one member of an aggregate. It does not convert to a base class, so its members count one by one.
template <class Value, std::size_t = 0> struct AnyMember {
    template <class Member>
        requires(!std::is_base_of_v<Member, Value>)
    operator Member() const {
        __builtin_unreachable();
    }
};

// An empty base class needs an initializer too, but is not a member.
template <class Value> struct AnyEmptyBase {
    template <class Base>
        requires std::is_base_of_v<Base, Value> && std::is_empty_v<Base>
    operator Base() const {
        __builtin_unreachable();
    }
};

template <class Value, std::size_t... at> constexpr bool has_members(std::index_sequence<at...>) {
    return requires { Value{AnyMember<Value, at>{}...}; } ||
           requires { Value{AnyEmptyBase<Value>{}, AnyMember<Value, at>{}...}; };
}

// Returns the number of members that a structured binding would have, which only the class itself may ask if some are
// private. Returns 0 if there is no such binding, because both the class and a base have members.
template <class Value> constexpr std::size_t count_members() {
    if constexpr (HasFields<Value>) {
        return Value::template motet_count_members<Value>();
    }
    return 0;
}

// Whether a struct certainly has more members than these. The members of an aggregate can be counted by initializing
// them. If those of another class cannot be counted, only a size that no padding can explain gives them away.
template <class Value, class... Field, class... Other>
constexpr bool has_further_members(Types<Field...>, Types<Other...>) {
    if constexpr (std::is_aggregate_v<Value>) {
        constexpr std::size_t others = (0 + ... + (sizeof(Other) / sizeof(std::remove_all_extents_t<Other>)));
        return has_members<Value>(std::make_index_sequence<sizeof...(Field) + others + 1>());
    } else if constexpr (count_members<Value>() != 0) {
        return count_members<Value>() > sizeof...(Field) + sizeof...(Other);
    } else {
        constexpr std::size_t unit = alignof(Value);
        constexpr std::size_t units =
            (0 + ... + ((sizeof(Field) + unit - 1) / unit)) + (0 + ... + ((sizeof(Other) + unit - 1) / unit));
        return !std::is_empty_v<Value> && !std::is_polymorphic_v<Value> && sizeof(Value) > units * unit;
    }
}

// Calls use(field) for the field at this position.
template <class Value, class Use> void with_field(Value &value, std::size_t position, Use &&use) {
    if constexpr (HasFields<Value>) {
        value.motet_use_fields([&](auto &...fields) {
            [[maybe_unused]] std::size_t at = 0;
            (void)((at++ == position && (use(fields), true)) || ...);
        });
    }
}

// Calls use(name, field) for each field. The names are constants for the compiler.
template <class Value, class Use> void for_each_field(const Value &value, Use &&use) {
    if constexpr (HasFields<Value>) {
        value.motet_use_fields([&](const auto &...fields) {
            [&]<std::size_t... at>(std::index_sequence<at...>) {
                (use(fields_of<Value>[at].name, fields), ...);
            }(std::make_index_sequence<sizeof...(fields)>());
        });
    }
}

template <class Value>
concept DeclaredEnum = std::is_enum_v<Value> && requires(Value value) { motet_enum_values(value); };

template <class Value>
concept NamedEnum = DeclaredEnum<Value> && requires(Value value) { motet_enum_names(value); };

template <class Value>
concept EnumWithFallback = requires(Value value) { motet_enum_fallback(value); };

template <DeclaredEnum Value> inline constexpr auto enum_values = motet_enum_values(Value{});
template <NamedEnum Value>
inline constexpr auto enum_names = split_names<enum_values<Value>.size()>(motet_enum_names(Value{}));

// The position of a value among the declared members of its enum; their number if it is not declared.
template <DeclaredEnum Value> constexpr std::size_t position_of(Value value) {
    std::size_t position = 0;
    while (position < enum_values<Value>.size() && enum_values<Value>[position] != value) {
        ++position;
    }
    return position;
}

}  // namespace motet::detail
