// Coroutine: the result of a handler that waits for replies without blocking its thread.
//
//     motet::Coroutine<Greeting> receive(motet::Context &, const Visit &visit) {
//         co_return co_await visit.host.ask<Greeting>(Greet{visit.name}); // the value of the handler is its reply
//     }
//
// A handler that returns a motet::Coroutine can use co_await for a Future and for another Coroutine. For a future, it
// returns the reply or throws the Error.
//
// While the coroutine waits:
//
// - The actor handles no other message, so its state does not change. The thread is free for other actors. After
//   Context::interleave(), and in a generator, the actor does handle other messages. The coroutine still continues
//   inside the actor, and never at the same time as another handler.
// - Context and message stay valid until the coroutine ends. reply(), forward() and sender() always refer to its own
//   message.
// - A PoisonPill waits until the coroutine has ended.
// - After a restart or any other stop of the actor, the coroutine does not continue. Its variables are destroyed, and
//   its asks are canceled. If its message was an ask, that fails.
//
// An exception that leaves the coroutine is a failure of the actor, unless it follows from a caller that has given up
// (motet/call.hpp).
//
// A lambda that is a coroutine can use its captures: the lambda lives as long as its actors.
#pragma once

#include <motet/exception.hpp>
#include <motet/future.hpp>

#include <coroutine>
#include <exception>
#include <memory>
#include <optional>
#include <utility>

namespace motet {

class Call;
template <class Value = void> class Coroutine;

namespace detail {

template <class Object, class M> class HandlingOf;
template <class Item> struct Yields {};  // the value of a motet::Generator

template <class T> inline constexpr bool is_coroutine = false;
template <class Value> inline constexpr bool is_coroutine<Coroutine<Value>> = true;

// A message that a coroutine handles. Whatever that waits for, a future or another coroutine, owns this object.
class Handling : public std::enable_shared_from_this<Handling> {
  public:
    Handling() = default;
    Handling(const Handling &) = delete;
    Handling &operator=(const Handling &) = delete;
    virtual ~Handling() = default;

    // Continues the coroutine at a point until it waits or ends. Throws the exception that ended it.
    virtual void resume(motet_context_t *context, std::coroutine_handle<> point) = 0;

    // The context; NULL while the coroutine waits.
    [[nodiscard]] virtual motet_context_t *context() const = 0;

    // Whether the actor handles other messages while the coroutine waits.
    [[nodiscard]] virtual bool interleaves() const = 0;

    // The call of the message. It lives as long as this object.
    [[nodiscard]] virtual const Call &call() const = 0;
};

// Waits for a future.
template <class Reply> class Answer {
  public:
    Answer(Future<Reply> future, Handling &handling) : future_(std::move(future)), handling_(handling) {}

    [[nodiscard]] bool await_ready() {
        const motet_message_t *item = future_.needs_no_turn_ ? motet_future_reply(future_.future_.get()) : nullptr;
        if (item != nullptr) {
            outcome_.emplace(Future<Reply>::outcome(future_.system_, future_.read_, MOTET_OK, nullptr, item));
        }
        return item != nullptr;
    }

    void await_suspend(std::coroutine_handle<> point) {
        point_ = point;
        auto waiting = std::make_unique<Waiting>(Waiting{handling_.shared_from_this(), this});
        const auto wait = handling_.interleaves() ? motet_context_then : motet_context_await;
        const std::int32_t code = wait(handling_.context(), future_.future_.release(), go_on, waiting.get(),
                                       [](void *state) { delete static_cast<Waiting *>(state); });
        if (code == MOTET_E_INVALID_STATE) {
            throw Error(Code::invalid_state, "an actor awaits its own reply, but handles no message while it waits; "
                                             "call the function instead, or context.interleave() before");
        }
        if (code != MOTET_OK) {
            throw Error(static_cast<Code>(code), std::string("co_await of a future: ") + motet_code_text(code));
        }
        (void)waiting.release();
    }

    Reply await_resume() { return outcome_->value(); }

  private:
    // Keeps the coroutine and this object alive while they wait.
    struct Waiting {
        std::shared_ptr<Handling> handling;
        Answer *answer;
    };

    static std::int32_t go_on(motet_context_t *context, std::int32_t code, const char *message,
                              const motet_message_t *reply, void *state) noexcept {
        auto &waiting = *static_cast<Waiting *>(state);
        try {
            Answer &answer = *waiting.answer;
            answer.outcome_.emplace(
                Future<Reply>::outcome(answer.future_.system_, answer.future_.read_, code, message, reply));
            waiting.handling->resume(context, answer.point_);
            return MOTET_OK;
        } catch (...) {
            return fail_with_current_exception(context);
        }
    }

    Future<Reply> future_;
    Handling &handling_;
    std::coroutine_handle<> point_;
    std::optional<Outcome<Reply>> outcome_;
};

// The common part of the promises of all coroutines.
class CoroutinePromise {
  public:
    struct Final {
        [[nodiscard]] bool await_ready() const noexcept { return false; }
        template <class Promise>
        [[nodiscard]] std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> ended) const noexcept {
            CoroutinePromise &promise = ended.promise();
            return promise.caller_ ? promise.caller_ : std::noop_coroutine();
        }
        void await_resume() const noexcept {}
    };

