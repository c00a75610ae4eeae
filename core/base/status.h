// Status and Result report the failure of a call inside the engine: a code and a message.
#pragma once

#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assertion.h"
#include "core/base/ref_counted.h"

namespace motet {

enum class Code : int32_t {
#define MOTET_CODE(name, number, retriable, text) name = number,
#include "core/base/codes.def"
#undef MOTET_CODE
};

const char *code_name(Code code);  // "TIMEOUT"; "INTERNAL" for an unknown number
std::optional<Code> code_named(std::string_view name);
const char *code_text(Code code);  // the meaning in a few words
bool code_retriable(Code code);

// What the engine must know about an error beyond its code, so that it never reads the message. A failure between nodes
// has the number.
enum class Reason : uint8_t {
    none,
    given_back,  // its receiver has not begun the message, but another one may understand it
    too_late,    // an actor has skipped the ask for lack of time
    unknown_key  // a node with the expected key does not accept that of this one
};

// A Status is success, or a code with a message that names the values involved. If there is no memory for the message,
// it is only the code. Copies share the message, so a copy cannot fail.
class [[nodiscard]] Status {
  public:
    Status() = default;
    explicit Status(Code code) noexcept : code_(code) {}

    // subject: what the error is about, such as a table, for a caller that must tell.
    Status(Code code, std::string message, std::string subject = {}) noexcept : code_(code) {
        if (!message.empty()) {
            texts_ = Ptr<const Texts>::adopt(new (std::nothrow) Texts(std::move(message), std::move(subject)));
        }
    }

    Status with(Reason reason) && {
        reason_ = reason;
        return std::move(*this);
    }

    bool ok() const { return code_ == Code::OK; }
    Code code() const { return code_; }
    Reason reason() const { return reason_; }
    const std::string &message() const;
    bool is_about(std::string_view subject) const { return texts_ && texts_->subject == subject; }

  private:
    struct Texts final : RefCounted {
        Texts(std::string text, std::string about) : message(std::move(text)), subject(std::move(about)) {}
        std::string message;
        std::string subject;
    };

    Code code_ = Code::OK;
    Reason reason_ = Reason::none;
    Ptr<const Texts> texts_;
};

// A Result is a value, or a Status that is not OK.
template <typename T> class [[nodiscard]] Result {
  public:
    Result(T value) : value_(std::move(value)) {}
    Result(Status status) : status_(std::move(status)) {}

    bool ok() const { return value_.has_value(); }
    T &value() {
        MOTET_ASSERT(ok());
        return *value_;
    }
    const T &value() const {
        MOTET_ASSERT(ok());
        return *value_;
    }
    Status &status() { return status_; }
    const Status &status() const { return status_; }

  private:
    std::optional<T> value_;
    Status status_;
};

}  // namespace motet
