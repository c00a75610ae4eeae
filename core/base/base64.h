// Base64 (RFC 4648, section 4). The command `motet` includes it too, so it must stand alone.
#pragma once

#include <sodium.h>

#include <string>
#include <string_view>

namespace motet {

inline std::string base64_of(std::string_view bytes) {
    std::string text(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL) - 1, '\0');
    sodium_bin2base64(text.data(), text.size() + 1, reinterpret_cast<const uint8_t *>(bytes.data()), bytes.size(),
                      sodium_base64_VARIANT_ORIGINAL);
    return text;
}

}  // namespace motet
