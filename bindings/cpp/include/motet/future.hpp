// Future: the reply to a message that was sent with ask().
//
//     motet::Future<Price> future = shop.ask<Price>(GetPrice{});
//     Price price = future.get(); // waits; throws an Error if there is no reply
//
// In a coroutine of an actor, wait with co_await (motet/coroutine.hpp).
//
// Threads: use a future in one thread at a time.
#pragma once

#include <motet/ask.h>
#include <motet/duration.hpp>
#include <motet/message.hpp>
#include <motet/owned.hpp>

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

namespace motet {

namespace detail {
template <class Reply> class Answer;
}

// A value, or the Error that explains why there is none.
template <class Value> class Outcome {
  public:
    Outcome(Value value) : content_(std::move(value)) {}
    Outcome(Error error) : content_(std::move(error)) {}

    explicit operator bool() const { return content_.index() == 0; }

    // The value. Throws the Error if there is none, and a refusal as its own class.
    [[nodiscard]] const Value &value() const {
        if (const auto *error = std::get_if<Error>(&content_)) {
            detail::throw_error(*error);
        }
        return std::get<Value>(content_);
    }

    // The Error. Call it only if there is no value.
    [[nodiscard]] const Error &error() const { return std::get<Error>(content_); }

  private:
    std::variant<Value, Error> content_;
};

// The reply to a message. Outside of actors, get() waits for it, and then() calls a function. In an actor, use co_await
// or pipe_to().
//
// Destroying a future that is not complete cancels its ask (motet/call.hpp). Its handler may then never run.
template <class Reply> class Future {
  public:
    // Makes the value of a future from the message that is the reply.
    using Read = Reply (*)(const Message &);

    Future(motet_system_t *system, motet_future_t *owned, Read read = decode)
        : system_(system), future_(owned), read_(read) {}

    // Returns a future of the same reply, whose value a function makes. This future cannot be used afterwards.
    template <class Value> [[nodiscard]] Future<Value> read_with(Value (*read)(const Message &)) && {
        return Future<Value>(system_, future_.release(), read);
    }

    // Waits for the reply, at most until the timeout of the ask. Throws an Error if there is none. It blocks the
    // thread. In a handler, it works only on dispatchers for that, such as "blocking" and "pinned". On the dispatcher
    // "default" it throws Code::invalid_state; use co_await there.
    Reply get() {
        detail::check(motet_future_wait(future_.get()));
        return value_of(system_, read_, motet_future_reply(future_.get()));
    }

    // Whether the future is complete: it has the reply, or the ask has failed. Does not wait.
    [[nodiscard]] bool ready() const {
        return detail::check_number(motet_future_poll(future_.get(), nullptr), "future") == 1;
    }

    // Waits at most this time, and returns whether the future is complete. In a handler, the rules for get() apply.
    [[nodiscard]] bool wait_for(Duration time) {
        motet_error_t *error = motet_future_wait_for(future_.get(), time.nanoseconds());
        if (motet_error_code(error) == MOTET_E_INVALID && !ready()) {
            detail::check(error);
        }
        motet_error_free(error);
        return ready();
    }

    // Calls use(Outcome<Reply>) when the future is complete. The function runs on a thread of the engine, so it must
    // not block, and it must not throw. The future cannot be used afterwards.
    template <class Use> void then(Use use) && {
        if (!future_) {
            throw Error(Code::invalid, "this future was moved from, or is used already");
        }
        struct Waiting {
            motet_system_t *system;
            Read read;
            Use use;
        };
        auto waiting = std::make_unique<Waiting>(Waiting{system_, read_, std::move(use)});
        motet_future_then(
            future_.release(),
            [](std::int32_t code, const char *message, const motet_message_t *reply, void *argument) noexcept {
                std::unique_ptr<Waiting> done(static_cast<Waiting *>(argument));
                const detail::ContextScope none(nullptr);  // this can be the thread of the handler that replies
                done->use(outcome(done->system, done->read, code, message, reply));
            },
            waiting.release());
    }

    // Sends the result to an actor when the future is complete: the reply itself, or a Failure. sender: the sender of
    // that message; by default the actor that replied. The future cannot be used afterwards.
    void pipe_to(const Ref &target, const Ref &sender = {}) && {
        const std::int32_t code = motet_future_pipe(future_.release(), target.get(), sender.get());
        if (code != MOTET_OK) {
            throw Error(static_cast<Code>(code), "a future that is there needs an actor to be piped to");
        }
    }

    // Only a motet::Coroutine can wait for a future with co_await.
    void operator co_await() const = delete;

  private:
    friend class detail::Answer<Reply>;
    template <class Item> friend class Stream;

    static Reply decode(const Message &reply) { return reply.as<Reply>(); }

    // The end of a stream or of a wait has no reply.
    static Reply value_of(motet_system_t *system, Read read, const motet_message_t *reply) {
        if constexpr (std::is_default_constructible_v<Reply>) {
            if (reply == nullptr) {
                return Reply();
            }
        }
        return read(Message(system, reply));
    }

    static Outcome<Reply> outcome(motet_system_t *system, Read read, std::int32_t code, const char *message,
                                  const motet_message_t *reply) {
        if (code != MOTET_OK) {
            return Error(static_cast<Code>(code), message != nullptr ? message : motet_code_text(code));
        }
        try {
            return value_of(system, read, reply);
        } catch (const Error &error) {
            return error;
        }
    }

    motet_system_t *system_;
    detail::Owned<motet_future_t, motet_future_free> future_;
    Read read_;
    bool needs_no_turn_ = false;  // a coroutine goes on at once if its reply is there
};

}  // namespace motet
