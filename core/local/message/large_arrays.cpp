#include "core/local/message/large_arrays.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "core/local/message/value_check.h"

namespace motet {

namespace {

class ArrayFinder {
  public:
    ArrayFinder(Bytes payload, size_t most_other) : payload_(payload), most_other_(most_other) {}

    std::vector<Extent> find() && {
        const bool valid = skip(0) && at_ == payload_.size() && at_ - large_bytes(found_) <= most_other_;
        std::ranges::sort(found_, {}, &Extent::offset);
        return valid ? std::move(found_) : std::vector<Extent>();
    }

  private:
    enum class Kind { other, text, bytes, list, map };
    struct Value {
        Kind kind;
        uint64_t size;  // items of a list, entries of a map; otherwise bytes after the head
    };

    static size_t large_bytes(const std::vector<Extent> &extents) {
        size_t sum = 0;
        for (const Extent &extent : extents) {
            sum += extent.size;
        }
        return sum;
    }

    // After the end of the payload, at_ is beyond it.
    uint64_t number(int size) {
        uint64_t value = 0;
        for (; size > 0; --size, ++at_) {
            value = value << 8 | (at_ < payload_.size() ? payload_[at_] : 0);
        }
        return value;
    }

    // In each row of forms, the size of the length doubles from form to form.
    Value head() {
        const auto first = static_cast<int>(number(1));
        const auto in = [first](int from, int to) { return first >= from && first <= to; };
        return in(0x80, 0x8f)   ? Value{Kind::map, uint64_t(first & 0x0f)}
               : in(0x90, 0x9f) ? Value{Kind::list, uint64_t(first & 0x0f)}
               : in(0xa0, 0xbf) ? Value{Kind::text, uint64_t(first & 0x1f)}
               : in(0xc4, 0xc6) ? Value{Kind::bytes, number(1 << (first - 0xc4))}
               : in(0xc7, 0xc9) ? Value{Kind::other, number(1 << (first - 0xc7)) + 1}
               : in(0xca, 0xcb) ? Value{Kind::other, uint64_t{4} << (first - 0xca)}
               : in(0xcc, 0xd3) ? Value{Kind::other, uint64_t{1} << ((first - 0xcc) % 4)}
               : in(0xd4, 0xd8) ? Value{Kind::other, (uint64_t{1} << (first - 0xd4)) + 1}
               : in(0xd9, 0xdb) ? Value{Kind::text, number(1 << (first - 0xd9))}
               : in(0xdc, 0xdd) ? Value{Kind::list, number(2 << (first - 0xdc))}
               : in(0xde, 0xdf) ? Value{Kind::map, number(2 << (first - 0xde))}
                                : Value{Kind::other, 0};
    }

    // Skips a value. Returns nothing if it is malformed, or if too many values were read.
    std::optional<Value> skip(size_t depth) {
        const Value value = head();
        bool valid = ++values_ <= most_other_;
        if (value.kind == Kind::map) {
            valid = valid && depth < kMaxValueDepth && skip_entries(value.size, depth + 1);
        } else if (value.kind == Kind::list) {
            for (uint64_t i = 0; valid && i < value.size; ++i) {
                valid = depth < kMaxValueDepth && skip(depth + 1);
            }
        } else {
            at_ += value.size;
        }
        return valid && at_ <= payload_.size() ? std::optional(value) : std::nullopt;
    }

    // Returns the value that was skipped last; empty unless it is a text.
    std::string_view text(const std::optional<Value> &value) const {
        const size_t size = value && value->kind == Kind::text ? value->size : 0;
        return size == 0 ? "" : std::string_view(reinterpret_cast<const char *>(&payload_[at_ - size]), size);
    }

    bool skip_entries(uint64_t count, size_t depth) {
        bool is_array = false;
        bool has_booleans = false;
        Extent elements;
        for (; count > 0; --count) {
            const std::optional<Value> key = skip(depth);
            const std::string_view name = text(key);
            const std::optional<Value> value = key ? skip(depth) : std::nullopt;
            if (!value) {
                return false;
            }
            is_array = is_array || (name == "$type" && text(value) == "motet.Array");
            has_booleans = has_booleans || (name == "dtype" && text(value) == "bool");
            if (name == "data" && value->kind == Kind::bytes) {
                elements = {static_cast<uint32_t>(at_ - value->size), static_cast<uint32_t>(value->size)};
            }
        }
        if (is_array && !has_booleans && elements.size >= kLargeArray) {
            found_.push_back(elements);
        }
        return true;
    }

    const Bytes payload_;
    const size_t most_other_;
    size_t at_ = 0;
    size_t values_ = 0;  // each has a byte that is not an element
    std::vector<Extent> found_;
};

}  // namespace

std::vector<Extent> find_large_arrays(Bytes payload, size_t most_other) {
    return ArrayFinder(payload, most_other).find();
}

}  // namespace motet
