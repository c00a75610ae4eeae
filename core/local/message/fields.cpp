#include "core/local/message/fields.h"

#include <algorithm>
#include <cstdint>

#include "core/base/text.h"

namespace motet {

namespace {

constexpr int kMaxFieldDepth = 256;  // deeper values are rejected

// Reads the items of a value one after the other. An array or map has only the number of its items, which follow it.
class Items {
  public:
    explicit Items(Bytes bytes) : left_(bytes) {}

    bool at_end() const { return left_.empty(); }
    bool failed() const { return failed_; }
    bool is_map() const { return !at_end() && ((left_[0] & 0xf0) == 0x80 || left_[0] == 0xde || left_[0] == 0xdf); }

    // inner: is set to the number of items in an array or map.
    Field next(std::optional<uint64_t> &inner) {
        const int first = static_cast<int>(number(1));
        if (first >= 0xa0 && first <= 0xbf) {
            return {Field::Kind::text, take(first & 0x1f)};
        }
        if (first <= 0x7f || first >= 0xe0) {
            return signed_integer(static_cast<uint64_t>(first), 1);
        }
        if (first <= 0x9f) {
            inner = (first & 0x0f) * (first <= 0x8f ? 2 : 1);
        } else if (first <= 0xc1) {
            failed_ = failed_ || first == 0xc1;
            return {};
        } else if (first <= 0xc3) {
            return {Field::Kind::boolean, {}, first == 0xc3 ? 1u : 0u};
        } else if (first <= 0xc6) {
            return {Field::Kind::binary, take(number(1 << (first - 0xc4)))};
        } else if (first <= 0xc9) {
            return extension(number(1 << (first - 0xc7)));
        } else if (first <= 0xcb) {
            take(4 << (first - 0xca));  // a float
        } else if (first <= 0xcf) {
            return {Field::Kind::integer, {}, number(1 << (first & 3))};
        } else if (first <= 0xd3) {
            return signed_integer(number(1 << (first & 3)), 1 << (first & 3));
        } else if (first <= 0xd8) {
            return extension(1 << (first - 0xd4));
        } else if (first <= 0xdb) {
            return {Field::Kind::text, take(number(1 << (first - 0xd9)))};
        } else {
            inner = number(2 << (first & 1)) * (first >= 0xde ? 2 : 1);
        }
        return {Field::Kind::other};
    }

    // Skips the items that next() has announced. depth: of their array or map.
    void skip(std::optional<uint64_t> count, int depth) {
        failed_ = failed_ || (count && depth >= kMaxFieldDepth);
        for (uint64_t left = count.value_or(0); left > 0 && !failed_; --left) {
            std::optional<uint64_t> inner;
            next(inner);
            skip(inner, depth + 1);
        }
    }

  private:
    std::string_view take(uint64_t size) {
        if (size > left_.size()) {
            failed_ = true;
            return {};
        }
        const std::string_view taken(reinterpret_cast<const char *>(left_.data()), size);
        left_ = left_.subspan(size);
        return taken;
    }

    uint64_t number(int size) {
        uint64_t result = 0;
        for (const char byte : take(static_cast<uint64_t>(size))) {
            result = result << 8 | static_cast<uint8_t>(byte);
        }
        return result;
    }

    static Field signed_integer(uint64_t bits, int size) {
        const int64_t value = static_cast<int64_t>(bits << (64 - 8 * size)) >> (64 - 8 * size);
        return {Field::Kind::integer, {}, static_cast<uint64_t>(value), value < 0};
    }

    Field extension(uint64_t size) {
        const std::string_view body = take(1 + size);  // begins with its type
        return body.starts_with(kRefExtension) ? Field{Field::Kind::ref, body.substr(1)} : Field{Field::Kind::other};
    }

    Bytes left_;
    bool failed_ = false;
};

// Reads a map only until all fields are found.
bool find_in_map(Bytes map, std::span<const std::string_view> names, std::span<Field> found, bool folds) {
    Items items(map);
    if (!items.is_map()) {
        return false;
    }
    std::optional<uint64_t> count;
    items.next(count);
    size_t missing = names.size();
    for (uint64_t left = count.value_or(0); left > 0 && missing > 0 && !items.failed(); left -= 2) {
        std::optional<uint64_t> in_key;
        std::optional<uint64_t> in_value;
        const Field key = items.next(in_key);
        items.skip(in_key, 2);
        const Field value = items.next(in_value);
        const auto name = std::find_if(names.begin(), names.end(), [&](std::string_view wanted) {
            return key.is(Field::Kind::text) && (folds ? equal_folded(wanted, key.bytes) : wanted == key.bytes);
        });
        Field *const wanted = name == names.end() ? nullptr : &found[static_cast<size_t>(name - names.begin())];
        if (wanted && wanted->is(Field::Kind::absent) && !value.is(Field::Kind::absent) && !items.failed()) {
            *wanted = value;
            --missing;
        }
        items.skip(missing > 0 ? in_value : std::nullopt, 2);
    }
    return !items.failed();
}

}  // namespace

bool find_fields(Bytes map, std::span<const std::string_view> names, std::span<Field> found) {
    return find_in_map(map, names, found, false);
}

Field find_folded_field(Bytes map, std::string_view name) {
    Field found;
    for (const bool folds : {false, true}) {
        if (!find_in_map(map, {&name, 1}, {&found, 1}, folds)) {
            return {};
        }
        if (!found.is(Field::Kind::absent)) {
            break;
        }
    }
    return found;
}

bool all_refs(Bytes value, const std::function<bool(std::string_view)> &test) {
    std::optional<uint64_t> inner;
    for (Items items(value); !items.at_end() && !items.failed();) {
        if (const Field item = items.next(inner); item.is(Field::Kind::ref) && !test(item.bytes)) {
            return false;
        }
    }
    return true;
}

}  // namespace motet
