// Behavior: calls the receive() functions of an actor class. Programs use motet::Messages; the rest is internal.
//
//     class Worker {
//       public:
//         using Messages = motet::Messages<Job, motet::Terminated>;
//
//         void receive(motet::Context &context, const Job &job);
//         void receive(motet::Context &context, const motet::Terminated &terminated);
//     };
#pragma once

#include <motet/context.hpp>
#include <motet/entity_context.hpp>
#include <motet/exception.hpp>
#include <motet/generator.hpp>
#include <motet/signals.hpp>

#include <array>
#include <atomic>
#include <concepts>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

namespace motet {

// Lists the messages that an actor class handles. The class needs a function receive(motet::Context &, const M &) for
// each message M, which can also take it by value. In a motet::Entity, the function takes only the message.
//
// The function returns void, or its reply: a message, a std::variant of messages, or a std::optional that is empty if
// there is no reply yet. If it waits with co_await, it returns a motet::Coroutine of that (motet/coroutine.hpp). To
// reply with a stream, it returns a motet::Generator (motet/generator.hpp).
//
// After a restart, the new instance gets PreStart, unless PostRestart is in the list. The failed instance
// gets PostStop, unless PreRestart is in the list.
//
// The last entry may be motet::Message, which stands for all other messages. Its function returns whether it handled
// the message.
template <class... M> struct Messages {};

namespace detail {

template <class Class, class M>
concept ReceivesWithContext =
    requires(Class &object, Context &context, M &&message) { object.receive(context, std::forward<M>(message)); };
template <class Class, class M>
concept ReceivesAlone = requires(Class &object, M &&message) { object.receive(std::forward<M>(message)); };
template <class Class, class M>
concept Receives =
    (is_entity<Class> && ReceivesAlone<Class, M>) || (!is_entity<Class> && ReceivesWithContext<Class, M>);

template <class Class, class M> auto call_receive(Class &object, [[maybe_unused]] Context &context, M &&message) {
    if constexpr (is_entity<Class>) {
        return object.receive(std::forward<M>(message));
    } else {
        return object.receive(context, std::forward<M>(message));
    }
}

template <class Class, class M> auto call_handler(Class &object, [[maybe_unused]] Context &context, M &message) {
    if constexpr (is_call<M>) {
        return message.call(object);
    } else if constexpr (Sendable<M> && Receives<Class, M>) {
        return call_receive(object, context, std::move(message));
    } else {
        return call_receive(object, context, message);
    }
}
template <class Class, class M>
using ResultOf =
    decltype(detail::call_handler(std::declval<Class &>(), std::declval<Context &>(), std::declval<M &>()));

// Sends the value of a handler as its reply.
template <class Value> void reply_with(Context &context, const Value &value) {
    if constexpr (is_optional<Value>) {
        if (value) {
            reply_with(context, *value);
        }
    } else if constexpr (is_variant<Value>) {
        std::visit([&context](const auto &member) { reply_with(context, member); }, value);
    } else if constexpr (Sendable<Value>) {
        if (const Code code = context.reply(value); code != Code::ok) {
            throw Error(code, std::string("the reply ") + message_name<Value>::value + ": " + text(code));
        }
    } else {
        static_assert(Sendable<Value>, "the value that a handler returns is its reply, but this is not a message; "
                                       "return nothing, or give the type a name with MOTET_MESSAGE");
    }
}

// The time in which a handler runs without waiting. Only a motet::Entity has anything to do before and after it.
template <bool has_fields> class Turn {
  public:
    Turn(NoFields &, Context &, motet_context_t *) {}
    void pause() {}
    void finish(bool) {}
    void take_back() {}
};
template <> class Turn<true> {
  public:
    Turn(StoredFields &fields, Context &context, motet_context_t *raw) : context_(context), raw_(raw) {
        fields.enter(raw, &context);
        context.fields_ = &fields;
        method_context = &context;
    }
    ~Turn() { method_context = outer_; }
    Turn(const Turn &) = delete;
    Turn &operator=(const Turn &) = delete;

    void pause() { context_.fields_->pause(&context_); }
    void finish(bool may_have_changed) { context_.fields_->finish(raw_, may_have_changed); }
    void take_back() { context_.fields_->take_back(); }

  private:
    Context &context_;
    motet_context_t *raw_;
    Context *outer_ = method_context;
};

template <class M> inline constexpr bool may_change = true;
template <class Class, std::size_t index>
inline constexpr bool may_change<Arguments<Class, index>> = !MethodAt<Class, index>::is_const;

// Gets the result of a handler, saves the fields, and replies. The reply comes last, because the save can still fail.
template <class M, class ThisTurn, class GetResult>
void end_handler(motet_context_t *raw, ThisTurn &turn, GetResult get_result) {
    [[maybe_unused]] Context context(raw);  // that of a method refuses to reply
    if constexpr (std::is_void_v<decltype(get_result())>) {
        get_result();
        turn.finish(may_change<M>);
        if constexpr (is_call<M>) {
            reply_with(context, ReplyTo<M>{});
        }
    } else {
        auto result = get_result();
        turn.finish(may_change<M>);
        try {
            if constexpr (is_call<M>) {
                reply_with(context, ReplyTo<M>{{std::move(result)}});
            } else {
                reply_with(context, result);
            }
        } catch (...) {
            turn.take_back();
            throw;
        }
    }
}

// Runs code of a method. The code of another call would mislead its caller: a timeout says that the outcome is unknown.
template <class Run> auto run_method(motet_context_t *context, Run run) {
    try {
        return run();
    } catch (const Error &error) {
        const Code code = error.code();
        if (code == Code::refusal || code == Code::failed ||
            ((code == Code::canceled || code == Code::timeout) && CallStatus(context).canceled())) {
            throw;
        }
        throw Error(Code::failed, std::string(error.name()) + ": " + error.what());
    } catch (const std::bad_alloc &error) {
        throw Error(Code::failed, error.what());
    }
}

// Runs a handler, or a part of a coroutine.
template <class M, class Run> void run_handler([[maybe_unused]] motet_context_t *context, Run run) {
    if constexpr (is_call<M>) {
        run_method(context, run);
    } else {
        run();
    }
}

// A message that a coroutine handles. Context and message live as long as the coroutine, so it can take them by
// reference.
template <class Object, class M> class HandlingOf final : public Handling {
  public:
    // keep: the owner of the object, if that can end before the coroutine.
    HandlingOf(Object &object, FieldsFor<Object> &fields, motet_context_t *context, M message,
               std::shared_ptr<void> keep)
        : keep_(std::move(keep)), fields_(fields), context_(context), message_(std::move(message)),
          task_(create(object)) {}

    void begin(motet_context_t *context) {
        if constexpr (is_generator<ResultOf<Object, M>>) {
            resume(context, task_.begin(*this, &try_send<typename InReply<Streamed>::type>));
        } else {
            resume(context, task_.begin(*this));
        }
    }

  private:
    using ThisTurn = Turn<is_entity<Object>>;
    using Streamed = typename ForCaller<ResultOf<Object, M>>::type;

    // This is a turn too, because a plain function can change fields before it returns the coroutine of another.
    ResultOf<Object, M> create(Object &object) {
        context_.runs_method_ = is_call<M>;
        context_.class_ = class_name<Object>();
        ThisTurn turn(fields_, context_, context_.context_);
        const auto call = [&] { return call_handler(object, context_, message_); };
        auto coroutine = is_call<M> ? run_method(context_.context_, call) : call();
        turn.pause();
        return coroutine;
    }

    template <class Item> static bool try_send(const Call &call, const Item &item) {
        if constexpr (is_call<M>) {
            return call.try_send(ReplyTo<M>{{item}});
        } else {
            return call.try_send(item);
        }
    }

    [[nodiscard]] motet_context_t *context() const override { return context_.context_; }
    [[nodiscard]] const Call &call() const override { return context_.own_call(); }
    [[nodiscard]] bool interleaves() const override {
        return is_generator<ResultOf<Object, M>> || context_.interleaves_;
    }

    void resume(motet_context_t *context, std::coroutine_handle<> point) override {
        const ContextScope scope(context);
        run_handler<M>(context, [&] {
            ThisTurn turn(fields_, context_, context);
            context_.context_ = context;
            point.resume();
            context_.context_ = nullptr;
            if (!task_.has_ended()) {
                turn.pause();
            } else if constexpr (is_generator<ResultOf<Object, M>>) {
                task_.result([&] { turn.finish(may_change<M>); }, is_call<M>);
            } else {
                end_handler<M>(context, turn, [&] { return task_.result(); });
            }
        });
    }

    std::shared_ptr<void> keep_;
    FieldsFor<Object> &fields_;
    Context context_;
    M message_;
    ResultOf<Object, M> task_;
};

// Returns the argument of the handler for an entry of Messages.
template <class T> T read_message([[maybe_unused]] const Message &message) {
    if constexpr (is_one_of<T, PreStart, PostStop>) {
        return {};  // the message can be a signal of a restart
    } else {
        try {
            return message.as<T>();
        } catch (const std::bad_alloc &) {
            throw;
        } catch (const Error &error) {
            throw Unreadable{error.what()};
        } catch (...) {
            throw Unreadable{current_exception_text()};
        }
    }
}

// A system can host one class and call through another with the same name. The engine then takes the methods of both
// for those of each.
template <class Class> bool is_call_of_namesake([[maybe_unused]] std::string_view type) {
    if constexpr (is_entity<Class>) {
        return type.substr(0, type.rfind('.')) == Class::motet_name && type != Class::motet_name;
    } else {
        return false;
    }
}

// An instance of an actor: the object, and the numbers of the message types that it handles.
template <class Class, class List> class Instance;
template <class Class, class... M> class Instance<Class, Messages<M...>> {
  public:
    template <class Make>
    Instance(Make &&make, Context &context, bool has_constant_defaults)
        : types_{number<M>(context.system().get())...}, object_(make(marked(context))),
          fields_(object_, context.context_, has_constant_defaults) {}

    // Returns whether the message was handled. keep: the owner of this instance, if that can end before a coroutine.
    bool receive(Context &context, const Message &message, const std::shared_ptr<void> &keep = {}) {
        marked(context);
        std::size_t index = 0;
        motet_type_t type = message.type();
        if (type == MOTET_TYPE_PRE_RESTART) {
            has_failed_ = true;
        } else if (type == MOTET_TYPE_POST_STOP && has_failed_) {
            return true;  // a stop has met the restart, and this object has had its last hook already
        }
        if constexpr (is_entity<Class>) {
            if (type <= MOTET_TYPE_POST_RESTART) {  // the four hooks have the lowest numbers
                fields_.before_hook(context.context_, type);
            }
        }
        return (try_one<M>(types_[index++], type, context, message, keep) || ...) || store_defaults(type, context);
    }

  private:
    static Context &marked(Context &context) {
        if constexpr (has_methods<Class>) {
            context.class_ = Class::motet_name;
        }
        return context;
    }

    // The start of an instance is a step, which stores its computed defaults even if the class has no hook for it.
    bool store_defaults([[maybe_unused]] motet_type_t type, [[maybe_unused]] Context &context) {
        if constexpr (is_entity<Class>) {
            if (fields_.has_computed_defaults() && (type == MOTET_TYPE_PRE_START || type == MOTET_TYPE_POST_RESTART)) {
                Turn<true>(fields_, context, context.context_).finish(false);
                return true;
            }
        }
        return false;
    }

    // Message types of programs have much higher numbers, so 0 can stand for any type.
    static constexpr motet_type_t any_type = 0;

    template <class T> static motet_type_t number(motet_system_t *system) {
        if constexpr (std::is_same_v<T, Message> || EventFamily<T>) {
            return any_type;
        } else {
            return check_number(type_of<T>(system), message_name<T>::value);
        }
    }

    // Whether a hook runs for a signal of a restart, because the class has no handler of its own for that.
    template <class T> static constexpr bool stands_in_for([[maybe_unused]] motet_type_t type) {
        if constexpr (std::is_same_v<T, PreStart>) {
            return type == MOTET_TYPE_POST_RESTART && !is_one_of<PostRestart, M...>;
        } else {
            return std::is_same_v<T, PostStop> && type == MOTET_TYPE_PRE_RESTART && !is_one_of<PreRestart, M...>;
        }
    }

    template <class T>
    bool try_one(motet_type_t handled, motet_type_t type, Context &context, const Message &message,
                 const std::shared_ptr<void> &keep) {
        if constexpr (std::is_same_v<T, Message>) {
            if (type < MOTET_TYPE_FIRST_USER || is_call_of_namesake<Class>(message.type_name())) {
                return false;
            }
            static_assert(std::convertible_to<decltype(call_receive(object_, context, message)), bool>,
                          "the overload for motet::Message returns whether it handled it, and is not a coroutine");
            Turn<is_entity<Class>> turn(fields_, context, context.context_);
            const bool is_handled = call_receive(object_, context, message);
            if (is_handled) {
                turn.finish(true);
            }
            return is_handled;
        } else if constexpr (EventFamily<T>) {
            if (!T::includes(type)) {
                return false;
            }
            static_assert(std::is_void_v<decltype(call_receive(object_, context, T{message}))>,
                          "the handler of a family of events is not a coroutine, and returns nothing");
            Turn<is_entity<Class>> turn(fields_, context, context.context_);
            call_receive(object_, context, T{message});
            turn.finish(true);
            return true;
        } else {
            return (type == handled || stands_in_for<T>(type) || is_former_type<T>(message.system(), type)) &&
                   handle<T>(context, message, keep);
        }
    }

    template <class T> bool handle(Context &context, const Message &message, const std::shared_ptr<void> &keep) {
        using Result = ResultOf<Class, T>;
        motet_context_t *raw = context.context_;
        if constexpr (is_generator<Result>) {
            if (const Call &call = context.call(); !call.is_stream()) {
                const bool is_ask = call.status() != Code::invalid_state;
                call.finish();  // the ask fails, and its error says to use a stream
                return is_ask;
            }
        }
        if constexpr (is_coroutine<Result>) {
            std::make_shared<HandlingOf<Class, T>>(object_, fields_, raw, read_message<T>(message), keep)->begin(raw);
        } else {
            T entry = read_message<T>(message);
            context.runs_method_ = is_call<T>;
            run_handler<T>(raw, [&] {
                Turn<is_entity<Class>> turn(fields_, context, raw);
                end_handler<T>(raw, turn, [&] { return call_handler(object_, context, entry); });
            });
        }
        return true;
    }

    std::array<motet_type_t, sizeof...(M)> types_;
    bool has_failed_ = false;
    Class object_;
    [[no_unique_address]] FieldsFor<Class> fields_;
};

template <class Class, std::size_t... index, class... M>
Messages<Arguments<Class, index>..., M...> with_calls(std::index_sequence<index...>, Messages<M...>);

// The messages that a class lists. One that serves tasks need not have a list.
template <class Class> struct ListedMessages {
    using type = Messages<>;
};
template <class Class>
    requires requires { typename Class::Messages; }
struct ListedMessages<Class> {
    using type = typename Class::Messages;
};

// The messages of a class, after the calls of its methods.
template <class Class> auto all_messages() {
    if constexpr (has_methods<Class>) {
        return decltype(with_calls<Class>(Indices<Class>(), typename ListedMessages<Class>::type()))();
    } else {
        return typename Class::Messages();
    }
}

// Passes a message from the handler of the C interface to an instance.
template <class ThisInstance>
std::int32_t receive(ThisInstance &instance, motet_context_t *raw, const motet_message_t *message,
                     const std::shared_ptr<void> &keep = {}) noexcept {
    try {
        const ContextScope scope(raw);
        Context context(raw);
        Message view(motet_context_system(raw), message);
        return instance.receive(context, view, keep) ? MOTET_OK : MOTET_E_UNHANDLED;
    } catch (const Unreadable &unreadable) {
        return unreadable.is_state ? MOTET_OK
                                   : motet_context_fail(raw, MOTET_E_TYPE_MISMATCH, unreadable.reason.c_str());
    } catch (...) {
        return fail_with_current_exception(raw);
    }
}

// Creates props from a function that creates the object of the actor. The function is kept until the last actor has
// ended. once: it moves values into the object, so it must not be called again.
template <class Class, bool once, bool has_constant_defaults = false, class Make> Props make_props(Make make) {
    struct Kept {
        Make make;
        std::atomic<bool> is_used{false};
    };
    using ThisInstance = Instance<Class, decltype(all_messages<Class>())>;
    motet_props_t *props = motet_props_new(
        [](motet_context_t *raw, const motet_message_t *message, void *state) -> std::int32_t {
            return receive(*static_cast<ThisInstance *>(state), raw, message);
        },
        nullptr);
    Props owner(props);
    motet_props_state(
        props,
        [](motet_context_t *raw, void *argument, void **state) -> std::int32_t {
            try {
                Kept &kept = *static_cast<Kept *>(argument);
                if (once && kept.is_used.exchange(true)) {
                    return motet_context_fail(raw, MOTET_E_INVALID_STATE,
                                              "its props have moved a value that cannot be copied into their first "
                                              "instance, so they cannot create another one; take the value as a const "
                                              "reference, or share it with std::shared_ptr");
                }
                const ContextScope scope(raw);
                Context context(raw);
                *state = new ThisInstance(kept.make, context, has_constant_defaults);
                return MOTET_OK;
            } catch (...) {
                return fail_with_current_exception(raw);
            }
        },
        [](void *state) { delete static_cast<ThisInstance *>(state); }, new Kept{std::move(make)},
        [](void *argument) { delete static_cast<Kept *>(argument); });
    return owner;
}

}  // namespace detail
}  // namespace motet
