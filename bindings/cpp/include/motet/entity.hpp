// Entity: a class whose fields are its state, and whose methods are what callers can ask.
//
//     MOTET_REFUSAL(NoFunds);
//
//     struct Account : motet::Entity {
//         std::int64_t balance = 0;
//         MOTET_FIELDS(balance)
//
//         std::int64_t withdraw(std::int64_t amount) {
//             if (amount > balance) {
//                 throw NoFunds("only " + std::to_string(balance) + " left");
//             }
//             return balance -= amount;
//         }
//         std::int64_t get_balance() const { return balance; }
//
//         MOTET_METHODS(Account, "accounts", (withdraw, amount), (get_balance))
//     };
//
//     system.host<Account>();
//     system.entity<Account>("ada").call<&Account::withdraw>(10).ask().get();
//
// motet/invocation.hpp describes the side of the caller.
#pragma once

#include <motet/error.hpp>
#include <motet/methods.hpp>

#include <string_view>
#include <type_traits>

// Declares the name of a class, and the methods that callers can ask. Use it in the public part of the class. Each
// method is listed with the names of its parameters, which are the same in every language:
//
//     MOTET_METHODS(Account, "accounts", (deposit, amount), (get_balance), (transfer, to, amount))
//
// A method takes its parameters by value or by const reference. It returns a value or nothing, a motet::Coroutine of
// that if it waits with co_await, or a motet::Generator for a stream. A program that only calls methods need not define
// them. A derived class inherits this list, and its methods replace those with the same names.
#define MOTET_METHODS(Type, name, ...)                                                                                 \
    [[maybe_unused]] static constexpr std::string_view motet_name = name;                                              \
    [[maybe_unused]] static constexpr std::string_view motet_signatures[] = {                                          \
        #Type MOTET_DETAIL_EACH(MOTET_DETAIL_SIGNATURE, __VA_ARGS__)};                                                 \
    template <class MotetSelf>                                                                                         \
    using MotetMethods = ::motet::detail::Methods<MotetSelf MOTET_DETAIL_EACH(MOTET_DETAIL_METHOD, __VA_ARGS__)>;      \
    [[maybe_unused]] static inline const bool motet_is_declared = ::motet::detail::declare_methods<Type>();

// Gives a parameter a default, so that a caller in any language or of an older release may leave it out. Use it after
// MOTET_METHODS: MOTET_PARAMETER_DEFAULT(deposit, note, "none"). Motet cannot see the default arguments of C++.
#define MOTET_PARAMETER_DEFAULT(method, parameter, ...)                                                                \
    MOTET_DETAIL_CHECK_PARAMETER(method, parameter)                                                                    \
    template <class MotetValue> static MotetValue motet_parameter_default(MOTET_DETAIL_PARAMETER(method, parameter)) { \
        return __VA_ARGS__;                                                                                            \
    }

// Does for a parameter what MOTET_NAMES does for a field. Use it after MOTET_METHODS:
// MOTET_PARAMETER_NAMES(deposit, amount, .was = {"cents"}).
#define MOTET_PARAMETER_NAMES(method, parameter, ...)                                                                  \
    MOTET_DETAIL_CHECK_PARAMETER(method, parameter)                                                                    \
    static constexpr ::motet::detail::Names motet_parameter_names(MOTET_DETAIL_PARAMETER(method, parameter)) {         \
        return {__VA_ARGS__};                                                                                          \
    }

// Lists the fields whose initial values are always the same, so that a read of a new key need not store them:
// MOTET_CONSTANT_DEFAULTS(limit). Use it in the public part of a class whose constructor the compiler cannot evaluate.
// In such a struct for rows, it lists the defaults that an older row may be read with.
#define MOTET_CONSTANT_DEFAULTS(...)                                                                                   \
    [[maybe_unused]] static constexpr std::string_view motet_constant_defaults = #__VA_ARGS__;

// Declares what all nodes that run a class must agree on. Use it in the public part of the class, with the members of
// motet::ClassOptions in their order:
//
//     MOTET_OPTIONS(Chat, .indexes = {"lines: author"}, .retired = {"fax"}, .followed = {"lines"}, .partitions = 64)
//
// Those from open_to_clients on apply only if the class is hosted, but role also applies to a singleton that names none
// of its own. A class of tasks has the members of motet::TaskClassOptions. A derived class inherits each option that it
// does not give a value itself; with a name of its own, it does not inherit was.
#define MOTET_OPTIONS(Type, ...)                                                                                       \
    [[maybe_unused]] static auto motet_options() { return ::motet::detail::OptionsFor<Type>{__VA_ARGS__}; }            \
    template <class MotetDerived>                                                                                      \
    friend std::enable_if_t<!std::is_same_v<MotetDerived, Type>, Type *> motet_has_options(Type *, MotetDerived *) {   \
        return nullptr;                                                                                                \
    }

#define MOTET_DETAIL_PARAMETER(method, parameter)                                                                      \
    ::motet::detail::Position<::motet::detail::find_parameter(motet_signatures, #method, #parameter)>
#define MOTET_DETAIL_CHECK_PARAMETER(method, parameter)                                                                \
    static_assert(::motet::detail::find_parameter(motet_signatures, #method, #parameter) >= 0,                         \
                  "MOTET_METHODS does not list this method with this parameter");
#define MOTET_DETAIL_SIGNATURE(list) MOTET_DETAIL_TEXT list
#define MOTET_DETAIL_METHOD(list) MOTET_DETAIL_POINTER list
#define MOTET_DETAIL_TEXT(...) , #__VA_ARGS__
#define MOTET_DETAIL_POINTER(member, ...) , &MotetSelf::member

// Calls a macro with each of the items. A macro cannot call itself, so each further scan of the result handles one more
// item. There are enough scans for 256.
#define MOTET_DETAIL_EACH(macro, ...) __VA_OPT__(MOTET_DETAIL_SCAN_256(MOTET_DETAIL_NEXT(macro, __VA_ARGS__)))
#define MOTET_DETAIL_NEXT(macro, item, ...)                                                                            \
    macro(item) __VA_OPT__(MOTET_DETAIL_AGAIN MOTET_DETAIL_PARENTHESES(macro, __VA_ARGS__))
#define MOTET_DETAIL_AGAIN() MOTET_DETAIL_NEXT
#define MOTET_DETAIL_PARENTHESES ()
#define MOTET_DETAIL_SCAN_256(...)                                                                                     \
    MOTET_DETAIL_SCAN_64(MOTET_DETAIL_SCAN_64(MOTET_DETAIL_SCAN_64(MOTET_DETAIL_SCAN_64(__VA_ARGS__))))
#define MOTET_DETAIL_SCAN_64(...)                                                                                      \
    MOTET_DETAIL_SCAN_16(MOTET_DETAIL_SCAN_16(MOTET_DETAIL_SCAN_16(MOTET_DETAIL_SCAN_16(__VA_ARGS__))))
#define MOTET_DETAIL_SCAN_16(...)                                                                                      \
    MOTET_DETAIL_SCAN_4(MOTET_DETAIL_SCAN_4(MOTET_DETAIL_SCAN_4(MOTET_DETAIL_SCAN_4(__VA_ARGS__))))
#define MOTET_DETAIL_SCAN_4(...) MOTET_DETAIL_SCAN(MOTET_DETAIL_SCAN(MOTET_DETAIL_SCAN(__VA_ARGS__)))
#define MOTET_DETAIL_SCAN(...) __VA_ARGS__

namespace motet {

class Context;
class EntityContext;
template <class... M> struct Messages;

namespace detail {
// The context of the actor whose method runs on this thread.
[[gnu::visibility("default")]] inline thread_local Context *method_context = nullptr;

// Returns that actor. what: the function or field that needs it.
inline const motet_ref_t *running_method(const char *what) {
    if (method_context == nullptr || current_context == nullptr) {
        throw Error(Code::invalid_state,
                    what + std::string(" works only in a method that Motet has called, on its thread"));
    }
    return motet_context_self(current_context);
}
}  // namespace detail

// The base of a class with methods. SystemView::host() runs one object of it for each key. For a single object with
// a name, pass motet::actor<Class>() to spawn(), also inside motet::singleton(). Either way the class is durable,
// unless its MOTET_OPTIONS have `.durable = false`.
//
// The members in MOTET_FIELDS are the state. They are loaded before the first method or hook, and a field that the
// stored state lacks keeps the value from the constructor. If a method has changed them, they are committed before its
// caller gets the result. If it throws, they return to their earlier values. A const method must not change them, not
// even through a pointer, because they are not compared after it. Caches and connections go into MOTET_NOT_SENT.
// What keeps growing goes into MOTET_ROWS (motet/rows.hpp).
//
// After each method, no std::shared_ptr in the fields shares its content, not even with a cache. A set or the key of
// a map cannot have a pointer.
//
// An initial value such as a random code is stored when the instance starts, so that it does not change later. Only a
// constant is not: a field in MOTET_CONSTANT_DEFAULTS, or each field if `Class()` is a constant expression and the
// props have no arguments.
class Entity {
  public:
    // A class lists other messages as an actor class does (motet/behavior.hpp), such as those of a timer or the hooks
    // PreStart and PostStop. Its receive() takes only the message, and is a step as a method is.
    using Messages = motet::Messages<>;

  protected:
    // The context of the running method or receive() (motet/entity_context.hpp). Throws Code::invalid_state anywhere
    // else, such as in the constructor, in another thread or in a function for Future::then().
    inline static EntityContext context();
};

}  // namespace motet
