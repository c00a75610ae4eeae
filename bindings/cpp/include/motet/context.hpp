// Context: what an actor can do while it handles a message.
//
//     void receive(motet::Context &context, const Job &job) {
//         context.watch(context.sender());
//         context.after(5s, 1, Tick{}); // a timer with the key 1
//         context.reply(Done{});
//     }
//
// Threads: use a context only inside the handler that received it.
#pragma once

#include <motet/actor.h>
#include <motet/call.hpp>
#include <motet/duration.hpp>
#include <motet/system.hpp>
#include <motet/task.hpp>

#include <optional>
#include <string>
#include <vector>

namespace motet {

namespace detail {
template <class Object, class M> class HandlingOf;
template <class Object, class List> class Instance;
}  // namespace detail

// An actor while it handles one message. Valid only inside the handler that received it; in a coroutine, until the
// coroutine ends.
//
// If an actor ends before one of its coroutines, the coroutine's variables are destroyed. A context in their
// destructors has no effect: functions return INVALID_STATE, INVALID or an empty Ref, and ask() throws.
class Context {
  public:
    explicit Context(motet_context_t *context) : context_(context) {}
    Context(const Context &) = delete;
    Context &operator=(const Context &) = delete;

    [[nodiscard]] Ref self() const { return Ref::retain(motet_context_self(context_)); }
    // The arguments with which the actor was created; see Props::of_type().
    [[nodiscard]] std::vector<std::uint8_t> arguments() const {
        std::size_t size = 0;
        const std::uint8_t *data = motet_context_arguments(context_, &size);
        return data == nullptr ? std::vector<std::uint8_t>() : std::vector<std::uint8_t>(data, data + size);
    }

    [[nodiscard]] Ref parent() const { return Ref::retain(motet_context_parent(context_)); }
    [[nodiscard]] SystemView system() const { return SystemView(motet_context_system(context_)); }
    // The trace to which the present handler belongs.
    [[nodiscard]] Trace trace() const {
        const std::uint8_t *bytes = motet_context_trace(context_);
        return bytes != nullptr ? Trace(bytes) : Trace();
    }
    // The sender of the current message; an empty Ref if there is none.
    [[nodiscard]] Ref sender() const {
        const motet_message_t *message = motet_context_message(context_);
        return message != nullptr ? Ref::retain(motet_message_sender(message)) : Ref();
    }

    // The call of the current message: its deadline, and whether the caller still waits. Copy it to use it after the
    // handler, or in another thread.
    [[nodiscard]] const Call &call() const { return call_ ? *call_ : call_.emplace(context_); }

    // Sends a message from this actor, in the current trace. Returns Code::ok if the message was accepted; see
    // motet_ref_tell().
    template <Sendable T, Takes<T> Target = Ref> Code tell(const Target &target, const T &message) {
        const Ref &ref = target;
        return send(message, [&](motet_type_t type, Bytes bytes) {
            return motet_context_tell(context_, ref.get(), type, bytes.data(), bytes.size());
        });
    }

    // Does the same with another sender, which receives the replies.
    template <Sendable T, Takes<T> Target = Ref> Code tell(const Target &target, const T &message, const Ref &sender) {
        return system().tell(target, message, sender, trace());
    }

    // Does the same in another trace, such as that of a Span.
    template <Sendable T, Takes<T> Target = Ref> Code tell(const Target &target, const T &message, const Trace &trace) {
        return system().tell(target, message, self(), trace);
    }

    // Replies to the sender of the current message. If the reply cannot be delivered, it becomes a dead letter, and the
    // result is still Code::ok.
    template <Sendable T> Code reply(const T &message) {
        return send(message, [&](motet_type_t type, Bytes bytes) {
            return motet_context_reply(context_, type, bytes.data(), bytes.size());
        });
    }

    // Replies with a payload that is already encoded.
    Code reply(motet_type_t type, Bytes bytes) {
        return static_cast<Code>(motet_context_reply(context_, type, bytes.data(), bytes.size()));
    }

    // Passes the current message to another actor. The sender stays the same, so replies go to the first sender.
    Code forward(const Ref &target) { return static_cast<Code>(motet_context_forward(context_, target.get())); }

