// Context: what an actor can do while it handles a message.
//
//     void receive(motet::Context &context, const Job &job) {
//         context.watch(context.sender());
//         context.timer(1, 5s, Tick{}); // a timer with the key 1
//         context.reply(Done{});
//     }
//
// A class with methods has an EntityContext instead (motet/entity_context.hpp), and reaches this one as its actor().
//
// Threads: use a context only inside the handler that received it.
#pragma once

#include <motet/actor.h>
#include <motet/binding/step.h>
#include <motet/call.hpp>
#include <motet/coroutine.hpp>
#include <motet/duration.hpp>
#include <motet/exception.hpp>
#include <motet/system.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace motet {

namespace detail {
template <class Object, class M> class HandlingOf;
template <class Object, class List> class Instance;
template <bool has_fields> class Turn;
class StoredFields;

// The engine drops the step of an entity if it refuses a part of it. This does the same for a value that never gets
// that far, so that a method cannot commit half of its work by catching the error.
template <class Encode> auto or_drop_step(const motet_ref_t *actor, Encode &&encode) {
    try {
        return encode();
    } catch (...) {
        motet_step_abort(actor, MOTET_STEP_CURRENT, current_exception_text().c_str());
        throw;
    }
}
}  // namespace detail

// An actor while it handles one message. Valid only inside the handler that received it; in a coroutine, until the
// coroutine ends.
//
// If an actor ends before one of its coroutines, the coroutine's variables are destroyed. A context in their
// destructors has no effect: functions return INVALID_STATE, INVALID or an empty Ref.
//
// Only the result of a method answers its call. So sender(), call(), reply() and forward() throw Code::invalid_state
// while a method runs.
class Context {
  public:
    explicit Context(motet_context_t *context) : context_(context) {}
    Context(const Context &) = delete;
    Context &operator=(const Context &) = delete;

    [[nodiscard]] Ref self() const { return Ref::retain(motet_context_self(context_)); }
    // The key of this entity. For any other actor, it is the name.
    [[nodiscard]] std::string key() const { return self().name(); }
    // The reference of an entity, as from SystemView::entity(): context.entity<Account>("bob").
    template <class Class, class Key> [[nodiscard]] RefTo<Class> entity(const Key &of) const {
        return system().template entity<Class>(of);
    }

    // The arguments with which the actor was created; see Props::of_type().
    template <class = void> [[nodiscard]] std::vector<std::uint8_t> arguments() const {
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
        refuse_in_method("sender()");
        const motet_message_t *message = motet_context_message(context_);
        return message != nullptr ? Ref::retain(motet_message_sender(message)) : Ref();
    }

    // The call of the current message: its deadline, and whether the caller still waits. Copy it to use it after the
    // handler, or in another thread.
    [[nodiscard]] const Call &call() const {
        refuse_in_method("call()");
        return own_call();
    }

    // Replies to the sender of the current message. If the reply cannot be delivered, it becomes a dead letter, and the
    // result is still Code::ok. A handler can also return its reply.
    template <class T> Code reply(const T &message) {
        refuse_in_method("reply()");
        const motet_ref_t *actor = motet_context_self(context_);
        const Code code = detail::or_drop_step(
            actor, [&] { return send(message, [&](motet_type_t type, Bytes bytes) { return reply(type, bytes); }); });
        if (code != Code::ok) [[unlikely]] {
            motet_step_abort(actor, MOTET_STEP_CURRENT, text(code));  // its type may have no number
        }
        return code;
    }

    // Replies with a payload that is already encoded.
    Code reply(motet_type_t type, Bytes bytes) {
        refuse_in_method("reply()");
        return static_cast<Code>(motet_context_reply(context_, type, bytes.data(), bytes.size()));
    }

    // Passes the current message to another actor. The sender stays the same, so replies go to the first sender.
    Code forward(const Ref &target) {
        refuse_in_method("forward()");
        return static_cast<Code>(motet_context_forward(context_, target.get()));
    }

    // Keeps the current message for later. Returns Code::mailbox_full if the stash is full. If the handler throws
    // an Error with that code, the message is a dead letter, and the actor continues. Throws Code::invalid_state in a
    // class with methods, as become() does.
    Code stash() {
        refuse_in_method("stash()");
        if (!class_.empty()) {
            throw Error(Code::invalid_state, "a class with methods cannot stash(); keep what must wait in a field");
        }
        return static_cast<Code>(motet_context_stash(context_));
    }

    // Puts all stashed messages back in front of the waiting ones. Returns their number.
    std::int64_t unstash_all() { return motet_context_unstash_all(context_); }

    // Replaces the handlers of the actor with functions like those of motet::actor(). unbecome() returns to the
    // previous handlers, and a restart to the first ones. Needs motet/actor.hpp.
    template <class... Handlers> Code become(Handlers... handlers);
    Code unbecome() { return static_cast<Code>(motet_context_unbecome(context_)); }

    // Lets the actor handle other messages whenever this coroutine waits from now on. So one actor can have many asks
    // open, but its state can change at each co_await. A durable entity never interleaves its methods.
    void interleave() { interleaves_ = true; }

    // Returns a reference to the actor that exists at a path on any node: `co_await context.resolve(path)`. For a
    // pattern, it is the first actor that replies. Throws Code::not_found if there is none.
    template <class Identity = ActorIdentity>
    Coroutine<Ref> resolve(std::string path, Duration timeout = detail::usual_timeout) {
        const Ref candidates = system().ref(path);
        const Identity identity = co_await candidates.ask<Identity>(Identify{}, timeout);
        if (!identity.ref) {
            throw Error(Code::not_found, "no actor is at path \"" + path + "\"");
        }
        co_return identity.ref;
    }

