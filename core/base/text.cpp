#include "core/base/text.h"

#include <sodium.h>

#include <algorithm>
#include <cstdint>
#include <ranges>

#include "core/base/json.h"

namespace motet {

namespace {

uint32_t character_of(std::string_view bytes) {
    const auto byte = [&](size_t i) { return static_cast<uint32_t>(static_cast<unsigned char>(bytes[i])); };
    switch (bytes.size()) {
    case 1:
        return byte(0);
    case 2:
        return (byte(0) & 0x1f) << 6 | (byte(1) & 0x3f);
    case 3:
        return (byte(0) & 0x0f) << 12 | (byte(1) & 0x3f) << 6 | (byte(2) & 0x3f);
    default:
        return (byte(0) & 0x07) << 18 | (byte(1) & 0x3f) << 12 | (byte(2) & 0x3f) << 6 | (byte(3) & 0x3f);
    }
}

// Returns false for control codes, line breaks, and marks that change the direction of the surrounding text.
bool is_printable(uint32_t character) {
    return character >= 0x20 && (character < 0x7f || character > 0x9f) && character != 0x61c && character != 0x200e &&
           character != 0x200f && !(character >= 0x2028 && character <= 0x202e) &&
           !(character >= 0x2066 && character <= 0x2069);
}

void escape(std::string &out, uint32_t character) {
    if (character == '\n' || character == '\r' || character == '\t') {
        out += character == '\n' ? "\\n" : character == '\r' ? "\\r" : "\\t";
        return;
    }
    const bool is_short = character <= 0xff;
    out += is_short ? "\\x" : "\\u";
    out += hex(character, is_short ? 2 : 4);
}

// Returns whether a URL with this beginning can contain secrets. Addresses of nodes cannot:
// motet.tcp://System@host:port.
bool has_secrets(std::string_view begin) {
    const size_t scheme =
        begin.substr(0, begin.size() - std::min<size_t>(begin.size(), 3)).find_last_of(" \t\r\n\"'<>(,=");
    const std::string_view name = begin.substr(scheme == std::string_view::npos ? 0 : scheme + 1);
    return name.ends_with("://") && !name.starts_with("motet.");
}

// Returns the URL at the start of a text without its secrets. rest: the text after the URL.
std::string show_url(std::string_view scheme, std::string_view &rest) {
    if (scheme.ends_with("postgresql://") || scheme.ends_with("postgres://")) {
        rest = {};  // its password can have any character, so the end of the URL is not known
        return std::string(scheme) + "...";
    }
    const size_t end = std::min(rest.find_first_of(" \t\r\n\"'<>"), rest.size());
    std::string_view url = rest.substr(0, end);
    rest.remove_prefix(end);
    const size_t host_end = std::min(url.find_first_of("/?#"), url.size());
    const size_t user_end = url.substr(0, host_end).rfind('@');
    const size_t query = std::min(url.find('?'), url.size());
    const size_t host = user_end == std::string_view::npos ? 0 : user_end + 1;
    return std::string(scheme) + std::string(url.substr(host, query - host)) + (query < url.size() ? "?..." : "");
}

}  // namespace

std::string printable(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const size_t length = utf8_length(text);
        const uint32_t character = character_of(text.substr(0, std::max<size_t>(length, 1)));
        if (length > 0 && is_printable(character)) {
            out += text.substr(0, length);
        } else {
            escape(out, character);
        }
        text.remove_prefix(std::max<size_t>(length, 1));
    }
    return out;
}

std::string hex(uint64_t number, size_t digits) {
    std::string text(digits, '0');
    for (size_t i = digits; i-- > 0; number >>= 4) {
        text[i] = "0123456789abcdef"[number & 15];
    }
    return text;
}

std::optional<std::string> bytes_of_hex(std::string_view digits) {
    std::string bytes(digits.size() / 2, '\0');
    const bool is_valid =
        digits.empty() || sodium_hex2bin(reinterpret_cast<uint8_t *>(bytes.data()), bytes.size(), digits.data(),
                                         digits.size(), nullptr, nullptr, nullptr) == 0;
    return is_valid ? std::optional(std::move(bytes)) : std::nullopt;
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
    const auto view_of = [](const auto &part) { return std::string_view(part); };
    return std::views::split(text, separator) | std::views::transform(view_of) | std::ranges::to<std::vector>();
}

std::vector<std::string_view> split_lines(std::string_view text) {
    return split_at(text.substr(0, text.size() - (text.ends_with('\n') ? 1 : 0)), '\n');
}

std::string_view beginning(std::string_view text, size_t most) {
    size_t size = std::min(text.size(), most);
    while (size > 0 && size < text.size() && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80) {  // inside a character
        --size;
    }
    return text.substr(0, size);
}

std::string excerpt(std::string_view text) {
    constexpr size_t kLongestExcerpt = 60;
    return '"' + printable(beginning(text, kLongestExcerpt)) + (text.size() > kLongestExcerpt ? "...\"" : "\"");
}

static bool is_separator(char character) { return character == '_' || character == '-'; }

static char ascii_lower(char character) {
    return character >= 'A' && character <= 'Z' ? static_cast<char>(character - 'A' + 'a') : character;
}

std::string folded(std::string_view name) {
    std::string out;
    for (const char character : name) {
        if (!is_separator(character)) {
            out += ascii_lower(character);
        }
    }
    return out;
}

bool equal_folded(std::string_view a, std::string_view b) {
    for (auto in_a = a.begin(), in_b = b.begin();; ++in_a, ++in_b) {
        in_a = std::find_if_not(in_a, a.end(), is_separator);
        in_b = std::find_if_not(in_b, b.end(), is_separator);
        if (in_a == a.end() || in_b == b.end()) {
            return in_a == a.end() && in_b == b.end();
        }
        if (ascii_lower(*in_a) != ascii_lower(*in_b)) {
            return false;
        }
    }
}

std::string without_secrets(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const size_t colon = text.find("://");
        const size_t start = colon == std::string_view::npos ? text.size() : colon + 3;
        const std::string_view before = text.substr(0, start);
        text.remove_prefix(start);
        out += has_secrets(before) ? show_url(before, text) : std::string(before);
    }
    return out;
}

}  // namespace motet