    // Keeps the current message for later. Returns Code::mailbox_full if the stash is full.
    Code stash() { return static_cast<Code>(motet_context_stash(context_)); }

    // Puts all stashed messages back in front of the waiting ones. Returns their number.
    std::int64_t unstash_all() { return motet_context_unstash_all(context_); }

    // Replaces the handlers of the actor with functions like those of motet::actor(). unbecome() returns to the
    // previous handlers, and a restart to the first ones. Needs motet/actor.hpp.
    template <class... Handlers> Code become(Handlers... handlers);
    Code unbecome() { return static_cast<Code>(motet_context_unbecome(context_)); }

    // Sends a message in the current trace, and returns a future of the reply. In a coroutine, wait for it with
    // co_await. In other handlers, use pipe_to() to send the reply to this actor, or then() to call a function.
    template <class Reply = void, SendableArgument T, Answers<T, Reply> Target = Ref>
    [[nodiscard]] detail::Asked<detail::ReplyTo<Reply, T>, T> ask(const Target &target, T &&message, Duration timeout) {
        return system().template ask<Reply>(target, std::forward<T>(message), timeout, trace());
    }

    // Does the same as SystemView::stream(), in the current trace. In a coroutine, read it with co_await.
    template <class Item = void, Sendable T, Answers<T, Item> Target = Ref>
    Stream<detail::ReplyTo<Item, T>> stream(const Target &target, const T &message, Duration timeout,
                                            const StreamOptions &options = {}) {
        return system().template stream<Item>(target, message, timeout, options, trace());
    }

    // Returns a reference to the actor that exists at a path on any node: `co_await context.resolve(path, 5s)`. For a
    // pattern, it is the first actor that replies. Throws Code::not_found if there is none.
    Task<Ref> resolve(std::string path, Duration timeout) {
        const ActorIdentity identity = co_await ask<ActorIdentity>(system().ref(path), Identify{}, timeout);
        if (!identity.ref) {
            throw Error(Code::not_found, "no actor is at path \"" + path + "\"");
        }
        co_return identity.ref;
    }

    // Does the same as SystemView::graceful_stop(), in the current trace.
    [[nodiscard]] Future<Stopped> graceful_stop(const Ref &target, Duration timeout) {
        return system().graceful_stop(target, timeout);
    }
    template <SendableArgument T, Takes<T> Target = Ref>
    [[nodiscard]] detail::Asked<Stopped, T> graceful_stop(const Target &target, Duration timeout, T &&message) {
        return system().graceful_stop(target, timeout, std::forward<T>(message));
    }

    // The child with this name, or an empty Ref; and all present children.
    [[nodiscard]] Ref child(const std::string &name) const { return self().child(name); }
    [[nodiscard]] std::vector<Ref> children() const { return self().children(); }

    // Creates a child of this actor. An empty name stands for a generated one.
    Ref spawn(const Props &props, const std::string &name = {}) {
        motet_ref_t *child = nullptr;
        detail::check(motet_ref_spawn(motet_context_self(context_), props.get(), detail::to_name(name), &child));
        return Ref(child);
    }

    // Watches an actor on any node: when it stops, this actor receives a Terminated. An actor that does not handle it
    // fails.
    Code watch(const Ref &target) {
        return static_cast<Code>(motet_ref_watch(motet_context_self(context_), target.get()));
    }
    Code unwatch(const Ref &target) {
        return static_cast<Code>(motet_ref_unwatch(motet_context_self(context_), target.get()));
    }

    // Subscribes this actor to events. event: the name of a message type; or a topic: "cluster", "members",
    // "remoting", "dead-letters" or "mailboxes".
    void subscribe(const std::string &event) {
        detail::check(motet_system_subscribe(motet_context_system(context_), motet_context_self(context_),
                                             detail::to_text(event)));
    }

    // Subscribes this actor to events of one type or family: context.subscribe<OrderPlaced>().
    template <class Event> void subscribe() { system().events().template subscribe<Event>(self()); }
    template <class Event> void unsubscribe() { system().events().template unsubscribe<Event>(self()); }

