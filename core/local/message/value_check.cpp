#include "core/local/message/value_check.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/json.h"
#include "core/local/message/scanner.h"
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
    std::string context = {};
};

[[noreturn]] void refuse(const Location *location, const std::string &why) {
    throw Invalid{why, "the value is not valid: " + (location ? location->text() + ": " : "")};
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

class ValueChecker {
  public:
    explicit ValueChecker(Bytes value) : scanner_(value) {}

    bool at_end() const { return scanner_.at_end(); }

    // Checks a value. Returns it as a key, which is used only in a map.
    Key scan(const Location *location, size_t depth) {
        const char *begin = scanner_.position();
        const Field value = scanner_.next();
        if (scanner_.failed()) {
            throw Invalid{"the value is not one value of MessagePack"};
        }
        switch (value.kind) {
        case Field::Kind::absent:
            return {0, {}, Key::Kind::nil};
        case Field::Kind::boolean:
        case Field::Kind::integer:
            return {value.integer, {}, value.negative ? Key::Kind::negative : Key::Kind::natural};
        case Field::Kind::real:
            return real(value.real);
        case Field::Kind::text:
            return text(value.bytes, location);
        case Field::Kind::array:
        case Field::Kind::map:
            items(value, location, depth);
            break;
        default:
            if (value.extension == kTimestampExtension && !read_timestamp(value.bytes)) {
                refuse(location, "the timestamp is not valid");
            }
        }
        return {0, {begin, static_cast<size_t>(scanner_.position() - begin)}, Key::Kind::other};
    }

  private:
    static Key integer(int64_t value) {
        return {static_cast<uint64_t>(value), {}, value < 0 ? Key::Kind::negative : Key::Kind::natural};
    }

    static Key real(double value) {
        if (value == std::floor(value) && std::abs(value) < 0x1p63) {
            return integer(static_cast<int64_t>(value));
        }
        return {std::bit_cast<uint64_t>(value), {}, Key::Kind::real};
    }

    static Key text(std::string_view text, const Location *location) {
        if (!is_text(text)) {
            refuse(location, "the text is not UTF-8");
        }
        uint64_t first = 0;
        std::memcpy(&first, text.data(), std::min<size_t>(text.size(), 8));
        return {first, text, Key::Kind::text};
    }

    void items(const Field &container, const Location *location, size_t depth) {
        if (depth == kMaxValueDepth) {
            refuse(location, "it is nested deeper than " + std::to_string(kMaxValueDepth));
        }
        if (container.is(Field::Kind::map)) {
            map(container.count, location, depth + 1);
        } else {
            for (Location item{location, nullptr, 0}; item.index < container.count; ++item.index) {
                scan(&item, depth + 1);
            }
        }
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

    Scanner scanner_;
};

}  // namespace

Status check_value(Bytes value) {
    try {
        ValueChecker checker(value);
        checker.scan(nullptr, 0);
        return checker.at_end() ? Status() : Status(Code::MALFORMED, "the value is not one value of MessagePack");
    } catch (const Invalid &invalid) {
        return Status(Code::MALFORMED, invalid.context + invalid.why);
    }
}

Status check_stored_value(Bytes value, size_t outer_levels) {
    try {
        ValueChecker(value).scan(nullptr, outer_levels);
        return {};
    } catch (const Invalid &invalid) {
        return {Code::INVALID, "a value in it could not be read again: " + invalid.why};
    }
}

}  // namespace motet
