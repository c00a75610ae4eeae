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
#include <motet/exception.hpp>
#include <motet/signals.hpp>

#include <array>
#include <concepts>
#include <memory>
#include <new>
#include <string>
#include <type_traits>
#include <utility>

namespace motet {

// Lists the messages that an actor class handles. The class needs a function receive(motet::Context &, const M &) for
// each message M. It returns void, or motet::Task<> if it waits with co_await (motet/task.hpp).
//
// The last entry may be motet::Message, which stands for all other messages. Its function returns whether it handled
// the message.
template <class... M> struct Messages {};

namespace detail {

// A message that a coroutine handles. Context and message live as long as the coroutine, so it can take them by
// reference.
template <class Object, class M> class HandlingOf final : public Handling {
  public:
    // keep: the owner of the object, if that can end before the coroutine.
    HandlingOf(Object &object, motet_context_t *context, M message, std::shared_ptr<void> keep)
        : keep_(std::move(keep)), context_(context), message_(std::move(message)),
          task_(object.receive(context_, message_)) {}

    void begin(motet_context_t *context) { run(context, task_.begin(*this)); }

  private:
    void enter(motet_context_t *context) override { context_.context_ = context; }
    void end() override { task_.end(); }

    std::shared_ptr<void> keep_;
    Context context_;
    M message_;
    Task<> task_;
};

// Why a message cannot be read as the struct that a handler takes. The message is then unhandled, and the actor does
// not fail.
struct Unreadable {
    std::string reason;
};

template <class T> T read_message(const Message &message) {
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

// An instance of an actor: the object, and the numbers of the message types that it handles.
template <class Class, class List> class Instance;
template <class Class, class... M> class Instance<Class, Messages<M...>> {
  public:
    template <class Make>
    Instance(Make &make, Context &context) : types_{number<M>(context.system().get())...}, object_(make(context)) {}

    // Returns whether the message was handled. keep: the owner of this instance, if that can end before a coroutine.
    bool receive(Context &context, const Message &message, const std::shared_ptr<void> &keep = {}) {
        std::size_t index = 0;
        motet_type_t type = message.type();
        return (try_one<M>(types_[index++], type, context, message, keep) || ...);
    }

  private:
    // Message types of programs have much higher numbers, so 0 can stand for any type.
    static constexpr motet_type_t any_type = 0;

    template <class T> static motet_type_t number(motet_system_t *system) {
        if constexpr (std::is_same_v<T, Message> || EventFamily<T>) {
            return any_type;
        } else {
            return check_number(type_of<T>(system), message_name<T>::value);
        }
    }

    template <class T>
    bool try_one(motet_type_t handled, motet_type_t type, Context &context, const Message &message,
                 const std::shared_ptr<void> &keep) {
        if constexpr (std::is_same_v<T, Message>) {
            if (type < MOTET_TYPE_FIRST_USER) {
                return false;
            }
            static_assert(std::convertible_to<decltype(object_.receive(context, message)), bool>,
                          "the overload for motet::Message returns whether it handled it, and is not a coroutine");
            return object_.receive(context, message);
        } else if constexpr (EventFamily<T>) {
            if (!T::includes(type)) {
                return false;
            }
            static_assert(std::is_void_v<decltype(object_.receive(context, T{message}))>,
                          "the handler of a family of events is not a coroutine, and returns nothing");
            object_.receive(context, T{message});
            return true;
        } else {
            if (type != handled && !is_former_type<T>(message.system(), type)) {
                return false;
            }
            using Result = decltype(object_.receive(context, std::declval<T>()));
            if constexpr (std::same_as<Result, Task<>>) {
                std::make_shared<HandlingOf<Class, T>>(object_, context.context_, read_message<T>(message), keep)
                    ->begin(context.context_);
            } else {
                static_assert(!is_task<Result>, "a handler that is a coroutine has no value: it returns motet::Task<>");
                object_.receive(context, read_message<T>(message));
            }
            return true;
        }
    }

    std::array<motet_type_t, sizeof...(M)> types_;
    Class object_;
};

// Passes a message from the handler of the C interface to an instance.
template <class ThisInstance>
std::int32_t receive(ThisInstance &instance, motet_context_t *raw, const motet_message_t *message,
                     const std::shared_ptr<void> &keep = {}) noexcept {
    try {
        Context context(raw);
        Message view(motet_context_system(raw), message);
        return instance.receive(context, view, keep) ? MOTET_OK : MOTET_E_UNHANDLED;
    } catch (const Unreadable &unreadable) {
        return motet_context_fail(raw, MOTET_E_MISFIT, unreadable.reason.c_str());
    } catch (...) {
        return fail_with_current_exception(raw);
    }
}

// Creates props from a function that creates the object of the actor. The function is kept until the last actor has
// ended.
template <class Class, class Make> Props make_props(Make make) {
    using ThisInstance = Instance<Class, typename Class::Messages>;
    motet_props_t *props = motet_props_new(
        [](motet_context_t *raw, const motet_message_t *message, void *state) -> std::int32_t {
            return receive(*static_cast<ThisInstance *>(state), raw, message);
        },
        nullptr);
    Props owner(props);
    auto kept = std::make_unique<Make>(std::move(make));
    motet_props_state(
        props,
        [](motet_context_t *raw, void *argument, void **state) -> std::int32_t {
            try {
                Context context(raw);
                *state = new ThisInstance(*static_cast<Make *>(argument), context);
                return MOTET_OK;
            } catch (...) {
                return fail_with_current_exception(raw);
            }
        },
        [](void *state) { delete static_cast<ThisInstance *>(state); }, kept.release(),
        [](void *argument) { delete static_cast<Make *>(argument); });
    return owner;
}

}  // namespace detail
}  // namespace motet