    // The child with this name, or an empty Ref; and all present children.
    [[nodiscard]] Ref child(const std::string &name) const { return self().child(name); }
    template <class = void> [[nodiscard]] std::vector<Ref> children() const { return self().children(); }

    // Creates a child of this actor. An empty name stands for a generated one.
    Ref spawn(const Props &props, const std::string &name = {}) {
        detail::ClassProps::declare(props, motet_context_system(context_));
        motet_ref_t *child = nullptr;
        detail::check(
            motet_ref_spawn(motet_context_self(context_), props.get(), detail::to_name(name), nullptr, 0, &child));
        return Ref(child);
    }

    template <class Class> RefTo<Class> spawn(const PropsOf<Class> &props, const std::string &name = {}) {
        return RefTo<Class>(spawn(static_cast<const Props &>(props), name));
    }

    // Watches an actor on any node: when it stops, this actor receives a Terminated. An actor that does not handle it
    // fails.
    // Throws Code::invalid for an entity, which outlives all its instances.
    Code watch(const Ref &target) {
        const auto code = static_cast<Code>(motet_ref_watch(motet_context_self(context_), target.get()));
        if (code == Code::invalid && target.get() != nullptr) {
            throw Error(code, target.path() + " is an entity, which never ends and cannot be watched");
        }
        return code;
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
    void stop() { motet_ref_stop(motet_context_self(context_), nullptr, 0); }

    // Starts a timer, which sends this actor a message after a delay. key: a number for the timer. A new timer with the
    // same key replaces the old one. All timers end with the instance of the actor. This function and the next ones
    // throw Code::invalid if a time is negative or above 146 years, or if an interval is 0.
    template <class T> void timer(std::int64_t key, Duration delay, const T &message) {
        start_timer(nullptr, key, delay.nanoseconds(), std::nullopt, message);
    }

    // Starts a timer that sends the message after a delay, and then repeatedly. Each interval begins when the actor has
    // taken the previous message.
    template <class T> void periodic_timer(std::int64_t key, Duration delay, Duration interval, const T &message) {
        start_timer(&motet_context_timer_repeat, key, delay.nanoseconds(), interval.nanoseconds(), message);
    }

    // Does the same at a fixed rate. If the actor was busy, it receives the missed messages afterwards.
    template <class T> void fixed_rate_timer(std::int64_t key, Duration delay, Duration interval, const T &message) {
        start_timer(&motet_context_timer_fixed_rate, key, delay.nanoseconds(), interval.nanoseconds(), message);
    }

    // Cancels a timer. It sends no message, even if one was already due.
    void cancel_timer(std::int64_t key) { motet_context_timer_cancel(context_, key); }

    // Whether the timer will still send a message.
    [[nodiscard]] bool timer_active(std::int64_t key) const { return motet_context_timer_active(context_, key) == 1; }

    // Sends this actor a ReceiveTimeout whenever it has handled no message for this time; 0: ends this. Messages of its
    // own timers and reminders do not count.
    void set_receive_timeout(Duration timeout) {
        std::int32_t code = motet_context_receive_timeout(context_, timeout.nanoseconds());
        if (code != MOTET_OK) {
            throw Error(static_cast<Code>(code), "a receive timeout of " + std::to_string(timeout.nanoseconds()) +
                                                     " ns; it is from 0 ns to 146 years");
        }
    }

  private:
    [[nodiscard]] const Call &own_call() const { return call_ ? *call_ : call_.emplace(context_); }

    void refuse_in_method(const char *function) const {
        if (runs_method_) [[unlikely]] {
            throw Error(Code::invalid_state, function + std::string(" of the actor is not available in a method, "
                                                                    "whose call only its result answers; return the "
                                                                    "result, or throw a refusal"));
        }
    }

    // Encodes a message, and passes its type and payload to a function of the C interface.
    template <class T, class Pass> Code send(const T &message, Pass &&pass) {
        return context_ == nullptr ? Code::invalid_state : detail::send(motet_context_system(context_), message, pass);
    }

    template <class T>
    void start_timer(decltype(&motet_context_timer_repeat) repeat, std::int64_t key, std::int64_t delay,
                     std::optional<std::int64_t> interval, const T &message) {
        // A wrong interval must not replace the previous timer.
        const bool is_wrong = interval && (*interval <= 0 || *interval > INT64_MAX / 2);
        const Code code = is_wrong ? Code::invalid : send(message, [&](motet_type_t type, Bytes bytes) {
            const std::int32_t started = motet_context_timer(context_, key, delay, type, bytes.data(), bytes.size());
            return started == MOTET_OK && interval ? repeat(context_, key, *interval) : started;
        });
        if (code == Code::invalid) {
            throw Error(code, "timer " + std::to_string(key) + " with a delay of " + std::to_string(delay) + " ns" +
                                  (interval ? " and an interval of " + std::to_string(*interval) + " ns" : "") +
                                  "; each is from 0 ns to 146 years, and an interval above 0");
        }
        if (code != Code::ok) {
            throw Error(code, "timer " + std::to_string(key) + ": " + text(code));
        }
    }

    template <class Object, class M> friend class detail::HandlingOf;
    template <class Object, class List> friend class detail::Instance;
    template <bool has_fields> friend class detail::Turn;
    friend class EntityContext;

    motet_context_t *context_;
    detail::StoredFields *fields_ = nullptr;  // only in a motet::Entity
    std::string_view class_;                  // the name of the class with methods; empty in a plain actor
    bool runs_method_ = false;
    bool interleaves_ = false;
    mutable std::optional<Call> call_;
};

}  // namespace motet
