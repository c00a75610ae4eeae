#include "core/local/message/value_check.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/json.h"
#include "core/local/message/timestamp.h"

namespace motet {

namespace {

constexpr size_t kFewKeys = 16;

// A key of a map. Two keys are equal if any language treats them as the same key: 1, 1.0 and true.
struct Key {
    enum class Kind : uint8_t { text, other, natural, negative, real, nil };
    uint64_t number;        // for a text: its first bytes, which usually are enough to compare two
    std::string_view text;  // or another value with a length, as encoded
    Kind kind;
    auto operator<=>(const Key &) const = default;
};

// The position of the scanner: an item of an array, or the value of a key, inside an outer position.
struct Location {
    const Location *outer;
    const Key *key;  // nullptr in an array
    uint64_t index;

    std::string text() const {
        std::string before = outer ? outer->text() : "";
        if (!key) {
            return before + '[' + std::to_string(index) + ']';
        }
        return before + (before.empty() ? "" : ".") +
               (key->kind == Key::Kind::text ? std::string(key->text) : std::to_string(key->number));
    }
};

struct Invalid {
    std::string why;
};

[[noreturn]] void refuse(const Location *location, const std::string &why) {
    throw Invalid{"the value is not valid: " + (location ? location->text() + ": " : "") + why};
}

bool is_text(std::string_view text) {
    uint64_t high_bits = 0;
    size_t at = 0;
    for (; at + 8 <= text.size(); at += 8) {
        uint64_t eight = 0;
        std::memcpy(&eight, text.data() + at, 8);
        high_bits |= eight;
    }
    for (; at < text.size(); ++at) {
        high_bits |= static_cast<unsigned char>(text[at]);
    }
    return (high_bits & 0x8080808080808080) == 0 || is_utf8(text);
}

class Scanner {
  public:
    explicit Scanner(Bytes value) : at_(reinterpret_cast<const char *>(value.data())), end_(at_ + value.size()) {}

    bool at_end() const { return at_ == end_; }

    // Scans a value. Returns it as a key, which is used only in a map.
    Key scan(const Location *location, size_t depth) {
        const char *begin = at_;
        const auto first = static_cast<unsigned char>(*take(1));
        if (first <= 0x7f) {
            return {first, {}, Key::Kind::natural};
        }
        if (first >= 0xe0) {
            return integer(static_cast<int8_t>(first));
        }
        if (first <= 0x9f) {
            return items(first <= 0x8f, first & 0x0f, begin, location, depth);
        }
        return first <= 0xbf ? text(first & 0x1f, location) : marked(first, begin, location, depth);
    }

  private:
    const char *take(uint64_t size) {
        if (size > static_cast<uint64_t>(end_ - at_)) {
            throw Invalid{"the value is not one value of MessagePack"};
        }
        return std::exchange(at_, at_ + size);
    }

    uint64_t number(int size) {
        uint64_t number = 0;
        for (const char *byte = take(static_cast<uint64_t>(size)); size > 0; --size) {
            number = number << 8 | static_cast<unsigned char>(*byte++);
        }
        return number;
    }

    static Key integer(int64_t value) {
        return {static_cast<uint64_t>(value), {}, value < 0 ? Key::Kind::negative : Key::Kind::natural};
    }

    static Key real(double value) {
        if (value == std::floor(value) && std::abs(value) < 0x1p63) {
            return integer(static_cast<int64_t>(value));
        }
        return {std::bit_cast<uint64_t>(value), {}, Key::Kind::real};
    }

