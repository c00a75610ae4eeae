// Trace: the path of a request through the actors that handle it, on all nodes. See docs/tracing.md.
//
//     motet::Span span = system.span("sell");
//     till.tell(Order{2}, span.trace());
//     span.end();
//
// Messages that a handler sends belong to the trace of the message that it handles. So a program only creates the first
// span.
#pragma once

#include <motet/error.hpp>
#include <motet/owned.hpp>
#include <motet/trace.h>

#include <algorithm>
#include <array>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace motet {

namespace detail {

using OwnedBytes = Owned<motet_bytes_t, motet_bytes_free>;

// Calls a function of the C interface that makes bytes, and returns them as text.
template <class Make> std::string made_text(Make &&make) {
    motet_bytes_t *out = nullptr;
    check(make(&out));
    const OwnedBytes made(out);
    return {reinterpret_cast<const char *>(motet_bytes_data(out)), motet_bytes_size(out)};
}

}  // namespace detail

// A trace context (W3C Trace Context). A default-constructed one means that there is no trace.
class Trace {
  public:
    Trace() = default;
    explicit Trace(const std::uint8_t *bytes) { std::copy_n(bytes, MOTET_TRACE_SIZE, bytes_.begin()); }

    // Reads the value of a traceparent header; nothing if it is malformed.
    static std::optional<Trace> parse(const std::string &traceparent) {
        Trace trace;
        if (motet_trace_parse(detail::to_text(traceparent), trace.bytes_.data(), trace.bytes_.size()) < 0) {
            return std::nullopt;
        }
        return trace;
    }

    // The value for a traceparent header.
    [[nodiscard]] std::string format() const {
        std::array<char, MOTET_TRACEPARENT_SIZE + 1> text{};
        auto size = motet_trace_format(bytes_.data(), bytes_.size(), text.data(), text.size());
        return {text.data(), static_cast<std::size_t>(detail::check_number(size, "trace"))};
    }

    // Whether there is a trace: its id is not zero.
    explicit operator bool() const {
        return std::any_of(bytes_.begin() + 1, bytes_.begin() + 17, [](std::uint8_t byte) { return byte != 0; });
    }

    [[nodiscard]] const std::uint8_t *data() const { return bytes_.data(); }
    // The size for functions of the C interface; 0 if there is no trace.
    [[nodiscard]] std::size_t size() const { return *this ? bytes_.size() : 0; }

    friend bool operator==(const Trace &, const Trace &) = default;

  private:
    std::array<std::uint8_t, MOTET_TRACE_SIZE> bytes_{};
};

namespace detail {
// While it exists, this thread sends in a trace. An empty Trace leaves that of the handler that runs.
class InTrace {
  public:
    explicit InTrace(const std::uint8_t *trace) : outer_(motet_trace_enter(trace)) {}
    explicit InTrace(const Trace &trace) : InTrace(trace ? trace.data() : nullptr) {}
    ~InTrace() { motet_trace_enter(outer_); }
    InTrace(const InTrace &) = delete;
    InTrace &operator=(const InTrace &) = delete;

  private:
    const std::uint8_t *const outer_;
};
}  // namespace detail

// A unit of work in a trace. It ends with end(), or with its destructor. The destructor ends it as failed if an
// exception leaves its scope, and successfully otherwise.
class Span {
  public:
    Span(motet_system_t *system, const std::string &name, const Trace &parent) {
        motet_span_t *span = nullptr;
        detail::check(motet_span_start(system, detail::to_text(name), parent.data(), parent.size(), &span));
        span_.reset(span);
    }

    // The context for messages that belong to this span, also after end().
    [[nodiscard]] Trace trace() const { return span_ ? Trace(motet_span_trace(span_.get())) : ended_; }

    Span &set(const std::string &key, const std::string &value) {
        motet_span_set(span_.get(), detail::escape_nul(key).c_str(), detail::escape_nul(value).c_str());
        return *this;
    }

    // Add to the baggage of trace(): one key, or all members of a baggage header. After end(), these
    // functions and hand_off() throw Code::invalid_state.
    Span &set_baggage(const std::string &key, const std::string &value) {
        detail::check(motet_span_set_baggage(running(), detail::to_text(key), detail::to_text(value)));
        return *this;
    }
    Span &add_baggage(const std::string &header) {
        detail::check(motet_span_add_baggage(running(), detail::to_text(header)));
        return *this;
    }

    // Hands the span off, and returns its ticket. end() then no longer ends it. Any node can finish it: ask its actor
    // /system/tickets a FinishSpan with the ticket.
    [[nodiscard]] std::string hand_off() {
        return detail::made_text([this](motet_bytes_t **out) { return motet_span_hand_off(running(), out); });
    }

    void end(Code code = Code::ok, const std::string &message = {}) {
        const std::string text = detail::escape_nul(message);
        ended_ = trace();
        motet_span_end(span_.release(), static_cast<std::int32_t>(code), text.empty() ? nullptr : text.c_str());
    }

  private:
    [[nodiscard]] motet_span_t *running() const {
        if (!span_) {
            throw Error(Code::invalid_state, "the span has ended");
        }
        return span_.get();
    }

    struct End {
        int exceptions_at_start;

        void operator()(motet_span_t *span) const {
            if (std::uncaught_exceptions() > exceptions_at_start) {
                motet_span_end(span, MOTET_E_FAILED, "an exception has ended the span");
            } else {
                motet_span_end(span, MOTET_OK, nullptr);
            }
        }
    };
    std::unique_ptr<motet_span_t, End> span_{nullptr, End{std::uncaught_exceptions()}};
    Trace ended_;
};

}  // namespace motet
