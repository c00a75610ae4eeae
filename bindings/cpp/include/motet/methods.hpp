// Methods: makes message types for the calls, replies and state of a class with MOTET_METHODS. Internal:
// motet/entity.hpp describes such classes.
#pragma once

#include <motet/coroutine.hpp>
#include <motet/message.hpp>
#include <motet/options.hpp>
#include <motet/stream.hpp>

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace motet {

class Entity;

namespace detail {

template <class Class> inline constexpr bool is_entity = std::is_base_of_v<Entity, Class>;

// Whether the class has MOTET_METHODS. Unless it is an entity, it serves tasks.
template <class Class> inline constexpr bool has_methods = requires { Class::motet_signatures; };

// Whether the class has MOTET_ROWS. motet/rows.hpp defines what RowsOf can do.
template <class Class> inline constexpr bool has_rows = requires { Class::motet_row_names; };
template <class Class> using RowsOf = typename Class::template MotetRows<Class>;

template <class Class> using OptionsFor = std::conditional_t<is_entity<Class>, ClassOptions, TaskClassOptions>;

// The name in the MOTET_METHODS of a class; empty if it has none.
template <class Class> constexpr std::string_view class_name() {
    if constexpr (has_methods<Class>) {
        return Class::motet_name;
    } else {
        return {};
    }
}

// Calls use() with the MOTET_OPTIONS of each base of a class, and then with its own. Overload resolution finds the
// nearest class that has the macro, and leaves out the one that has been found already.
template <class Class, class Found = void, class Use> void use_options([[maybe_unused]] Use use) {
    if constexpr (requires(Class *own, Found *found) { motet_has_options(own, found); }) {
        using Nearest =
            std::remove_pointer_t<decltype(motet_has_options(std::declval<Class *>(), std::declval<Found *>()))>;
        use_options<Nearest, Nearest>(use);
        use(Nearest::motet_options());
    }
}

// What the caller of a method gets: a value, void, or a Stream.
template <class Returned> struct ForCaller {
    using type = Returned;
};
template <class Value> struct ForCaller<Coroutine<Value>> {
    using type = Value;
};
template <class Item> struct ForCaller<Coroutine<Yields<Item>>> {
    using type = Stream<Item>;
};

// The value in a reply to such a caller.
template <class Result> struct InReply {
    using type = Result;
};
template <> struct InReply<void> {
    using type = std::monostate;
};
template <class Item> struct InReply<Stream<Item>> {
    using type = Item;
};

template <class Result> inline constexpr bool is_stream = false;
template <class Item> inline constexpr bool is_stream<Stream<Item>> = true;

template <bool reads_only, class Returned, class... Parameter> struct MethodParts {
    static constexpr bool is_method = true;
    static constexpr bool is_const = reads_only;
    static constexpr bool takes_values = (std::is_convertible_v<std::remove_cvref_t<Parameter>, Parameter> && ...);
    using Values = std::tuple<std::remove_cvref_t<Parameter>...>;
    using Result = typename ForCaller<std::remove_cvref_t<Returned>>::type;
};
struct NoMethod : MethodParts<false, void> {
    static constexpr bool is_method = false;
};

template <class R, class C, class... P> MethodParts<false, R, P...> parts_of(R (C::*)(P...));
template <class R, class C, class... P> MethodParts<true, R, P...> parts_of(R (C::*)(P...) const);
NoMethod parts_of(...);

// Stands for a method. Only a host reads the pointer, so a caller links without the definition.
template <auto method>
struct Method : decltype(detail::parts_of(method)){template <class Class, class... Value> static auto call(
                    Class & object, Value &...values){return (object.*method)(std::move(values)...);
}  // namespace detail
};  // namespace motet

template <class Class, auto... method> struct Methods {
    static constexpr std::size_t size = sizeof...(method);
    template <std::size_t index> using At = std::tuple_element_t<index, std::tuple<Method<method>...>>;

    // The index of a method; size if it is not in the list.
    template <auto wanted> static constexpr std::size_t find() {
        std::size_t index = 0;
        (void)((std::is_same_v<Method<method>, Method<wanted>> || (++index, false)) || ...);
        return index;
    }
};

template <class Class> using MethodsOf = typename Class::template MotetMethods<Class>;
template <class Class, std::size_t index> using MethodAt = typename MethodsOf<Class>::template At<index>;
template <class Class> using Indices = std::make_index_sequence<MethodsOf<Class>::size>;

// The signatures of a class begin with its name. Each further one is a list such as "transfer, to, amount".
using Signatures = std::span<const std::string_view>;

constexpr std::string_view method_name(Signatures signatures, std::size_t index) {
    std::string_view list = signatures[index + 1];
    return take_name(list);
}

constexpr std::string_view parameter_names(Signatures signatures, std::size_t index) {
    std::string_view list = signatures[index + 1];
    take_name(list);
    return list;
}

// A number that differs for all parameters of a class.
constexpr int parameter_number(std::size_t index, int position) { return static_cast<int>(index) * 1024 + position; }

// Returns -1 if there is no such parameter.
constexpr int find_parameter(Signatures signatures, std::string_view method, std::string_view parameter) {
    for (std::size_t index = 0; index + 1 < signatures.size(); ++index) {
        const int position = position_in(parameter_names(signatures, index), parameter);
        if (method_name(signatures, index) == method && position >= 0) {
            return parameter_number(index, position);
        }
    }
    return -1;
}

constexpr bool methods_differ(Signatures signatures) {
    for (std::size_t index = 0; index + 1 < signatures.size(); ++index) {
        for (std::size_t other = 0; other < index; ++other) {
            if (same_name(method_name(signatures, index), method_name(signatures, other))) {
                return false;
            }
        }
    }
    return true;
}

// Checks an entry of ClassOptions::open_to_clients. One with a dot is the type of a message.
template <class = void> void check_open(Signatures signatures, const std::string &entry) {
    bool is_known = entry.find('.') != std::string::npos;
    std::string names;
    for (std::size_t index = 0; index + 1 < signatures.size(); ++index) {
        is_known = is_known || same_name(method_name(signatures, index), entry);
        names.append(index == 0 ? "" : ", ").append(method_name(signatures, index));
    }
    if (!is_known) {
        throw Error(Code::invalid, std::string(signatures[0]) + " has no method \"" + entry +
                                       "\" to open to clients; its methods are " + names);
    }
}

template <class Class, std::size_t index> constexpr bool check_method() {
    using Parts = MethodAt<Class, index>;
    static_assert(Parts::is_method, "a name in MOTET_METHODS is a field or a static function; list only methods");
    constexpr bool has_names =
        count_names(parameter_names(Class::motet_signatures, index)) == std::tuple_size_v<typename Parts::Values>;
    static_assert(has_names, "MOTET_METHODS needs one name for each parameter of a method, as in (deposit, amount)");
    static_assert(Parts::takes_values, "a method cannot change the variables of its caller; take each parameter by "
                                       "value or as a const reference");
    return Parts::is_method && has_names && Parts::takes_values;
}

template <class Class, std::size_t... index> constexpr bool check_each(std::index_sequence<index...>) {
    return (check_method<Class, index>() && ...);
}

// Returns whether the methods are valid, so that the caller can leave out code that would cause further errors.
template <class Class, bool for_tasks = false> constexpr bool check_methods() {
    constexpr bool has_list = has_methods<Class> && is_entity<Class> != for_tasks;
    static_assert(has_list || for_tasks, "a class with methods derives from motet::Entity, and lists them with "
                                         "MOTET_METHODS in its public part");
    static_assert(has_list || !for_tasks, "a class that serves tasks is a plain struct with MOTET_METHODS; remove the "
                                          "base motet::Entity, and use motet::attempt() in place of context()");
    if constexpr (!has_list) {
        return false;
    } else if constexpr (requires { typename MethodsOf<Class>; }) {
        static_assert(methods_differ(Class::motet_signatures),
                      "two names in MOTET_METHODS differ only in case or _; rename one");
        return check_each<Class>(Indices<Class>());
    } else {
        static_assert(!has_list, "each name in MOTET_METHODS must be a public method without overloads");
        return false;
    }
}

// The message that calls a method.
template <class Class, std::size_t index> struct Arguments {
    using Parts = MethodAt<Class, index>;
    using Values = typename Parts::Values;
    static constexpr std::size_t size = std::tuple_size_v<Values>;
    template <std::size_t at> using Value = std::tuple_element_t<at, Values>;
    template <std::size_t at> using Key = Position<parameter_number(index, at)>;

    template <std::size_t at>
    static constexpr bool has_default = requires { Class::template motet_parameter_default<Value<at>>(Key<at>()); };

    template <std::size_t at> static constexpr Field describe() {
        Names names;
        if constexpr (requires { Class::motet_parameter_names(Key<at>()); }) {
            names = Class::motet_parameter_names(Key<at>());
        }
        const std::string_view listed = split_names<size>(motet_field_names)[at];
        return {names.name != nullptr ? std::string_view(names.name) : listed, names.was, has_default<at>};
    }

    template <std::size_t at> static Value<at> default_of() {
        if constexpr (has_default<at>) {
            return Class::template motet_parameter_default<Value<at>>(Key<at>());
        } else {
            return {};
        }
    }

    template <std::size_t... at> static constexpr auto describe_first(std::index_sequence<at...>) {
        return std::array<Field, sizeof...(at)>{describe<at>()...};
    }
    template <std::size_t... at> static Values defaults(std::index_sequence<at...>) {
        return Values(default_of<at>()...);
    }

    template <std::size_t... at, class... Given> void assign(std::index_sequence<at...>, Given &&...given) {
        ((std::get<at>(values) = static_cast<Value<at>>(std::forward<Given>(given))), ...);
    }

    auto call(Class &object) {
        return std::apply([&](auto &...each) { return Parts::call(object, each...); }, values);
    }

    Values values = defaults(std::make_index_sequence<size>());

    static constexpr std::string_view motet_class = Class::motet_signatures[0];
    static constexpr std::string_view motet_record = method_name(Class::motet_signatures, index);
    static constexpr std::string_view motet_field_names = parameter_names(Class::motet_signatures, index);
    static constexpr bool motet_is_stream = is_stream<typename Parts::Result>;
    template <class Use> auto motet_use_fields(Use &&use) { return std::apply(use, values); }
    template <class Use> auto motet_use_fields(Use &&use) const { return std::apply(use, values); }
};

template <class Class, std::size_t index>
inline constexpr auto fields_of<Arguments<Class, index>> =
    Arguments<Class, index>::describe_first(std::make_index_sequence<Arguments<Class, index>::size>());
template <class Class, std::size_t index> inline constexpr Form form_of<Arguments<Class, index>> = Form::record;

// The position of the parameter that the engine fills; negative if there is none.
template <class M> inline constexpr int outcome_at = position_in(M::motet_field_names, "outcome");

// A call without its outcome, which is its last parameter.
template <class M> struct WithoutOutcome {
    const M *call;

    static constexpr std::string_view motet_record = M::motet_record;
    static constexpr std::string_view motet_field_names{};
    template <class Use> auto motet_use_fields(Use &&use) const {
        return [&]<std::size_t... at>(std::index_sequence<at...>) {
            return use(std::get<at>(call->values)...);
        }(std::make_index_sequence<M::size - 1>());
    }
};

template <class M>
inline constexpr auto fields_of<WithoutOutcome<M>> = M::describe_first(std::make_index_sequence<M::size - 1>());
template <class M> inline constexpr Form form_of<WithoutOutcome<M>> = Form::record;

template <class M> inline constexpr bool is_call = false;
template <class Class, std::size_t index> inline constexpr bool is_call<Arguments<Class, index>> = true;

// The payload of a reply, or of an item of a stream.
template <class Value> struct Returned {
    Value value{};
    MOTET_FIELDS(value)
};
template <> struct Returned<std::monostate> {
    static constexpr std::monostate value{};
};

// The message with the result of a method.
template <class M> struct ReplyTo : Returned<typename InReply<typename M::Parts::Result>::type> {
    static constexpr std::string_view motet_record = M::motet_record;
};

// The stored fields of an object, as a message that reads and writes them in place.
template <class Class> struct State {
    Class *object = nullptr;

    static constexpr std::string_view motet_record = []() -> std::string_view {
        if constexpr (requires { Class::motet_signatures; }) {
            return Class::motet_signatures[0];
        } else {
            return "state";  // a follower's struct with some of the fields
        }
    }();
    static constexpr std::string_view motet_field_names{};
    static constexpr bool motet_computes_defaults = true;  // the constructor must not run only to make a schema
    template <class Use> auto motet_use_fields(Use &&use) const {
        if constexpr (HasFields<Class>) {
            return object->motet_use_fields(use);
        } else {
            return use();
        }
    }
};

// A stored state may lack any field.
template <class Class>
inline constexpr auto fields_of<State<Class>> = [] {
    auto fields = fields_of<Class>;
    for (Field &field : fields) {
        field.has_default = true;
    }
    return fields;
}();
template <class Class> inline constexpr Form form_of<State<Class>> = Form::record;

// Returns a name such as "accounts.getbalance.reply", followed by NUL characters.
template <std::size_t size>
constexpr std::array<char, size> type_name(std::string_view name, std::string_view method, std::string_view end) {
    std::array<char, size> text{};
    char *next = std::copy(name.begin(), name.end(), text.data());
    *next++ = method.empty() ? '\0' : '.';
    for (const char letter : method) {
        if (letter != '_') {
            *next++ = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
        }
    }
    std::copy(end.begin(), end.end(), next);
    return text;
}

template <class Class, std::size_t index, bool is_reply> struct MethodTypeName {
    static constexpr std::string_view method = method_name(Class::motet_signatures, index);
    static constexpr auto text =
        type_name<Class::motet_name.size() + method.size() + 8>(Class::motet_name, method, is_reply ? ".reply" : "");
    static constexpr const char *value = text.data();
};

template <class Class, std::size_t index> void check_parameter_names() {
    using M = Arguments<Class, index>;
    static_assert(names_differ(fields_of<M>), "two names of parameters differ only in case, _ or -; rename one");
    static_assert(outcome_at<M> < 0 || outcome_at<M> + 1 == static_cast<int>(M::size),
                  "Motet fills a parameter named outcome, so it must be the last one");
}

template <class Class, std::size_t... index> const MakeSchema *method_schemas(std::index_sequence<index...>) {
    (check_parameter_names<Class, index>(), ...);
    static constexpr MakeSchema all[] = {&schema_of<Arguments<Class, index>>...,
                                         &schema_of<ReplyTo<Arguments<Class, index>>>..., nullptr};
    return all;
}

// Declares a class to a system that runs it, whose Config may have left its methods out.
template <class Class> void declare_class(motet_system_t *system) {
    thread_local motet_system_t *known = nullptr;  // so that each further spawn costs nothing; see type_of()
    if (known == system) {
        return;
    }
    for (const MakeSchema *schema = method_schemas<Class>(Indices<Class>()); *schema != nullptr; ++schema) {
        check(motet_system_declare(system, (*schema)().c_str()));
    }
    if constexpr (is_entity<Class>) {
        check(motet_system_declare(system, schema_of<State<Class>>().c_str()));
    }
    if constexpr (has_rows<Class>) {
        RowsOf<Class>::declare(system);
    }
    known = system;
}

// MOTET_METHODS calls this before main() begins. The compiler instantiates it after the class is complete.
template <class Class> bool declare_methods() {
    if constexpr (check_methods<Class, !is_entity<Class>>()) {
        static const ClassDeclaration declaration({Class::motet_name, method_schemas<Class>(Indices<Class>())});
    }
    return true;
}

}  // namespace detail

template <class Class, std::size_t index>
struct message_name<detail::Arguments<Class, index>> : detail::MethodTypeName<Class, index, false> {
    static constexpr const char *reply = detail::MethodTypeName<Class, index, true>::value;
};

template <class Class, std::size_t index>
struct message_name<detail::ReplyTo<detail::Arguments<Class, index>>> : detail::MethodTypeName<Class, index, true> {};

template <class Class> struct message_name<detail::State<Class>> {
    static constexpr auto text = detail::type_name<Class::motet_name.size() + 1>(Class::motet_name, "", "");
    static constexpr const char *value = text.data();
};

}  // namespace motet