    [[nodiscard]] std::suspend_always initial_suspend() const noexcept { return {}; }
    [[nodiscard]] Final final_suspend() const noexcept { return {}; }
    void unhandled_exception() noexcept { failure_ = std::current_exception(); }

    // A coroutine can wait only for a future or another one. Anything else could continue it outside of its actor.
    template <class Reply> Answer<Reply> await_transform(Future<Reply> &&future) {
        return Answer<Reply>(std::move(future), *handling_);
    }
    template <class Value> auto await_transform(Coroutine<Value> &&other) {
        return std::move(other).part_of(*handling_);
    }
    template <class Item> void await_transform(Coroutine<Yields<Item>> &&) = delete;  // a generator is only a handler
    template <class Other> void await_transform(Other &&) = delete;

    void begin(Handling &handling, std::coroutine_handle<> caller = {}) {
        handling_ = &handling;
        caller_ = caller;
    }

  protected:
    void check() const {
        if (failure_) {
            std::rethrow_exception(failure_);
        }
    }

  private:
    Handling *handling_ = nullptr;
    std::coroutine_handle<> caller_;
    std::exception_ptr failure_;
};

template <class Value> class CoroutinePromiseOf : public CoroutinePromise {
  public:
    Coroutine<Value> get_return_object();
    void return_value(Value value) { value_.emplace(std::move(value)); }
    Value result() {
        check();
        return std::move(*value_);
    }

  private:
    std::optional<Value> value_;
};

template <> class CoroutinePromiseOf<void> : public CoroutinePromise {
  public:
    Coroutine<void> get_return_object();
    void return_void() const noexcept {}
    void result() const { check(); }
};

}  // namespace detail

// A coroutine that has not begun. An actor begins it as its handler, or another one by waiting for it.
template <class Value> class [[nodiscard]] Coroutine {
  public:
    using promise_type = detail::CoroutinePromiseOf<Value>;

    Coroutine(Coroutine &&other) noexcept : coroutine_(std::exchange(other.coroutine_, {})) {}
    Coroutine &operator=(Coroutine &&other) noexcept {
        std::swap(coroutine_, other.coroutine_);
        return *this;
    }
    ~Coroutine() {
        if (coroutine_) {
            coroutine_.destroy();
        }
    }

  private:
    template <class Object, class M> friend class detail::HandlingOf;
    friend class detail::CoroutinePromise;
    friend promise_type;

    // Waits for another coroutine.
    struct Part {
        Coroutine awaited;
        detail::Handling &handling;

        [[nodiscard]] bool await_ready() const noexcept { return false; }
        [[nodiscard]] std::coroutine_handle<> await_suspend(std::coroutine_handle<> caller) const noexcept {
            awaited.coroutine_.promise().begin(handling, caller);
            return awaited.coroutine_;
        }
        Value await_resume() const { return awaited.coroutine_.promise().result(); }
    };

    explicit Coroutine(std::coroutine_handle<promise_type> coroutine) : coroutine_(coroutine) {}

    Part part_of(detail::Handling &handling) && { return {std::move(*this), handling}; }

    // Functions for a coroutine that is a handler: they begin it, and return its value or throw its exception.
    std::coroutine_handle<> begin(detail::Handling &handling, auto... more) {
        coroutine_.promise().begin(handling, more...);
        return coroutine_;
    }
    [[nodiscard]] bool has_ended() const { return coroutine_.done(); }
    auto result(auto... more) { return coroutine_.promise().result(more...); }

    std::coroutine_handle<promise_type> coroutine_;
};

namespace detail {

template <class Value> Coroutine<Value> CoroutinePromiseOf<Value>::get_return_object() {
    return Coroutine<Value>(std::coroutine_handle<CoroutinePromiseOf>::from_promise(*this));
}

inline Coroutine<void> CoroutinePromiseOf<void>::get_return_object() {
    return Coroutine<void>(std::coroutine_handle<CoroutinePromiseOf>::from_promise(*this));
}

}  // namespace detail
}  // namespace motet
