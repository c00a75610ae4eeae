// Prepares text from any source for people.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace motet {

// Returns a text as one line of printable characters. Escapes line breaks, control codes and invalid UTF-8: "
// ", "\x1b", "\u202e".
std::string printable(std::string_view text);

// Returns the beginning of a text for an error: printable, and in quotes.
std::string excerpt(std::string_view text);

// Returns the items of a range, or the result of text_of() for each, with a separator between them.
template <typename Range, typename TextOf = std::identity>
std::string joined(const Range &items, std::string_view separator = ", ", TextOf text_of = {}) {
    std::string text;
    for (const auto &item : items) {
        text.append(text.empty() ? "" : separator).append(text_of(item));
    }
    return text;
}

// Return the last digits of a number, or two digits for each byte, in lower-case hexadecimal.
std::string hex(uint64_t number, size_t digits);
template <typename Bytes> std::string hex(const Bytes &bytes) {
    return joined(bytes, "", [](auto byte) { return hex(static_cast<uint8_t>(byte), 2); });
}

// Returns a name in ASCII lower case, without _ and -. Names of fields are compared in this form.
std::string folded(std::string_view name);
bool equal_folded(std::string_view a, std::string_view b);

// Only those of ASCII count, whatever the locale is.
inline bool is_letter_or_digit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// Returns a text without possible secrets in its URLs: user, password and query.
std::string without_secrets(std::string_view text);

}  // namespace motet
