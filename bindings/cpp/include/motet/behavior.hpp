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

#include <motet/batch.hpp>
#include <motet/context.hpp>
#include <motet/exception.hpp>
#include <motet/generator.hpp>
#include <motet/signals.hpp>

#include <array>
#include <concepts>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <type_traits>
#include <utility>

namespace motet {

// Lists the messages that an actor class handles. The class needs a function receive(motet::Context &, const M &) for
// each message M. It returns void, or motet::Task<> if it waits with co_await (motet/task.hpp), or motet::Generator
// if it replies with a stream (motet/generator.hpp). An entry motet::Batch<M> takes several M at once
// (motet/batch.hpp).
//
// The last entry may be motet::Message, which stands for all other messages. Its function returns whether it handled
// the message.
template <class... M> struct Messages {};

namespace detail {

// The message of an entry of Messages.
template <class T> struct MessageOf { using type = T; };
template <class M> struct MessageOf<Batch<M>> { using type = M; };

// Runs a handler, or a part of a coroutine.
template <class M, class Run> void run_handler(const M &, Run run) { run(); }
template <class M, class Run> void run_handler(const Batch<M> &batch, Run run) {
    try {
        within({}, run);
    } catch (...) {
        for (std::size_t i = 1; i < batch.size(); ++i) {  // the engine fails the first one
            fail_with_current_exception(batch[i].call);
        }
        throw;
    }
}

// A message that a coroutine handles. Context and message live as long as the coroutine, so it can take them by
// reference.
template <class Object, class M> class HandlingOf final : public Handling {
  public:
    // keep: the owner of the object, if that can end before the coroutine.
    HandlingOf(Object &object, motet_context_t *context, M message, std::shared_ptr<void> keep)
        : keep_(std::move(keep)), context_(context), message_(std::move(message)),
          task_(object.receive(context_, message_)) {}

    void begin(motet_context_t *context) { resume(context, task_.begin(*this)); }

  private:
    [[nodiscard]] motet_context_t *context() const override { return context_.context_; }
    [[nodiscard]] const Call &call() const override { return context_.call(); }

    void resume(motet_context_t *context, std::coroutine_handle<> point) override {
        run_handler(message_, [&] {
            context_.context_ = context;
            point.resume();
            context_.context_ = nullptr;
            task_.end();
        });
    }

    std::shared_ptr<void> keep_;
    Context context_;
    M message_;
    decltype(std::declval<Object &>().receive(context_, message_)) task_;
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

// Returns the current message and those that the engine adds to its batch.
template <class M> Batch<M> read_batch(motet_context_t *context, const Message &first) {
    Batch<M> batch;
    batch.push_back({read_message<M>(first), Call(context)});
    const auto collect = [](motet_context_t *raw, const motet_message_t *member, void *state) noexcept {
        try {
            static_cast<Batch<M> *>(state)->push_back(
                {read_message<M>(Message(motet_context_system(raw), member)), Call(raw)});
            return std::int32_t{MOTET_OK};
        } catch (const Unreadable &unreadable) {
            return motet_context_fail(raw, MOTET_E_TYPE_MISMATCH, unreadable.reason.c_str());
        } catch (...) {
            return fail_with_current_exception(raw);
        }
    };
    motet_context_batch(context, collect, &batch);  // after an error, the members so far are the batch
    return batch;
}

// Returns the argument of the handler for an entry of Messages.
template <class T> T read_entry([[maybe_unused]] motet_context_t *context, const Message &message) {
    if constexpr (std::is_same_v<T, typename MessageOf<T>::type>) {
        return read_message<T>(message);
    } else {
        return read_batch<typename MessageOf<T>::type>(context, message);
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
            using Sent = typename MessageOf<T>::type;
            return check_number(type_of<Sent>(system), message_name<Sent>::value);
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
            return (type == handled || is_former_type<typename MessageOf<T>::type>(message.system(), type)) &&
                   handle<T>(context, message, keep);
        }
    }

    template <class T> bool handle(Context &context, const Message &message, const std::shared_ptr<void> &keep) {
        using Result = decltype(object_.receive(context, std::declval<T>()));
        motet_context_t *raw = context.context_;
        if constexpr (is_generator<Result>) {
            static_assert(Sendable<T>, "a generator handles one message, not a batch");
            if (const Call &call = context.call(); !call.is_stream()) {
                const bool is_ask = call.status() != Code::invalid_state;
                call.finish();  // the ask fails, and its error says to use a stream
                return is_ask;
            }
        }
        if constexpr (std::same_as<Result, Task<>> || is_generator<Result>) {
            std::make_shared<HandlingOf<Class, T>>(object_, raw, read_entry<T>(raw, message), keep)->begin(raw);
        } else {
            static_assert(!is_task<Result>, "a handler that is a coroutine has no value: it returns motet::Task<>");
            T entry = read_entry<T>(raw, message);
            if constexpr (Sendable<T>) {
                object_.receive(context, std::move(entry));
            } else {
                run_handler(entry, [&] { object_.receive(context, std::as_const(entry)); });
            }
        }
        return true;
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
        return motet_context_fail(raw, MOTET_E_TYPE_MISMATCH, unreadable.reason.c_str());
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
