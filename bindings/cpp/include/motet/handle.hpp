// Handle: what topics, services, replicated maps and their values share. Subscription: their changes as calls.
//
// A handle is a Ref and a few functions that ask. Outside of actors, call get() on their futures. In a handler, wait
// for them with co_await:
//
//     co_await visits.add(1);
//
// Threads: as for a Ref. A handle can be copied, and is valid as long as its system.
#pragma once

#include <motet/actor.hpp>
#include <motet/context.hpp>
#include <motet/duration.hpp>
#include <motet/future.hpp>
#include <motet/options.hpp>
#include <motet/signals.hpp>
#include <motet/system.hpp>

#include <chrono>
#include <concepts>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace motet {

// Receives each change, or as its last call the Error that ends a subscription.
template <class Value> using OnChange = std::function<void(const Outcome<Value> &)>;

namespace detail {

// Lets a Subscription end the calls of its function at once, although its actor stops later.
struct Calls {
    std::recursive_mutex mutex;
    bool ended = false;
};

}  // namespace detail

// Owns a subscription, which ends with this object or with the system.
//
// Its function runs as the handler of an actor of its own, so it must not block. While that mailbox is full, only the
// latest change of each key is kept. An exception of the function ends the subscription.
class [[nodiscard]] Subscription {
  public:
    Subscription() = default;
    Subscription(Ref actor, std::shared_ptr<detail::Calls> calls)
        : actor_(std::move(actor)), calls_(std::move(calls)) {}
    Subscription(Subscription &&) noexcept = default;
    Subscription &operator=(Subscription other) noexcept {
        std::swap(actor_, other.actor_);
        std::swap(calls_, other.calls_);
        return *this;
    }

    // Waits for a call of the function that runs on another thread. No further call begins.
    ~Subscription() {
        if (calls_) {
            const std::lock_guard lock(calls_->mutex);
            calls_->ended = true;
            actor_.stop();
        }
    }

  private:
    Ref actor_;
    std::shared_ptr<detail::Calls> calls_;
};

namespace detail {

// The receiver of the requests of a handle, and how they are sent.
struct Requests {
    Requests(SystemView of, Ref receiver) : system(of), ref(std::move(receiver)) {}

    template <Sendable Reply, Sendable Request> [[nodiscard]] Future<Reply> ask(const Request &request) const {
        return ref.ask<Reply>(request, timeout, trace);
    }

    SystemView system;
    Ref ref;
    Duration timeout = usual_timeout;
    Trace trace;
};

// The actor of a subscription. It makes a Value of each message of the type Change.
template <class Change, class Value> class ChangeReader {
  public:
    using Messages = motet::Messages<Change, Failure, Terminated>;

    struct Plan {
        std::string source;
        std::function<Code(Context &)> subscribe;
        Value (*read)(const Change &);
        OnChange<Value> on_change;
        std::shared_ptr<Calls> calls = std::make_shared<Calls>();
    };

    static Subscription spawn(const SystemView &system, const Plan &plan) {
        if (!plan.on_change) {
            throw Error(Code::invalid, "the changes of " + plan.source + " need a function");
        }
        return {system.spawn(supervised(actor<ChangeReader>(plan), {.directive = Directive::stop})), plan.calls};
    }

    ChangeReader(Context &context, const Plan &plan) : plan_(plan) {
        if (const Code code = plan_.subscribe(context); code != Code::ok && code != Code::closed) {
            fail(context, code, "the subscription was not delivered");
        }
    }

    void receive(Context &, const Change &change) {
        Value value = plan_.read(change);
        if constexpr (std::equality_comparable<Value>) {  // a map also reports changes of other values at the key
            if (std::exchange(last_, value) == std::optional<Value>(std::in_place, value)) {
                return;
            }
        }
        call(std::move(value));
    }
    void receive(Context &context, const Failure &failure) { fail(context, failure.code, failure.error); }
    void receive(Context &context, const Terminated &) {
        fail(context, Code::stopped, "it has stopped, or its node was lost");
    }

  private:
    void fail(Context &context, Code code, const std::string &reason) {
        context.stop();
        call(Error(code, "the changes of " + plan_.source + " end: " + reason));
    }

    void call(const Outcome<Value> &change) {
        const std::lock_guard lock(plan_.calls->mutex);
        if (!plan_.calls->ended) {
            plan_.on_change(change);
        }
    }

    Plan plan_;
    std::optional<Value> last_;
};

}  // namespace detail

// The base of a handle of the class Self.
template <class Self> class Handle {
  public:
    // The receiver of its requests. An actor that prefers tell can send the messages of motet/signals.hpp to it.
    [[nodiscard]] const Ref &ref() const { return requests_.ref; }

    // Returns a copy whose requests wait at most this time, instead of 30 s.
    [[nodiscard]] Self with_timeout(Duration timeout) const {
        Self copy = static_cast<const Self &>(*this);
        copy.requests_.timeout = timeout;
        return copy;
    }

    // Returns a copy whose messages belong to a trace, such as that of a Span, instead of that of the handler.
    [[nodiscard]] Self in(const Trace &trace) const {
        Self copy = static_cast<const Self &>(*this);
        copy.requests_.trace = trace;
        return copy;
    }

  protected:
    explicit Handle(detail::Requests requests) : requests_(std::move(requests)) {}

    detail::Requests requests_;
};

}  // namespace motet
