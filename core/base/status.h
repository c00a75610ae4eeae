// Status and Result report the failure of a call inside the engine: a code and a message.
#pragma once

#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>

#include "core/base/assertion.h"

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

// A Status is success, or a code with a message that names the values involved. If there is no memory for the message,
// it is only the code.
class [[nodiscard]] Status {
  public:
    Status() = default;
    explicit Status(Code code) noexcept : code_(code) {}
    Status(Code code, std::string message) noexcept : code_(code) {
        if (!message.empty()) {
            message_.reset(new (std::nothrow) std::string(std::move(message)));
        }
    }

    bool ok() const { return code_ == Code::OK; }
    Code code() const { return code_; }
    const std::string &message() const;

  private:
    Code code_ = Code::OK;
    std::unique_ptr<const std::string> message_;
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