    // Scans a value whose first byte selects its form. The size of the length doubles from form to form.
    Key marked(int first, const char *begin, const Location *location, size_t depth) {
        switch (first) {
        case 0xc0:
            return {0, {}, Key::Kind::nil};
        case 0xc2:
        case 0xc3:
            return {static_cast<uint64_t>(first & 1), {}, Key::Kind::natural};
        case 0xc4:
        case 0xc5:
        case 0xc6:
            take(number(1 << (first - 0xc4)));
            return whole(begin);
        case 0xc7:
        case 0xc8:
        case 0xc9:
            return extension(number(1 << (first - 0xc7)), begin, location);
        case 0xca:
            return real(static_cast<double>(std::bit_cast<float>(static_cast<uint32_t>(number(4)))));
        case 0xcb:
            return real(std::bit_cast<double>(number(8)));
        case 0xcc:
        case 0xcd:
        case 0xce:
        case 0xcf:
            return {number(1 << (first - 0xcc)), {}, Key::Kind::natural};
        case 0xd0:
        case 0xd1:
        case 0xd2:
        case 0xd3: {
            const int unused = 64 - (8 << (first - 0xd0));
            return integer(static_cast<int64_t>(number(1 << (first - 0xd0)) << unused) >> unused);
        }
        case 0xd4:
        case 0xd5:
        case 0xd6:
        case 0xd7:
        case 0xd8:
            return extension(uint64_t{1} << (first - 0xd4), begin, location);
        case 0xd9:
        case 0xda:
        case 0xdb:
            return text(number(1 << (first - 0xd9)), location);
        case 0xdc:
        case 0xdd:
            return items(false, number(2 << (first - 0xdc)), begin, location, depth);
        case 0xde:
        case 0xdf:
            return items(true, number(2 << (first - 0xde)), begin, location, depth);
        default:
            throw Invalid{"the value is not one value of MessagePack"};
        }
    }

    Key whole(const char *begin) const { return {0, {begin, static_cast<size_t>(at_ - begin)}, Key::Kind::other}; }

    Key text(uint64_t size, const Location *location) {
        const std::string_view text(take(size), size);
        if (!is_text(text)) {
            refuse(location, "the text is not UTF-8");
        }
        uint64_t first = 0;
        std::memcpy(&first, text.data(), std::min<size_t>(size, 8));
        return {first, text, Key::Kind::text};
    }

    Key extension(uint64_t size, const char *begin, const Location *location) {
        const int8_t type = static_cast<int8_t>(*take(1));
        const std::string_view body(take(size), size);
        if (type == kTimestampExtension && !read_timestamp(body)) {
            refuse(location, "the timestamp is not valid");
        }
        return whole(begin);
    }

    // Scans an array or a map.
    Key items(bool is_map, uint64_t size, const char *begin, const Location *location, size_t depth) {
        if (depth == kMaxValueDepth) {
            refuse(location, "it is nested deeper than " + std::to_string(kMaxValueDepth));
        }
        if (is_map) {
            map(size, location, depth + 1);
        } else {
            for (Location item{location, nullptr, 0}; item.index < size; ++item.index) {
                scan(&item, depth + 1);
            }
        }
        return whole(begin);
    }

    void map(uint64_t size, const Location *location, size_t depth) {
        Key few[kFewKeys];
        std::vector<Key> many;
        for (uint64_t i = 0; i < size; ++i) {
            const Key key = scan(location, depth);
            const Location item{location, &key, 0};
            if (size > kFewKeys) {
                many.push_back(key);
            } else if (few[i] = key; std::find(few, few + i, key) != few + i) {
                refuse(&item, "the key comes twice");
            }
            scan(&item, depth);
        }
        std::sort(many.begin(), many.end());
        const auto twice = std::adjacent_find(many.begin(), many.end());
        if (twice != many.end()) {
            const Location item{location, &*twice, 0};
            refuse(&item, "the key comes twice");
        }
    }

    const char *at_;
    const char *end_;
};

}  // namespace

Status check_value(Bytes value) {
    try {
        Scanner scanner(value);
        scanner.scan(nullptr, 0);
        return scanner.at_end() ? Status() : Status(Code::MALFORMED, "the value is not one value of MessagePack");
    } catch (const Invalid &invalid) {
        return Status(Code::MALFORMED, invalid.why);
    }
}

}  // namespace motet
