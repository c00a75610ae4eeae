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

// Lets a class take over states that were stored with up to 8 other types, such as by a handler that it replaces, or
// under a former name of its entities. Use it inside the class: MOTET_STATE_WAS("bank.Balance").
#define MOTET_STATE_WAS(...) static constexpr ::motet::detail::FormerNames motet_state_was{__VA_ARGS__};

// Declares the indexes of hosted entities, on their fields or on those of their rows (docs/rows.md). Use it in the
// public part of the class: MOTET_INDEXES("unique lower(email)", "plan, created_at", "logins: device").
#define MOTET_INDEXES(...) [[maybe_unused]] static constexpr std::string_view motet_indexes[] = {__VA_ARGS__};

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
template <class... M> struct Messages;

namespace detail {
// The context of the method that runs on this thread.
[[gnu::visibility("default")]] inline thread_local Context *method_context = nullptr;

// what: the function or field that needs it.
inline Context &running_method(const char *what) {
    if (method_context == nullptr || current_context == nullptr) {
        throw Error(Code::invalid_state,
                    what + std::string(" works only in a method that Motet has called, on its thread"));
    }
    return *method_context;
}
}  // namespace detail

// The base of a class with methods. SystemView::host() runs one object of it for each key. For a plain actor, pass
// motet::actor<Class>() to spawn().
//
// The members in MOTET_FIELDS are the state. They are loaded before the first method or hook, and a field that the
// stored state lacks keeps the value from the constructor. If a method has changed them, they are committed before its
// caller gets the result. If it throws, they return to their earlier values. A const method must not change them, not
// even through a pointer, because they are not compared after it. Caches and connections go into MOTET_NOT_SENT.
// What keeps growing goes into MOTET_ROWS (motet/rows.hpp).
//
// An initial value such as a random code is stored when the instance starts, so that it does not change later. To tell
// it from a constant, the props construct one more object. If the constructor takes a Context or a value that cannot be
// copied, they cannot, and so all initial values are stored.
class Entity {
  public:
    // A class lists other messages as every actor class does (motet/behavior.hpp), such as those of a topic or the
    // hooks PreStart and PostStop. What their handlers change in the fields is saved too.
    using Messages = motet::Messages<>;

  protected:
    // The context of the running method or handler. Throws Code::invalid_state anywhere else, such as in another
    // thread or in a function for Future::then(). A constructor can take the context as its first parameter.
    static Context &context() { return detail::running_method("context()"); }
};

}  // namespace motet
