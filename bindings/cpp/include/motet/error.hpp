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
#include <motet/registered.hpp>

#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>

// Declares a class of refusals, in any namespace: MOTET_REFUSAL(NoFunds). Its constructor takes an optional text. Only
// the name identifies the class, so it is the same in every namespace and language.
#define MOTET_REFUSAL(Name)                                                                                            \
    using Name = ::motet::detail::NamedRefusal<#Name>;                                                                 \
    [[maybe_unused]] static inline const bool motet_is_declared_##Name = Name::declare()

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

// The way in which a method or handler says no. Throwing one undoes its step, but restarts nothing and is not retried.
// The caller gets the class that MOTET_REFUSAL has declared with that name, or else this one. The code is
// Code::refusal, and what() is "NoFunds: only 70 left".
class Refusal : public Error {
  public:
    // name: of the class, which must not contain ": ".
    explicit Refusal(const std::string &name, const std::string &text = {})
        : Error(Code::refusal, text.empty() ? name : name + ": " + text) {}

    // The name of the class, such as "NoFunds".
    [[nodiscard]] std::string name() const { return std::string(what()).substr(0, end_of_name()); }
    // What follows the name, such as "only 70 left".
    [[nodiscard]] std::string text() const {
        return end_of_name() == std::string_view::npos ? "" : what() + end_of_name() + 2;
    }

  private:
    [[nodiscard]] std::size_t end_of_name() const { return std::string_view(what()).find(": "); }
};

// The meaning of a code in a few words.
inline const char *text(Code code) { return motet_code_text(static_cast<std::int32_t>(code)); }

namespace detail {

// Throws the refusal as its own class, if that has its name.
using ThrowRefusal = void (*)(const Refusal &);

template <std::size_t size> struct Literal {
    constexpr Literal(const char (&given)[size]) {
        for (std::size_t i = 0; i < size; ++i) {
            text[i] = given[i];
        }
    }
    char text[size] = {};
};

template <Literal literal> class NamedRefusal : public Refusal {
  public:
    explicit NamedRefusal(const std::string &text = {}) : Refusal(literal.text, text) {}

    static bool declare() {
        static const Registered<ThrowRefusal> entry([](const Refusal &refusal) {
            if (refusal.name() == literal.text) {
                throw NamedRefusal(refusal.text());
            }
        });
        return true;
    }
};

// Throws an error; a refusal as its own class.
[[noreturn, gnu::cold]] inline void throw_error(const Error &error) {
    if (error.code() != Code::refusal) {
        throw error;
    }
    const Refusal refusal(error.what());
    for (const Registered<ThrowRefusal> *entry = nullptr;
         (entry = Registered<ThrowRefusal>::after(entry)) != nullptr;) {
        entry->value(refusal);
    }
    throw refusal;
}

// Throws the error that a function of the C interface returned, if there is one.
inline void check(motet_error_t *error) {
    if (error == nullptr) {
        return;
    }
    const Error thrown(static_cast<Code>(motet_error_code(error)), motet_error_message(error));
    motet_error_free(error);
    throw_error(thrown);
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

// A step has violated an index or a constraint that you have added to a table of rows (docs/rows.md). Its method has
// returned, but has had no effect.
MOTET_REFUSAL(ConstraintViolation);

}  // namespace motet
