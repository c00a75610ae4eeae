// Generator: a handler that replies with a stream, as a coroutine.
//
//     motet::Generator<Token> receive(motet::Context &, const Generate &generate) {
//         for (const Token &token : model_.tokens(generate.text)) {
//             co_yield token;
//         }
//     }
//
// co_yield sends an item, and waits until the reader can take another one. At each co_yield, the actor handles its
// other messages. A generator can also use co_await, and the rules of motet/coroutine.hpp apply.
//
// - The end of the coroutine is the end of the stream.
// - If the reader has left, co_yield throws Code::canceled or Code::timeout.
// - An exception that leaves the coroutine fails the stream. The actor does not fail. A refusal keeps its class.
// - In a durable entity, the coroutine can only read. A changed field or row, a post, reminder or task fails the
// stream.
// - The message must be sent with stream(). An ask fails with Code::invalid_state, and a tell is unhandled.
#pragma once

#include <motet/binding/step.h>
#include <motet/call.hpp>
#include <motet/coroutine.hpp>

#include <coroutine>

namespace motet {

// The result of a handler that yields the items of a stream.
template <class Item> using Generator = Coroutine<detail::Yields<Item>>;

namespace detail {

template <class T> inline constexpr bool is_generator = false;
template <class Item> inline constexpr bool is_generator<Generator<Item>> = true;

template <class Item> class CoroutinePromiseOf<Yields<Item>> : public CoroutinePromise {
  public:
    Generator<Item> get_return_object() {
        return Generator<Item>(std::coroutine_handle<CoroutinePromiseOf>::from_promise(*this));
    }
    void return_void() const noexcept {}

    auto yield_value(const Item &item) { return await_transform(send(item)); }

    // Sends an item, or returns false if the reader is behind.
    using TrySend = bool (*)(const Call &, const Item &);

    void begin(Handling &handling, TrySend try_send) {
        call_ = &handling.call();
        try_send_ = try_send;
        CoroutinePromise::begin(handling);
    }

    // Ends the stream. Calls finish() before that, unless the step is undone. A method fails only with Code::failed.
    template <class Finish> void result(Finish finish, bool is_method) const {
        try {
            check();
            finish();
        } catch (...) {
            if (current_exception_code() == MOTET_E_REFUSAL) {
                throw;  // so the engine undoes the step even if the reader has left
            }
            motet_step_abort(call_->self_.get(), MOTET_STEP_CURRENT, current_exception_text().c_str());
            call_->fail(is_method ? Code::failed : static_cast<Code>(current_exception_code()),
                        current_exception_text());
            return;
        }
        if (const Code code = call_->finish(); code != Code::ok) {
            call_->fail(code, text(code));
        }
    }

  private:
    // Waits also if the reader keeps up. Otherwise a fast reader would keep the actor from its other messages.
    Coroutine<> send(const Item &item) const {
        for (bool sent = false; !sent;) {
            sent = try_send_(*call_, item);
            co_await call_->writable();
        }
    }

    const Call *call_ = nullptr;
    TrySend try_send_ = nullptr;
};

}  // namespace detail
}  // namespace motet
