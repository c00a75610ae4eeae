// Text: checks that strings in messages are UTF-8. Internal: programs do not need this header.
#pragma once

#include <motet/codec.h>
#include <motet/mismatch.hpp>

#include <cstdint>
#include <cstring>
#include <string_view>

namespace motet::detail {

// Whether the text is UTF-8. Most text is ASCII, which this function detects itself.
inline bool is_text(std::string_view text) {
    std::uint64_t high_bits = 0;
    std::size_t at = 0;
    for (; at + 8 <= text.size(); at += 8) {
        std::uint64_t eight = 0;
        std::memcpy(&eight, text.data() + at, 8);
        high_bits |= eight;
    }
    for (; at < text.size(); ++at) {
        high_bits |= static_cast<unsigned char>(text[at]);
    }
    return (high_bits & 0x8080808080808080) == 0 ||
           motet_utf8_valid(reinterpret_cast<const std::uint8_t *>(text.data()), text.size()) == 1;
}

inline void expect_text(std::string_view text) {
    if (!is_text(text)) {
        throw TypeMismatch("the text is not UTF-8; std::vector<unsigned char> holds any bytes");
    }
}

}  // namespace motet::detail
