// Actor: creates props from a class, or from functions.
//
//     class Counter {
//       public:
//         using Messages = motet::Messages<Add>;
//         explicit Counter(int start) : total_(start) {}
//         Total receive(motet::Context &, const Add &add) { return {total_ += add.count}; } // the reply
//
//       private:
//         int total_;
//     };
//
//     motet::Ref one = system.spawn(motet::actor<Counter>(10)); // a class, with the arguments of its constructor
//     motet::Ref two = system.spawn(motet::actor<int>( // functions that share a state, here an int
//         [](int &total, motet::Context &, const Add &add) { return Total{total += add.count}; }));
//
// If a handler throws an exception, the actor fails, and its supervisor decides what happens.
#pragma once

#include <motet/behavior.hpp>
#include <motet/handlers.hpp>

#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

namespace motet {

namespace detail {

// The state of an actor of functions that have none.
struct NoState {};

// An actor of functions: a state, and the functions that handle messages with it. All instances share the functions,
// except for mutable ones, whose captures are a part of the state.
template <class State, class... Handlers> class FunctionActor {
  public:
    using Messages = motet::Messages<typename HandlerOf<Handlers>::Handled...>;
    static constexpr bool takes_handlers = ((HandlerOf<Handlers>::is_mutable && !is_copyable<Handlers>()) || ...);

    explicit FunctionActor(std::tuple<Handlers...> &handlers)
        : FunctionActor(handlers, std::index_sequence_for<Handlers...>()) {}

    template <class M> auto receive(Context &context, M &&message) {
        auto &handler = std::get<index_for<std::remove_cvref_t<M>>()>(handlers_);
        using Of = HandlerOf<std::remove_cvref_t<decltype(handler)>>;
        using Passed = std::conditional_t<std::is_lvalue_reference_v<typename Of::Parameter>, M &, M &&>;
        if constexpr (std::is_void_v<typename Of::State>) {
            return handler(context, static_cast<Passed>(message));
        } else {
            return handler(state_, context, static_cast<Passed>(message));
        }
    }

  private:
    template <class Handler> using Own = std::conditional_t<HandlerOf<Handler>::is_mutable, Handler, const Handler &>;
    template <class Handler>
    using Source = std::conditional_t<HandlerOf<Handler>::is_mutable, Passed<Handler>, const Handler &>;

    template <std::size_t... at>
    FunctionActor(std::tuple<Handlers...> &handlers, std::index_sequence<at...>)
        : handlers_(static_cast<Source<Handlers>>(std::get<at>(handlers))...) {}

    template <class M> static constexpr std::size_t index_for() {
        std::size_t index = 0;
        (void)((std::is_same_v<typename HandlerOf<Handlers>::Handled, M> || (++index, false)) || ...);
        return index;
    }

    std::tuple<Own<Handlers>...> handlers_;
    State state_{};
};

template <class State, class... Handlers> Props function_actor(Handlers... handlers) {
    if constexpr (check_handlers<State, Handlers...>()) {
        using Actor = FunctionActor<State, Handlers...>;
        return make_props<Actor, Actor::takes_handlers>(
            [kept = std::tuple<Handlers...>(std::move(handlers)...)](Context &) mutable { return Actor(kept); });
    } else {
        return Props::none();
    }
}

// It is checked in the declaration of actor(), because GCC would report the Messages of a local class as unused.
template <class Class>
concept ListsMessages = requires { typename Class::Messages; };

template <class Class, class... Arguments>
concept Constructs =
    std::is_constructible_v<Class, Context &, Arguments...> || std::is_constructible_v<Class, Arguments...>;

// Whether the compiler can evaluate the constructor that construct() calls.
template <class Class, class... Arguments>
concept ConstantEntity =
    is_entity<Class> && sizeof...(Arguments) == 0 && !std::is_constructible_v<Class, Context &> && Constant<Class>;

template <class Class, class... Arguments> Class construct([[maybe_unused]] Context &context, Arguments &&...values) {
    if constexpr (std::is_constructible_v<Class, Context &, Arguments...>) {
        return Class(context, std::forward<Arguments>(values)...);
    } else {
        return Class(std::forward<Arguments>(values)...);
    }
}

// SystemView::host() and serve() set the remaining options, which have no effect anywhere else.
template <class Class> void describe_class(Props &props) {
    ClassProps::mark(props, &declare_class<Class>);
    props.set("class", std::string(Class::motet_name));
    if constexpr (is_entity<Class>) {
        props.set("durable", "on");
        use_options<Class>([&](const ClassOptions &options) {
            set_options(props, options);
            ClassProps::keep_role(props, options.role);
        });
    }
    if constexpr (has_rows<Class>) {
        RowsOf<Class>::describe(props);
    }
}

// The props lend their arguments if they can, because a restart needs them again. A container of values that cannot be
// copied claims to have a copy constructor, so it is not possible to find out whether the class would copy it.
template <class Class, class... Arguments> Props class_actor(Arguments... arguments) {
    constexpr bool lends = Constructs<Class, const Arguments &...> &&
                           ((is_copyable<Arguments>() == std::is_copy_constructible_v<Arguments>) && ...);
    constexpr bool fits = lends || Constructs<Class, Passed<Arguments>...>;
    static_assert(fits, "no public constructor of the actor class takes these arguments; it can take each by value or "
                        "as a const reference, after an optional motet::Context &");
    if constexpr (check_class<Class>(typename ListedMessages<Class>::type()) && check_entity<Class>() && fits) {
        constexpr bool is_constant = ConstantEntity<Class, Arguments...>;
        auto make = [... kept = std::move(arguments)](Context &context) mutable {
            return construct<Class>(
                context, static_cast<std::conditional_t<lends, const Arguments &, Passed<Arguments>>>(kept)...);
        };
        Props props = make_props<Class, !lends, is_constant>(std::move(make));
        if constexpr (has_methods<Class>) {
            describe_class<Class>(props);
        }
        return props;
    } else {
        return Props::none();
    }
}

template <class Class>
using PropsFor = std::conditional_t<is_entity<Class> || has_methods<Class>, PropsOf<Class>, Props>;

// Handlers that do not come from props, such as those of Context::become(), and the instance that calls them.
template <class... Handlers> struct Becoming {
    using Actor = FunctionActor<NoState, Handlers...>;

    Becoming(std::tuple<Handlers...> functions, Context &context)
        : handlers(std::move(functions)), instance([this](Context &) { return Actor(handlers); }, context, false) {}

    std::tuple<Handlers...> handlers;
    Instance<Actor, typename Actor::Messages> instance;
};

}  // namespace detail

template <class... Handlers> Code Context::become(Handlers... handlers) {
    refuse_in_method("become()");
    if (!class_.empty()) {
        throw Error(Code::invalid_state, "become() would hide the methods of this class; keep its mode in a field");
    }
    if constexpr (detail::check_handlers<detail::NoState, Handlers...>()) {
        using Becoming = detail::Becoming<Handlers...>;
        // Shared, because a coroutine of these handlers can continue after other handlers have replaced them.
        using Kept = std::shared_ptr<Becoming>;
        auto becoming =
            std::make_unique<Kept>(std::make_shared<Becoming>(std::tuple<Handlers...>(std::move(handlers)...), *this));
        std::int32_t code = motet_context_become(
            context_,
            [](motet_context_t *raw, const motet_message_t *message, void *state) -> std::int32_t {
                const Kept &kept = *static_cast<Kept *>(state);
                return detail::receive(kept->instance, raw, message, kept);
            },
            becoming.get(), [](void *state) { delete static_cast<Kept *>(state); });
        if (code == MOTET_OK) {
            (void)becoming.release();
        }
        return static_cast<Code>(code);
    } else {
        return Code::invalid;
    }
}

// Creates props in one of three ways:
//
//     motet::actor<Worker>(arguments...)  a class with methods or with Messages, and the arguments of its
//                                         constructor. If that takes a Context & first, it receives one
//     motet::actor(functions...)          lambdas or functions of (Context &, const M &). Each handles the type M
//     motet::actor<State>(functions...)   functions that take a State & first. Each instance has a new State
//
// Each instance gets its own copy of the arguments and of a mutable lambda, also after a restart. What cannot be
// copied, such as a socket or a std::unique_ptr, is moved into the first instance instead. The props can then create no
// other one, so a failure stops the actor. To keep such a value across restarts, take it as a const reference.
template <class Class = void, class... Arguments,
          bool is_class = detail::ListsMessages<Class> || detail::has_methods<Class>>
[[nodiscard]] detail::PropsFor<Class> actor(Arguments... arguments) {
    if constexpr (is_class) {
        return detail::PropsFor<Class>(detail::class_actor<Class>(std::move(arguments)...));
    } else if constexpr (std::is_void_v<Class>) {
        return detail::function_actor<detail::NoState>(std::move(arguments)...);
    } else if constexpr ((detail::Handler<Arguments> || ...) || (!std::is_class_v<Class> && sizeof...(Arguments) > 0)) {
        return detail::function_actor<Class>(std::move(arguments)...);
    } else {
        static_assert(std::is_void_v<Class>, "an actor class lists its messages; add `using Messages = "
                                             "motet::Messages<...>;` to its public part");
        return Props::none();
    }
}

template <class Class> Ref SystemView::host(const HostOptions &options) const {
    if constexpr (detail::check_methods<Class>()) {
        return host(actor<Class>(), options);
    } else {
        return {};
    }
}

template <class Class> Ref SystemView::serve(int limit, const ServeOptions &options) const {
    if constexpr (detail::check_methods<Class, true>()) {
        return serve(actor<Class>(), limit, options);
    } else {
        return {};
    }
}

}  // namespace motet
