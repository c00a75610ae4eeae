// Forms: how each C++ type is encoded, and which types cannot be sent. The reader, the writer and the schemas all
// follow this header. Internal: programs do not need it.
#pragma once

#include <motet/array.hpp>
#include <motet/code.hpp>
#include <motet/fields.hpp>
#include <motet/mismatch.hpp>
#include <motet/ref.hpp>
#include <motet/time.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>

namespace motet::detail {

// Vectors and arrays of these types are encoded as bytes.
template <class Item>
inline constexpr bool is_byte =
    std::is_same_v<Item, char> || std::is_same_v<Item, unsigned char> || std::is_same_v<Item, std::byte>;

// Containers that are encoded as lists and maps. Containers outside of the standard library work too, if they have
// these functions.
template <class Value>
concept Container = requires(Value &value) {
    typename Value::value_type;
    value.clear();
    value.begin();
    value.size();
} && !std::is_convertible_v<Value, std::string_view>;

template <class Value>
concept MapContainer = Container<Value> && requires { typename Value::mapped_type; };

template <class Value>
concept SetContainer = Container<Value> && !MapContainer<Value> && requires { typename Value::key_type; };

template <class Value>
concept ListContainer = Container<Value> && requires(Value &value) { value.emplace_back(); };

template <class Value> inline constexpr bool is_std_array = false;
template <class Item, std::size_t size> inline constexpr bool is_std_array<std::array<Item, size>> = true;

template <class Value>
concept Tuple = requires { std::tuple_size<Value>::value; } && !is_std_array<Value>;

// Types that hold a value or none.
template <class Value> inline constexpr bool is_optional = false;
template <class Value> inline constexpr bool is_optional<std::optional<Value>> = true;
template <class Value> inline constexpr bool is_optional<std::unique_ptr<Value>> = true;
template <class Value> inline constexpr bool is_optional<std::shared_ptr<Value>> = true;

template <class Optional> using ContentOf = std::remove_cvref_t<decltype(*std::declval<Optional &>())>;

template <class Value> inline constexpr bool is_variant = false;
template <class... Member> inline constexpr bool is_variant<std::variant<Member...>> = true;

// Types that can be nil, and so can be missing.
template <class Value> inline constexpr bool can_be_nil = is_optional<Value>;
template <class... Member>
inline constexpr bool can_be_nil<std::variant<Member...>> = (std::is_same_v<Member, std::monostate> || ...);

template <class Value> struct Bytewise : std::false_type {};
template <class Value>
    requires ListContainer<Value> || is_std_array<Value>
struct Bytewise<Value> : std::bool_constant<is_byte<typename Value::value_type>> {};

enum class Form : std::uint8_t {
    rejected,
    adapted,
    optional,
    variant,
    nil,
    boolean,
    integer,
    real,
    text,
    bytes,
    time,
    duration,
    ref,
    enumeration,
    list,
    set,
    tuple,
    map,
    array,
    record,
};

template <class Value, class... Other> inline constexpr bool is_one_of = (std::is_same_v<Value, Other> || ...);

// The integer type of an integer or enum.
template <class Value>
using NumberOf =
    typename std::conditional_t<std::is_enum_v<Value>, std::underlying_type<Value>, std::type_identity<Value>>::type;

template <class Value> constexpr Form classify();
template <class Value> inline constexpr Form form_of = classify<Value>();

// Whether no two names of these fields are the same for a reader.
constexpr bool names_differ(std::span<const Field> fields) {
    const auto uses = [&](std::string_view name) {
        int count = same_name(name, tag_key) ? 1 : 0;
        for (const Field &field : fields) {
            count += same_name(field.name, name) ? 1 : 0;
            for (const char *former : field.was) {
                count += same_name(former, name) ? 1 : 0;
            }
        }
        return count;
    };
    bool differ = true;
    for (const Field &field : fields) {
        differ = differ && uses(field.name) == 1;
        for (const char *former : field.was) {
            differ = differ && uses(former) == 1;
        }
    }
    return differ;
}

template <class Owner> Owner *owner_of(void (Owner::*)() const);

template <class Value> constexpr Form check_record() {
    static_assert(std::is_default_constructible_v<Value>,
                  "a struct in a message needs a constructor without arguments; add one");
    if constexpr (HasFields<Value>) {
        constexpr bool has_own_list = sizeof(Value) == sizeof(*owner_of(&Value::motet_declares_fields));
        static_assert(has_own_list, "a derived struct would lose its own fields; give it MOTET_FIELDS with all fields");
        constexpr bool loses_member =
            has_own_list && has_further_members<Value>(FieldTypes<Value>{}, decltype(list_other_types<Value>()){});
        static_assert(!loses_member, "a member of this struct would be lost; add it to MOTET_FIELDS, or to "
                                     "MOTET_NOT_SENT if it is neither sent nor stored");
        static_assert(names_differ(fields_of<Value>),
                      "two names of fields differ only in case, _ or -; give one another name with MOTET_NAMES");
        static_assert(static_cast<int>(count_defaults<Value>()) == count_names(Value::motet_defaults(0)),
                      "MOTET_DEFAULTS names a field that is not sent; add it to MOTET_FIELDS");
    }
    return std::is_default_constructible_v<Value> ? Form::record : Form::rejected;
}

template <class Value> constexpr bool has_required_fields() {
    return []<class... Type>(Types<Type...>) {
        [[maybe_unused]] std::size_t at = 0;
        return ((!fields_of<Value>[at++].has_default && !can_be_nil<Type>) || ...);
    }(FieldTypes<Value>{});
}

template <class Value> constexpr Form check_enum() {
    if constexpr (NamedEnum<Value>) {
        constexpr bool differ = [] {
            std::size_t equal = 0;
            for (const std::string_view name : enum_names<Value>) {
                for (const std::string_view other : enum_names<Value>) {
                    equal += same_name(name, other) ? 1 : 0;
                }
            }
            return equal == enum_names<Value>.size();
        }();
        static_assert(differ, "two members of an enum differ only in case or _; rename one");
    }
    if constexpr (EnumWithFallback<Value>) {
        static_assert(position_of(motet_enum_fallback(Value{})) < enum_values<Value>.size(),
                      "the fallback of an enum is not one of its declared members; add it to MOTET_ENUM");
    }
    return Form::enumeration;
}

// What a reader sees of a value, as the simplest form with the same encoding.
template <class Value> constexpr Form encoding_of() {
    if constexpr (std::is_same_v<Value, std::monostate>) {
        return Form::nil;
    } else {
        switch (form_of<Value>) {
        case Form::enumeration:
            return NamedEnum<Value> ? Form::text : Form::integer;
        case Form::duration:
            return Form::integer;
        case Form::set:
        case Form::tuple:
            return Form::list;
        case Form::record:
            return Form::map;
        default:
            return form_of<Value>;
        }
    }
}

template <class Value> inline constexpr bool is_record = form_of<Value> == Form::record;
template <> inline constexpr bool is_record<std::monostate> = false;

template <class Value>
concept Fallback = Value::motet_fallback;

// The members of a std::variant. Structs are distinguished by their tags, all other members by their encodings.
template <class... Member> struct Union {
    static constexpr std::size_t size = sizeof...(Member);
    static constexpr std::size_t records = (std::size_t{is_record<Member>} + ...);
    // A single struct among other members is the only map, and needs no tag.
    static constexpr bool tagged = records > 1 || records == size;
    static constexpr std::array<Form, size> encodings{encoding_of<Member>()...};
    // Empty for a member without a tag.
    static constexpr std::array<std::string_view, size> tags{
        (tagged && is_record<Member> ? tag_of<Member>() : std::string_view(""))...};
    // The position of the fallback; size if there is none.
    static constexpr std::size_t fallback = [] {
        std::size_t position = 0;
        (void)((Fallback<Member> || (++position, false)) || ...);
        return position;
    }();

    static constexpr bool differ(bool with_tags) {
        for (std::size_t i = 0; i < size; ++i) {
            for (std::size_t j = 0; j < i; ++j) {
                const bool both_tagged = !tags[i].empty() && !tags[j].empty();
                if (both_tagged == with_tags && (with_tags ? tags[i] == tags[j] : encodings[i] == encodings[j])) {
                    return false;
                }
            }
        }
        return true;
    }
};

template <class Value> constexpr bool is_valid_fallback() {
    if constexpr (Fallback<Value>) {
        return !has_required_fields<Value>();
    } else {
        return true;
    }
}

template <class... Member> constexpr Form check_variant(const std::variant<Member...> *) {
    static_assert(((!is_optional<Member> && !is_variant<Member> && !is_adapted<Member>) && ...),
                  "a member of a std::variant has no single encoding; list its types in the outer variant, with "
                  "std::monostate for no value, or put it into a struct");
    static_assert(Union<Member...>::differ(false),
                  "two members of a std::variant have the same encoding; put each into a struct of its own");
    static_assert(Union<Member...>::differ(true),
                  "two structs in a std::variant have the same tag; give one another tag with MOTET_TAG");
    static_assert((int{Fallback<Member>} + ...) <= 1, "a std::variant has two fallbacks; keep one MOTET_FALLBACK");
    static_assert((is_valid_fallback<Member>() && ...),
                  "the fallback of a std::variant has required fields; list them in MOTET_DEFAULTS");
    return Form::variant;
}

template <class Value> constexpr Form check_optional() {
    static_assert(!can_be_nil<ContentOf<Value>>,
                  "a reader cannot tell two empty levels of an optional apart; put the inner one into a struct");
    static_assert(!std::is_polymorphic_v<ContentOf<Value>> || std::is_final_v<ContentOf<Value>> ||
                      std::is_same_v<Value, std::optional<ContentOf<Value>>>,
                  "a pointer to a base class would lose the derived class; use a std::variant of the classes");
    return Form::optional;
}

template <class Value> constexpr Form check_keys() {
    static_assert(
        requires(Value &value, typename Value::value_type &&item) { value.insert(std::move(item)).second; },
        "keys in a message are unique; use a map of vectors for a multimap, and a vector for a multiset");
    return MapContainer<Value> ? Form::map : Form::set;
}

// Fails to compile, and names the cure.
template <class Value> constexpr Form reject() {
    constexpr bool allowed = !std::is_same_v<Value, Value>;
    if constexpr (std::is_const_v<Value>) {
        static_assert(allowed, "a reader cannot fill a const field; remove const");
    } else if constexpr (std::is_enum_v<Value>) {
        static_assert(allowed, "an enum in a message needs its members; declare them with MOTET_ENUM");
    } else if constexpr (std::is_array_v<Value>) {
        static_assert(allowed, "a C array cannot be sent; use std::array, or std::string for text");
    } else if constexpr (std::is_convertible_v<Value, std::string_view>) {
        static_assert(allowed, "a field owns its text; use std::string");
    } else if constexpr (std::is_pointer_v<Value>) {
        static_assert(allowed, "a field owns its value; use std::optional or std::unique_ptr for a pointer");
    } else if constexpr (std::is_arithmetic_v<Value>) {
        static_assert(allowed, "other languages lack this type of number or character; use an integer type such as "
                               "std::int8_t, float, double, or std::string");
    } else if constexpr (requires { Value::motet_property; }) {
        static_assert(allowed, "rows are not a part of the state; move them from MOTET_FIELDS to MOTET_ROWS");
    } else if constexpr (requires { typename Value::clock; }) {
        static_assert(allowed, "a time of this clock has no meaning on another node; use std::chrono::system_clock");
    } else {
        static_assert(allowed, "this type cannot be sent; give it MOTET_FIELDS, or an adaptor for msgpack-cxx and "
                               "MOTET_ADAPTED (motet/msgpack.hpp), or use a type from docs/values.md");
    }
    return Form::rejected;
}

template <class Value> constexpr Form classify() {
    if constexpr (std::is_const_v<Value> || is_one_of<Value, char, wchar_t, char8_t, char16_t, char32_t>) {
        return reject<Value>();
    } else if constexpr (HasFields<Value>) {
        return check_record<Value>();
    } else if constexpr (is_adapted<Value>) {
        constexpr bool has_adaptors = requires { sizeof(Adapted<Value>); };
        static_assert(has_adaptors, "a type with MSGPACK_DEFINE needs the header <motet/msgpack.hpp>; include it");
        return has_adaptors ? Form::adapted : Form::rejected;
    } else if constexpr (std::is_same_v<Value, bool>) {
        return Form::boolean;
    } else if constexpr ((std::is_integral_v<Value> && sizeof(Value) <= 8) || is_one_of<Value, Code, std::byte>) {
        return Form::integer;
    } else if constexpr (is_one_of<Value, float, double>) {
        return Form::real;
    } else if constexpr (std::is_same_v<Value, std::string>) {
        return Form::text;
    } else if constexpr (DeclaredEnum<Value>) {
        return check_enum<Value>();
    } else if constexpr (is_ref<Value>) {
        return Form::ref;
    } else if constexpr (is_moment<Value>) {
        return Form::time;
    } else if constexpr (is_duration<Value>) {
        return Form::duration;
    } else if constexpr (is_optional<Value>) {
        return check_optional<Value>();
    } else if constexpr (is_variant<Value>) {
        return check_variant(static_cast<const Value *>(nullptr));
    } else if constexpr (is_array<Value>) {
        return Form::array;
    } else if constexpr (Bytewise<Value>::value) {
        return Form::bytes;
    } else if constexpr (MapContainer<Value> || SetContainer<Value>) {
        return check_keys<Value>();
    } else if constexpr (ListContainer<Value> || is_std_array<Value>) {
        return Form::list;
    } else if constexpr (Tuple<Value>) {
        return Form::tuple;
    } else if constexpr (std::is_empty_v<Value>) {
        return check_record<Value>();
    } else {
        return reject<Value>();
    }
}

}  // namespace motet::detail
