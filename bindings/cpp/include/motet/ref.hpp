// Ref: a reference to an actor on any node.
//
//     motet::Ref till = system.ref("motet.tcp://shop@10.0.0.1:2551/user/till");
//     till.tell(Order{"tea"});
//     Total total = till.ask<Total>(GetTotal{}).get(); // in a handler: co_await
//
// Threads: any number of threads can use a Ref, as long as none of them assigns to it.
#pragma once

#include <motet/actor.h>
#include <motet/call.h>
#include <motet/duration.hpp>
#include <motet/error.hpp>
#include <motet/ref.h>
#include <motet/trace.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace motet {

struct PoisonPill;

struct StreamOptions {
    // How many items the producer may send that were not read yet: 1 to MOTET_STREAM_MAX_WINDOW. It also waits while
    // these have 1 MiB or more, or 64 KiB before the first one is read.
    std::int64_t window = MOTET_STREAM_WINDOW;
    // The stream fails with Code::timeout if all items were read, and none comes for this time. 0: no such limit.
    std::chrono::milliseconds silence{0};
};

namespace detail {

// The context of the handler that runs on this thread, from which a message gets its sender and its trace.
[[gnu::visibility("default")]] inline thread_local motet_context_t *current_context = nullptr;

// Sets current_context as long as this object exists.
class ContextScope {
  public:
    explicit ContextScope(motet_context_t *context) : outer_(std::exchange(current_context, context)) {}
    ~ContextScope() { current_context = outer_; }
    ContextScope(const ContextScope &) = delete;
    ContextScope &operator=(const ContextScope &) = delete;

  private:
    motet_context_t *outer_;
};

}  // namespace detail

// A counted reference. It stays valid after the actor has stopped; messages then become dead letters. A
// default-constructed Ref is empty: it refers to no actor.
class Ref {
  public:
    Ref() = default;
    // Takes the ownership of a reference of the C interface.
    explicit Ref(motet_ref_t *owned) : ref_(owned) {}
    // Copies a reference that another object owns.
    static Ref retain(const motet_ref_t *borrowed) { return Ref(motet_ref_retain(borrowed)); }

    Ref(const Ref &other) : ref_(motet_ref_retain(other.ref_)) {}
    Ref(Ref &&other) noexcept : ref_(std::exchange(other.ref_, nullptr)) {}
    Ref &operator=(Ref other) noexcept {
        std::swap(ref_, other.ref_);
        return *this;
    }
    ~Ref() { motet_ref_free(ref_); }

    explicit operator bool() const { return ref_ != nullptr; }
    [[nodiscard]] const motet_ref_t *get() const { return ref_; }

    // The full path, "motet.tcp://System@host:port/user/a#17"; empty if there is no actor.
    [[nodiscard]] std::string path() const {
        if (ref_ == nullptr) {
            return {};
        }
        std::string path(static_cast<std::size_t>(detail::check_number(motet_ref_path(ref_, nullptr, 0), "path")),
                         '\0');
        motet_ref_path(ref_, path.data(), path.size() + 1);
        return path;
    }

    // The name, such as "a"; empty if there is no actor. The name of an entity (docs/partitions.md) is its key.
    [[nodiscard]] std::string name() const {
        if (ref_ == nullptr) {
            return {};
        }
        std::string name(static_cast<std::size_t>(detail::check_number(motet_ref_name(ref_, nullptr, 0), "name")),
                         '\0');
        motet_ref_name(ref_, name.data(), name.size() + 1);
        return name;
    }

    // Sends a message, and does not wait. Returns Code::ok if the message was accepted; it can still be lost. See
    // motet_ref_tell() for the other codes. In a handler, its actor is the sender, and the message belongs to its
    // trace.
    template <class T> Code tell(const T &message) const;

    // Do the same with another sender, which receives the replies, or in another trace, such as that of a Span.
    template <class T> Code tell(const T &message, const Ref &sender, const Trace &trace = {}) const;
    template <class T> Code tell(const T &message, const Trace &trace) const;

