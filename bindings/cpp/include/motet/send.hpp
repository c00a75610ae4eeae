// Send: defines the functions of Ref that send a message. Internal: motet/ref.hpp describes them.
#pragma once

#include <motet/future.hpp>
#include <motet/message.hpp>
#include <motet/ref.hpp>
#include <motet/signals.hpp>
#include <motet/stream.hpp>

#include <type_traits>
#include <utility>

namespace motet {
namespace detail {

// Opens a stream in a trace. The caller owns the result.
inline motet_stream_t *open_stream(const Ref &target, motet_type_t type, Bytes bytes, Duration timeout,
                                   const StreamOptions &options, const Trace &trace) {
    Owned<motet_stream_t, motet_stream_free> stream(motet_stream_new());
    if (!stream) {
        throw std::bad_alloc();
    }
    const std::chrono::milliseconds silence = std::min<std::chrono::milliseconds>(options.silence, endless);
    check(motet_stream_set(stream.get(), "window", std::to_string(options.window).c_str()));
    check(motet_stream_set(stream.get(), "silence", (std::to_string(silence.count()) + "ms").c_str()));
    const InTrace within(trace);
    check(motet_stream_open(stream.get(), target.get(), type, bytes.data(), bytes.size(), timeout.nanoseconds()));
    return stream.release();
}

// Encodes a message for a system, and passes its type and payload to a function of the C interface.
template <class T, class Pass> Code send(motet_system_t *system, const T &message, Pass &&pass) {
    if constexpr (check_message<T>()) {
        const motet_type_t type = type_of<T>(system);
        if (type < 0) {
            return static_cast<Code>(type);
        }
        return encode_message(message, [&](Bytes bytes) { return static_cast<Code>(pass(type, bytes)); });
    } else {
        return Code::invalid;
    }
}

// Does the same for a request to a reference, and throws the error of the function.
template <class T, class Pass> void request(const Ref &target, const T &message, Pass &&pass) {
    if constexpr (check_message<T>()) {
        if (!target) {
            throw Error(Code::invalid, std::string(message_name<T>::value) + ": the reference is empty");
        }
        const motet_type_t type = check_number(type_of<T>(motet_ref_system(target.get())), message_name<T>::value);
        check(encode_message(message, [&](Bytes bytes) { return pass(type, bytes); }));
    }
}

// The type of a reply. If the caller has named none, the compiler names the cure, and continues with any type.
template <class Reply> constexpr auto find_reply() {
    static_assert(!std::is_void_v<Reply>, "the type of the reply is not known; name it, as in ask<Price>(message)");
    if constexpr (!std::is_void_v<Reply>) {
        check_message<Reply>();
    }
    return std::type_identity<std::conditional_t<Sendable<Reply>, Reply, Failure>>();
}
template <class Reply> using FoundReply = typename decltype(find_reply<Reply>())::type;

}  // namespace detail

template <class T> Code Ref::tell(const T &message) const {
    return detail::send(motet_ref_system(ref_), message, [this](motet_type_t type, Bytes bytes) {
        motet_context_t *context = detail::current_context;
        return context != nullptr ? motet_context_tell(context, ref_, type, bytes.data(), bytes.size())
                                  : motet_ref_tell(ref_, nullptr, type, bytes.data(), bytes.size());
    });
}

template <class T> Code Ref::tell(const T &message, const Ref &sender, const Trace &trace) const {
    const detail::InTrace within(trace);
    return detail::send(motet_ref_system(ref_), message, [&](motet_type_t type, Bytes bytes) {
        return motet_ref_tell(ref_, sender.ref_, type, bytes.data(), bytes.size());
    });
}

template <class T> Code Ref::tell(const T &message, const Trace &trace) const {
    return tell(message, retain(motet_context_self(detail::current_context)), trace);
}

template <class Reply, class T> auto Ref::ask(const T &message, Duration timeout, const Trace &trace) const {
    const detail::InTrace within(trace);
    motet_future_t *future = nullptr;
    detail::request(*this, message, [&](motet_type_t type, Bytes bytes) {
        return motet_ref_ask(ref_, type, bytes.data(), bytes.size(), timeout.nanoseconds(), &future);
    });
    return Future<detail::FoundReply<Reply>>(motet_ref_system(ref_), future);
}

template <class Item, class T>
auto Ref::stream(const T &message, Duration timeout, const StreamOptions &options, const Trace &trace) const {
    motet_stream_t *opened = nullptr;
    detail::request(*this, message, [&](motet_type_t type, Bytes bytes) {
        opened = detail::open_stream(*this, type, bytes, timeout, options, trace);
        return nullptr;
    });
    return Stream<detail::FoundReply<Item>>(motet_ref_system(ref_), opened);
}

template <class T> auto Ref::writable(const T &message, Duration timeout) const {
    motet_future_t *future = nullptr;
    detail::request(*this, message, [&](motet_type_t type, Bytes bytes) {
        return motet_ref_writable(ref_, type, bytes.data(), bytes.size(), timeout.nanoseconds(), &future);
    });
    return Future<std::monostate>(motet_ref_system(ref_), future, [](const Message &) { return std::monostate(); });
}

template <class T> auto Ref::graceful_stop(Duration timeout, const T &message) const {
    motet_future_t *future = nullptr;
    detail::request(*this, message, [&](motet_type_t type, Bytes bytes) {
        return motet_ref_graceful_stop(ref_, type, bytes.data(), bytes.size(), timeout.nanoseconds(), &future);
    });
    return Future<Stopped>(motet_ref_system(ref_), future);
}

}  // namespace motet
