// Error: the exception that functions of Motet throw.
//
//     try {
//         system.spawn(motet::actor<Worker>(), "worker");
//     } catch (const motet::Error &error) {
//         std::cerr << error.name() << ": " << error.what() << "\n"; // such as "ALREADY_EXISTS: ..."
//     }
#pragma once

#include <motet/code.hpp>
#include <motet/error.h>

#include <stdexcept>
#include <string>

namespace motet {

// A failed call. It has a code and a message, which names the values involved.
class Error : public std::runtime_error {
  public:
    Error(Code code, const std::string &message) : std::runtime_error(message), code_(code) {}

    [[nodiscard]] Code code() const { return code_; }
    // The name of the code, such as "TIMEOUT".
    [[nodiscard]] const char *name() const { return motet_code_name(static_cast<std::int32_t>(code_)); }
    // Whether it is safe to repeat the call: it has had no effect, and may succeed later.
    [[nodiscard]] bool retriable() const { return motet::retriable(code_); }

  private:
    Code code_;
};

// The meaning of a code in a few words.
inline const char *text(Code code) { return motet_code_text(static_cast<std::int32_t>(code)); }

namespace detail {

// Throws the error that a function of the C interface returned, if there is one.
inline void check(motet_error_t *error) {
    if (error == nullptr) {
        return;
    }
    Error thrown(static_cast<Code>(motet_error_code(error)), motet_error_message(error));
    motet_error_free(error);
    throw thrown;
}

// A text for the C interface. A NUL character would truncate it there, and is therefore rejected here.
inline const char *to_text(const std::string &text) {
    if (text.find('\0') != std::string::npos) {
        throw Error(Code::invalid,
                    "the text \"" + std::string(text.c_str()) + "\\0...\": a NUL character is not allowed");
    }
    return text.c_str();
}

// A description for the C interface. A NUL character would truncate it there, and is therefore escaped.
inline std::string escape_nul(std::string text) {
    for (auto at = text.find('\0'); at != std::string::npos; at = text.find('\0', at)) {
        text.replace(at, 1, "\\0");
    }
    return text;
}

// The name of an actor for the C interface; NULL if it is empty.
inline const char *to_name(const std::string &name) { return name.empty() ? nullptr : to_text(name); }

// Throws an Error if a function of the C interface returned a negative code. Otherwise returns the number.
template <class Number> Number check_number(Number result, const char *what) {
    if (result < 0) {
        auto code = static_cast<std::int32_t>(result);
        throw Error(static_cast<Code>(code), std::string(what) + ": " + motet_code_text(code));
    }
    return result;
}

}  // namespace detail
}  // namespace motet
