// Handlers: finds out what the functions of an actor take, and turns common mistakes into one error of the compiler
// that names the cure. Internal: programs do not need this header.
//
// Each check returns whether it has passed, so that its caller can leave out the code that would cause further errors.
#pragma once

#include <motet/behavior.hpp>
#include <motet/signals.hpp>

#include <type_traits>
#include <utility>

namespace motet::detail {

// std::is_copy_constructible is true for every container, even if its items cannot be copied.
template <class Value> constexpr bool is_copyable() {
    if constexpr (Container<Value>) {
        return std::is_copy_constructible_v<Value> && std::is_copy_constructible_v<typename Value::value_type>;
    } else {
        return std::is_copy_constructible_v<Value>;
    }
}

// How a new instance gets a value that its props keep.
template <class Value> using Passed = std::conditional_t<is_copyable<Value>(), const Value &, Value &&>;

// The parts of a handler function. Its State is void if it takes none.
template <bool changes, class Result, class... Parameters> struct Signature {};
template <bool changes, class Result, class C, class M>
    requires std::is_same_v<const C, const Context>
struct Signature<changes, Result, C &, M> {
    static constexpr bool is_mutable = changes;
    using State = void;
    using Parameter = M;
    using Handled = std::remove_cvref_t<M>;
    using Returned = Result;
};
template <bool changes, class Result, class S, class C, class M>
struct Signature<changes, Result, S &, C &, M> : Signature<changes, Result, C &, M> {
    using State = S;
};

template <class R, class... P> Signature<false, R, P...> signature_of(R (*)(P...));
template <class R, class C, class... P> Signature<false, R, P...> signature_of(R (C::*)(P...) const);
template <class R, class C, class... P> Signature<true, R, P...> signature_of(R (C::*)(P...));
template <class Function> auto signature_of(const Function &) -> decltype(signature_of(&Function::operator()));

template <class Function> using HandlerOf = decltype(detail::signature_of(std::declval<Function>()));

template <class Function>
concept Handler = requires { typename HandlerOf<Function>::Handled; };

// What can be in Messages.
template <class T>
concept Entry = Sendable<T> || std::is_same_v<T, Message> || EventFamily<T>;

template <class T> constexpr bool check_entry() {
    if constexpr (Entry<T>) {
        return true;
    } else {
        return check_message<T>();
    }
}

template <class M, class Result> constexpr bool check_hook() {
    constexpr bool can_end = std::is_void_v<Result> || !(std::is_same_v<M, PostStop> || std::is_same_v<M, PreRestart>);
    static_assert(can_end, "nothing continues after PostStop or PreRestart, so their handlers return void; send with "
                           "tell() or post() instead of co_await");
    constexpr bool can_start = !Sendable<Result> || !(std::is_same_v<M, PreStart> || std::is_same_v<M, PostRestart>);
    static_assert(can_start, "PreStart and PostRestart have no sender to reply to; return void or motet::Coroutine<>");
    return can_end && can_start;
}

template <class M, class... All> inline constexpr bool is_there_once = (int{std::is_same_v<M, All>} + ...) == 1;

template <class State, class... Handlers> constexpr bool check_handlers() {
    constexpr bool are_handlers = sizeof...(Handlers) > 0 && (Handler<Handlers> && ...);
    static_assert(are_handlers, "a handler takes (motet::Context &, const Message &), or (State &, motet::Context &, "
                                "const Message &); write these types out instead of auto");
    if constexpr (are_handlers) {
        constexpr bool have_state = ((std::is_void_v<typename HandlerOf<Handlers>::State> ||
                                      std::is_convertible_v<State *, typename HandlerOf<Handlers>::State *>) &&
                                     ...);
        static_assert(have_state, "a handler takes a state that the actor does not have; name its type, as in "
                                  "motet::actor<int>(...)");
        constexpr bool differ =
            (is_there_once<typename HandlerOf<Handlers>::Handled, typename HandlerOf<Handlers>::Handled...> && ...);
        static_assert(differ, "two handlers take the same type of message; join them into one");
        return have_state && differ && (check_entry<typename HandlerOf<Handlers>::Handled>() && ...) &&
               (check_hook<typename HandlerOf<Handlers>::Handled, typename HandlerOf<Handlers>::Returned>() && ...);
    } else {
        return false;
    }
}

template <class Class, class M> constexpr bool check_receive() {
    constexpr bool has_receive = Receives<Class, M> || Receives<Class, M &>;
    static_assert(has_receive || is_entity<Class>,
                  "a type in Messages has no handler; add a public receive(motet::Context &, const M &)");
    static_assert(has_receive || !is_entity<Class>,
                  "a type in Messages has no handler; add a public receive(const M &), "
                  "which in a motet::Entity takes no context");
    if constexpr (has_receive) {
        return check_hook<M, ResultOf<Class, M>>();
    } else {
        return false;
    }
}

// The hooks are methods in the other languages, but messages here.
template <class Class>
concept HasHookMethod = requires { &Class::pre_start; } || requires { &Class::post_stop; } ||
                        requires { &Class::pre_restart; } || requires { &Class::post_restart; };

// The overloads of a function cannot be listed. But to choose among them, the compiler tries to convert the argument
// to the parameter of each, and so it instantiates Listed for each type that a receive() takes.
template <class Received, class... M> struct Listed {
    static_assert(!Entry<Received> || (std::is_convertible_v<M, const Received &> || ...),
                  "the actor class has a receive() for a type that is not in its Messages, so it would never be "
                  "called; add the type to Messages");
};
template <class... M> struct AnyListed {
    template <class T, std::size_t = sizeof(Listed<std::remove_cv_t<T>, M...>)> operator T() const;
};

template <class M, class R, class C> void find_receive(R (C::*)(Context &, M));
template <class M, class R, class C> void find_receive(R (C::*)(Context &, M) const);
template <class M, class R> void find_receive(R (*)(Context &, M));
template <class M, class R, class C> void find_receive(R (C::*)(M));
template <class M, class R, class C> void find_receive(R (C::*)(M) const);
template <class M, class R> void find_receive(R (*)(M));

// Deduction fails if one of the overloads is a template. That one would be instantiated for AnyListed.
template <class Class, class M>
concept ReceivesWithoutTemplates = requires { detail::find_receive<M>(&Class::receive); };

template <class Class, class... M> constexpr bool check_class(Messages<M...>) {
    static_assert(!HasHookMethod<Class> || (std::is_same_v<M, PreStart> || ...) || (std::is_same_v<M, PostStop> || ...),
                  "a method such as post_stop() is never called; list motet::PostStop in Messages, and add a "
                  "receive() for it");
    if constexpr (!(check_entry<M>() && ...)) {
        return false;
    } else if constexpr (sizeof...(M) == 0 ||
                         ((ReceivesWithoutTemplates<Class, const M &> || ReceivesWithoutTemplates<Class, M> ||
                           ReceivesWithoutTemplates<Class, M &&> || ReceivesWithoutTemplates<Class, M &>) ||
                          ...)) {
        (void)ReceivesWithContext<Class, AnyListed<M...>>;
        if constexpr (is_entity<Class>) {
            (void)ReceivesAlone<Class, AnyListed<M...>>;
        }
    }
    return (check_receive<Class, M>() && ...);
}

template <class Class> constexpr bool check_entity() {
    if constexpr (!is_entity<Class> && has_methods<Class>) {
        return check_methods<Class, true>();
    } else if constexpr (!is_entity<Class>) {
        return true;
    } else if constexpr (check_methods<Class>()) {
        return check_fields<Class>();
    } else {
        return false;
    }
}

}  // namespace motet::detail
