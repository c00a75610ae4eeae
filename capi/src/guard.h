// Converts errors and exceptions for the C interface. No exception may leave it.
// Knows: Status, and the codes of exceptions. Must never know: the work of the called function.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include <motet/error.h>

#include "core/base/fork.h"
#include "core/base/status.h"

namespace motet::capi {

// The functions of the interface are outside of all namespaces, and use this one.
using motet::Code, motet::Ptr, motet::Result, motet::Status;

// Creates an error. If there is no memory for it, returns a static one that reports this.
motet_error_t *make_error(Code code, std::string_view message) noexcept;

// Returns the error for a status; NULL for success.
inline motet_error_t *to_error(const Status &status) noexcept {
    return status.ok() ? nullptr
                       : make_error(status.code(),
                                    status.message().empty() ? code_text(status.code()) : status.message().c_str());
}

// Return the present exception as an error, or as its code. Call them only in a catch block.
motet_error_t *caught_error() noexcept;
int32_t caught_code() noexcept;

// Thrown if a forked child uses an object of its parent, whose threads and locks it does not have: FORKED.
struct Forked final : std::exception {
    const char *what() const noexcept override;
};

// Base of objects with threads or locks, which belong to the process that created them.
class OfProcess {
  public:
    bool inherited() const noexcept { return depth_ != fork_depth(); }
    void check() const {
        if (inherited()) [[unlikely]] {
            throw Forked();
        }
    }

  private:
    const uint32_t depth_ = fork_depth();
};

// Runs the body of a control function, which returns a Status.
template <typename Body> motet_error_t *guard(Body &&body) noexcept {
    try {
        return to_error(std::forward<Body>(body)());
    } catch (...) {
        return caught_error();
    }
}

// Runs the body of a data function, which returns a number: a count, or a negative code.
template <typename Body> auto guard_number(Body &&body) noexcept -> decltype(body()) {
    try {
        return std::forward<Body>(body)();
    } catch (...) {
        return caught_code();
    }
}

// Runs the body of any other function, which shares nothing with other threads. Returns failed after an exception.
template <typename Body>
auto guard_or(decltype(std::declval<Body>()()) failed, Body &&body) noexcept -> decltype(body()) {
    try {
        return std::forward<Body>(body)();
    } catch (...) {
        return failed;
    }
}

// Returns INVALID, with the name of an argument that must not be NULL.
inline Status null_argument(const char *name) { return {Code::INVALID, std::string(name) + " is NULL"}; }

// An argument that must not be NULL. Bytes may be NULL if their size is 0.
struct Required {
    template <typename T>
    Required(const char *of, T *pointer, size_t size = 1) : name(of), is_missing(pointer == nullptr && size > 0) {}

    const char *name;
    bool is_missing;
};

using Arguments = std::initializer_list<Required>;

// Sets the required argument "out" to NULL, so that it is NULL after every error.
template <typename T> Required cleared(T **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    return {"out", out};
}

// Runs the body of a control function, unless one of these arguments is NULL. The error names the first such one.
template <typename Body> motet_error_t *guard(Arguments required, Body &&body) noexcept {
    return guard([&]() -> Status {
        for (const Required &argument : required) {
            if (argument.is_missing) {
                return null_argument(argument.name);
            }
        }
        return body();
    });
}

}  // namespace motet::capi