    // Sends a message and returns a Future of the reply, which is the first message that comes back. Name the type of
    // the reply, as in ask<Price>(...). Without a trace, the ask belongs to that of the handler.
    template <class Reply = void, class T>
    [[nodiscard]] auto ask(const T &message, Duration timeout = detail::usual_timeout, const Trace &trace = {}) const;

    // Sends a message and returns the Stream of its replies. Name the type of the items as that of a reply. timeout:
    // for the whole stream. An ordinary reply is the last item.
    template <class Item = void, class T>
    [[nodiscard]] auto stream(const T &message, Duration timeout = std::chrono::seconds(60),
                              const StreamOptions &options = {}, const Trace &trace = {}) const;

    // Stops the actor on any node, and returns a Future<Stopped>. message: makes the actor stop; it handles a
    // PoisonPill after its earlier messages. If the actor does not exist, the future completes at once. If it has not
    // stopped in time, the future fails with Code::timeout.
    template <class T = PoisonPill>
    [[nodiscard]] auto graceful_stop(Duration timeout = detail::usual_timeout, const T &message = {}) const;

    // Waits until the actor can accept a message with a payload of this size in bytes. Returns Code::ok, Code::timeout,
    // or why the actor will not accept it. See motet_ref_wait_writable(). In a handler, use writable().
    [[nodiscard]] Code wait_writable(std::size_t size,
                                     std::chrono::milliseconds timeout = detail::usual_timeout) const {
        return static_cast<Code>(motet_ref_wait_writable(ref_, size, Duration(timeout).nanoseconds()));
    }

    // Returns a future that completes when the actor can accept this message, so that a handler can co_await it. It
    // fails with the other codes of wait_writable().
    template <class T> [[nodiscard]] auto writable(const T &message, Duration timeout = detail::usual_timeout) const;

    // Sends a motet::Writable to an actor of this node as soon as wait_writable() would return. Its sender is the actor
    // of this Ref.
    Code notify_writable(std::size_t size, const Ref &actor) const {
        return static_cast<Code>(motet_ref_notify_writable(ref_, size, actor.ref_));
    }

    // Stops the actor after its current message. It must be on this node.
    Code stop() const { return static_cast<Code>(motet_ref_stop(ref_, nullptr, 0)); }

    // The child of this actor with this name, or an empty Ref. The actor must be on this node.
    [[nodiscard]] Ref child(const std::string &name) const {
        motet_ref_t *child = nullptr;
        motet_error_t *error = motet_ref_child(ref_, detail::to_text(name), &child);
        if (motet_error_code(error) == MOTET_E_NOT_FOUND) {
            motet_error_free(error);
            return {};
        }
        detail::check(error);
        return Ref(child);
    }

    // The present children of this actor, including those that are stopping, in no particular order. The actor must be
    // on this node.
    template <class = void> [[nodiscard]] std::vector<Ref> children() const {
        std::vector<motet_ref_t *> raw;
        std::vector<Ref> children;
        auto count = static_cast<std::size_t>(detail::check_number(motet_ref_children(ref_, nullptr, 0), "children"));
        do {
            raw.assign(count, nullptr);
            children.clear();
            children.reserve(count);
            count = static_cast<std::size_t>(
                detail::check_number(motet_ref_children(ref_, raw.data(), raw.size()), "children"));
            for (std::size_t i = 0; i < raw.size() && i < count; ++i) {
                children.emplace_back(raw[i]);
            }
        } while (count > raw.size());  // further children were created meanwhile
        return children;
    }

    // Whether both refer to the same incarnation of the same actor.
    friend bool operator==(const Ref &left, const Ref &right) { return motet_ref_equal(left.ref_, right.ref_) != 0; }

  private:
    motet_ref_t *ref_ = nullptr;
};

template <class Class> class RefTo;

namespace detail {
template <class Value> inline constexpr bool is_ref = std::is_same_v<Value, Ref>;
template <class Class> inline constexpr bool is_ref<RefTo<Class>> = true;
}  // namespace detail

}  // namespace motet

template <> struct std::hash<motet::Ref> {
    std::size_t operator()(const motet::Ref &ref) const { return motet_ref_hash(ref.get()); }
};