    // Sends an event to every actor of this system that subscribes to its type, in the current trace. This actor is the
    // sender. Returns the number of actors that accepted it.
    template <Sendable Event> std::int64_t publish(const Event &event) {
        return system().events().publish(event, self(), trace());
    }

    // Stops this actor after the current message.
    void stop() { motet_ref_stop(motet_context_self(context_)); }

    // Starts a timer, which sends this actor a message after a delay. key: a number for the timer. A new timer with the
    // same key replaces the old one. All timers end with the instance of the actor. This function and the next ones
    // throw Code::invalid if a time is negative or above 146 years.
    template <Sendable T> void after(Duration delay, std::int64_t key, const T &message) {
        start_timer(&motet_context_timer, key, delay.nanoseconds(), 0, message);
    }

    // Starts a timer that sends the message repeatedly. Each interval begins when the actor has taken the previous
    // message.
    template <Sendable T> void every(Duration interval, std::int64_t key, const T &message) {
        every(interval, interval, key, message);
    }
    template <Sendable T> void every(Duration initial_delay, Duration interval, std::int64_t key, const T &message) {
        start_timer(&motet_context_timer, key, initial_delay.nanoseconds(), interval.nanoseconds(), message);
    }

    // Starts a timer that sends the message at a fixed rate. If the actor was busy, it receives the missed messages
    // afterwards.
    template <Sendable T> void at_fixed_rate(Duration interval, std::int64_t key, const T &message) {
        at_fixed_rate(interval, interval, key, message);
    }
    template <Sendable T>
    void at_fixed_rate(Duration initial_delay, Duration interval, std::int64_t key, const T &message) {
        start_timer(&motet_context_timer_fixed_rate, key, initial_delay.nanoseconds(), interval.nanoseconds(), message);
    }

    // Cancels a timer. It sends no message, even if one was already due.
    void cancel_timer(std::int64_t key) { motet_context_timer_cancel(context_, key); }

    // Whether the timer will still send a message.
    [[nodiscard]] bool timer_active(std::int64_t key) const { return motet_context_timer_active(context_, key) == 1; }

    // Sends this actor a ReceiveTimeout whenever it has handled no message for this time; 0: ends this. Messages of its
    // own timers do not count.
    void receive_timeout(Duration timeout) {
        std::int32_t code = motet_context_receive_timeout(context_, timeout.nanoseconds());
        if (code != MOTET_OK) {
            throw Error(static_cast<Code>(code), "a receive timeout of " + std::to_string(timeout.nanoseconds()) +
                                                     " ns; it is from 0 ns to 146 years");
        }
    }

  private:
    // Encodes a message, and passes its type and payload to a function of the C interface.
    template <Sendable T, class Pass> Code send(const T &message, Pass &&pass) {
        if (context_ == nullptr) {
            return Code::invalid_state;
        }
        motet_type_t type = detail::type_of<T>(motet_context_system(context_));
        if (type < 0) {
            return static_cast<Code>(type);
        }
        return detail::encode_message(message, [&](Bytes bytes) { return static_cast<Code>(pass(type, bytes)); });
    }

    template <Sendable T, class Start>
    void start_timer(Start start, std::int64_t key, std::int64_t delay, std::int64_t interval, const T &message) {
        Code code = send(message, [&](motet_type_t type, Bytes bytes) {
            return start(context_, key, delay, interval, type, bytes.data(), bytes.size());
        });
        if (code == Code::invalid) {
            throw Error(code, "timer " + std::to_string(key) + " with a delay of " + std::to_string(delay) +
                                  " ns and an interval of " + std::to_string(interval) +
                                  " ns; each is from 0 ns to 146 years, an interval of a fixed rate above 0");
        }
        if (code != Code::ok) {
            throw Error(code, "timer " + std::to_string(key) + ": " + text(code));
        }
    }

    template <class Object, class M> friend class detail::HandlingOf;
    template <class Object, class List> friend class detail::Instance;

    motet_context_t *context_;
    mutable std::optional<Call> call_;
};

}  // namespace motet
