// Percent-encoding (RFC 3986, section 2.1). The command `motet` includes it too, so it must stand alone.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace motet {

inline bool is_visible_ascii(char c) { return c > ' ' && c < 0x7f; }

// Encodes '%', and each byte that is not plain.
inline std::string percent_encoded(std::string_view bytes, bool (*is_plain)(char) = is_visible_ascii) {
    constexpr std::string_view kDigits = "0123456789ABCDEF";
    std::string text;
    for (const char each : bytes) {
        const auto byte = static_cast<uint8_t>(each);
        if (each != '%' && is_plain(each)) {
            text += each;
        } else {
            text += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
        }
    }
    return text;
}

// A '%' without two hexadecimal digits after it stands for itself.
inline std::string percent_decoded(std::string_view text) {
    std::string bytes;
    while (!text.empty()) {
        uint8_t byte = 0;
        const bool is_escape = text.size() >= 3 && text[0] == '%' &&
                               std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3;
        bytes += is_escape ? static_cast<char>(byte) : text[0];
        text.remove_prefix(is_escape ? 3 : 1);
    }
    return bytes;
}

// Returns the one spelling of an entity's key in a path.
inline std::string percent_encoded_key(std::string_view key) {
    std::string name = percent_encoded(key, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
               c == '@' || c == '.';
    });
    if (name.starts_with('.')) {
        name.replace(0, 1, "%2E");
    }
    return name;
}

}  // namespace motet
