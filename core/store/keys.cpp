#include "core/store/keys.h"

#include <algorithm>

namespace motet::store {

constexpr uint8_t kShortText = 0xa0, kTextOfByte = 0xd9, kTextOfWord = 0xda;  // fixstr, str 8 and str 16

std::string part_of_mark(std::string_view text) {
    const auto byte = [](size_t value) { return static_cast<char>(value); };
    const size_t size = text.size();
    std::string head = size < 32    ? std::string{byte(kShortText + size)}
                       : size < 256 ? std::string{byte(kTextOfByte), byte(size)}
                                    : std::string{byte(kTextOfWord), byte(size >> 8), byte(size)};
    return head.append(text);
}

std::string_view key_in_mark(std::string_view origin) {
    size_t at = kBytesBeforeMark;
    const auto next = [&]() -> size_t { return at < origin.size() ? static_cast<uint8_t>(origin[at++]) : 0; };
    const size_t head = next();
    const size_t high = head == kTextOfWord ? next() << 8 : 0;
    const size_t size = head == kTextOfByte || head == kTextOfWord ? high + next() : head & 31;
    return origin.substr(std::min(at, origin.size()), size);
}

}  // namespace motet::store
