// Durable actors: state, posts and reminders that outlive the process. See docs/durable-actors.md.
//
//     void receive(motet::Context &context, const Transfer &transfer) {
//         const Balance state = context.state<Balance>().value_or(Balance{});
//         context.save(Balance{state.amount - transfer.amount});
//         context.post(accounts_, Credit{transfer.to, transfer.amount});
//         context.remind("statement", Statement{}, motet::cron("0 6 1 * *", "Europe/Berlin"));
//         context.reply(Done{}); // leaves after the commit
//     }
//
// Spawn the actor with motet::durable(props). Each handler is then a step: it is stored as a whole after the handler
// has succeeded, and only then do its messages leave. A handler can run twice, but its step counts once. A coroutine
// is one step, and the actor handles nothing else while it waits.
#pragma once

#include <motet/durable.h>
#include <motet/duration.hpp>
#include <motet/exception.hpp>
#include <motet/future.hpp>
#include <motet/message.hpp>
#include <motet/send.hpp>
#include <motet/signals.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace motet {

// When a reminder is due. The following functions make one, and Context::remind() checks it. Times are rounded up to
// milliseconds. Several missed times cause one message.
struct Schedule {
    std::string text;  // as for motet_step_remind()
};

// Once, after a delay.
inline Schedule after(Duration delay) { return {"after " + std::to_string(delay.milliseconds()) + "ms"}; }

// Once, at a time. One in the past is due at once.
template <class Unit> Schedule at(std::chrono::time_point<std::chrono::system_clock, Unit> time) {
    return {"at " + std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time.time_since_epoch()).count())};
}

// Again and again, first after one interval.
inline Schedule every(Duration interval) { return {"every " + std::to_string(interval.milliseconds()) + "ms"}; }

// At the times of a cron expression: minute, hour, day, month and weekday. zone: a name of the IANA database.
inline Schedule cron(const std::string &expression, const std::string &zone) {
    return {"cron " + expression + " " + zone};
}

// Whenever a node takes the actor over. So an entity starts without another message.
inline Schedule on_start() { return {"start"}; }

namespace store {

// The message with which Ref::post() asks. Ask with it yourself to name a trace.
struct Post {
    Post() = default;
    template <Sendable T>
    Post(std::string key, const T &message, bool with_reply = false)
        : id(std::move(key)), type(message_name<T>::value),
          payload(detail::encode_message(message, [](Bytes bytes) { return std::vector(bytes.begin(), bytes.end()); })),
          wants_reply(with_reply) {}

    std::string id;
    std::string type;
    std::vector<std::uint8_t> payload;
    bool wants_reply = false;
    MOTET_FIELDS(id, type, payload, wants_reply)
    MOTET_DEFAULTS(wants_reply)
};

// A post of this durable actor was parked, or its receiver has replied with a Failure. This message is a post itself.
struct PostFailed {
    // The message that was posted; nothing if it has another type.
    template <Sendable T> [[nodiscard]] std::optional<T> message() const {
        return detail::has_name<T>(type) ? std::optional(detail::decode_message<T>(system, payload)) : std::nullopt;
    }

    static PostFailed from(const Message &received);

    std::string receiver;  // its path, such as rooms/a for an entity
    Code code = Code::failed;
    std::string error;
    bool parked = false;  // all attempts have failed, so the post has had no effect on the state of its receiver
    std::string type;
    std::vector<std::uint8_t> payload;
    motet_system_t *system = nullptr;
    MOTET_FIELDS(receiver, code, error, parked, type, payload)
    MOTET_NOT_SENT(system)
};

}  // namespace store
}  // namespace motet

MOTET_DETAIL_MESSAGE(motet::store::Post, "motet.Post", MOTET_TYPE_POST);
MOTET_DETAIL_MESSAGE(motet::store::PostFailed, "motet.PostFailed", MOTET_TYPE_POST_FAILED);

namespace motet {

inline store::PostFailed store::PostFailed::from(const Message &received) {
    auto failed = received.payload<PostFailed>();
    failed.system = received.system();
    return failed;
}

namespace detail {

template <class Reply, class T> auto send_post(const Ref &target, const store::Post &post, Duration timeout) {
    motet_future_t *future = nullptr;
    check(encode_message(post, [&](Bytes bytes) {
        return motet_ref_ask(target.get(), MOTET_TYPE_POST, bytes.data(), bytes.size(), timeout.milliseconds(), nullptr,
                             0, &future);
    }));
    return Asked<Reply, T>(motet_ref_system(target.get()), future);
}

}  // namespace detail

template <class T> auto Ref::post(T &&message, const std::string &id, Duration timeout) const {
    return detail::send_post<store::Posted, T>(*this, store::Post(id, message), timeout);
}

template <class Reply, class T> auto Ref::post_for_reply(T &&message, const std::string &id, Duration timeout) const {
    return detail::send_post<detail::FoundReply<Reply>, T>(*this, store::Post(id, message, true), timeout);
}

namespace detail {

template <Sendable T> bool is_state_type(motet_system_t *system, motet_type_t type) {
    return type > 0 &&
           (type == check_number(type_of<T>(system), message_name<T>::value) || is_former_type<T>(system, type));
}

// Passes the payload of the state to decode(), if there is one. Rejects the state if it is not a T, or if that throws.
template <Sendable T, class Decode> void read_state(motet_system_t *system, const motet_ref_t *actor, Decode decode) {
    const motet_type_t type = motet_step_state_type(actor, MOTET_STEP_CURRENT);
    if (type == 0) {
        return;
    }
    motet_bytes_t *out = nullptr;
    check(motet_step_state(actor, MOTET_STEP_CURRENT, &out));
    const OwnedBytes payload(out);
    std::string reason;
    try {
        if (is_state_type<T>(system, type)) {
            decode(Bytes(motet_bytes_data(out), motet_bytes_size(out)));
            return;
        }
        reason = std::string("it is not a ") + message_name<T>::value;
    } catch (const std::bad_alloc &) {
        throw;
    } catch (const Error &error) {
        reason = error.what();
    } catch (...) {
        reason = current_exception_text();
    }
    check(motet_step_reject_state(actor, MOTET_STEP_CURRENT, reason.c_str()));
    throw Error(Code::type_mismatch, reason);  // not reached: the rejection always throws
}

}  // namespace detail
}  // namespace motet
