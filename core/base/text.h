// Takes texts apart, and prepares them for people. The command `motet` compiles it too, so it must stand alone.
#pragma once

#include <charconv>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace motet {

// Returns a text as one line of printable characters. Escapes line breaks, control codes and invalid UTF-8: "
// ", "\x1b", "\u202e".
std::string printable(std::string_view text);

// Returns at most so many bytes of a text in UTF-8, without a part of a character.
std::string_view beginning(std::string_view text, size_t most);

// Returns the beginning of a text for an error: printable, and in quotes.
std::string excerpt(std::string_view text);

// Returns the items of a range, or the result of text_of() for each, with a separator between them.
template <typename Range, typename TextOf = std::identity>
std::string joined(const Range &items, std::string_view separator = ", ", TextOf text_of = {}) {
    std::string text;
    for (bool is_first = true; const auto &item : items) {
        text.append(std::exchange(is_first, false) ? "" : separator).append(text_of(item));
    }
    return text;
}

// Return the parts between the separators, or the lines without their breaks. An empty text has none.
std::vector<std::string_view> split_at(std::string_view text, char separator);
std::vector<std::string_view> split_lines(std::string_view text);

// Returns nothing unless the whole text is a number of this type.
template <typename Integer> std::optional<Integer> whole_number(std::string_view text, int base = 10) {
    Integer number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Return the last digits of a number, or two digits for each byte, in lower-case hexadecimal.
std::string hex(uint64_t number, size_t digits);
template <typename Bytes> std::string hex(const Bytes &bytes) {
    return joined(bytes, "", [](auto byte) { return hex(static_cast<uint8_t>(byte), 2); });
}

// Returns nothing unless the text has two hexadecimal digits for each byte.
std::optional<std::string> bytes_of_hex(std::string_view digits);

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
