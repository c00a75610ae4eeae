// Scanner reads MessagePack value by value, in place and without allocation. Everything in the engine that walks such
// bytes is built on it, so this is the only place that checks their lengths against the end of the input.
#pragma once

#include <bit>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/byte_buffer.h"

namespace motet {

constexpr int8_t kRefExtension = 1;  // MOTET_EXTENSION_REF

// One value. Of an array or a map it is only the header: the elements, or the keys and values, follow as further ones.
struct Field {
    enum class Kind : uint8_t { absent, text, binary, integer, boolean, real, ref, extension, array, map };
    Kind kind = Kind::absent;  // also if the value is nil
    std::string_view bytes;    // of a text, binary data or an extension, or the path of a ref; a part of the input
    uint64_t integer = 0;      // a boolean is 1 or 0
    bool negative = false;     // integer is then the two's complement
    int8_t extension = 0;      // its type
    uint32_t count = 0;        // the elements of an array or the entries of a map; the input may have fewer
    double real = 0;

    bool is(Kind wanted) const { return kind == wanted; }
    bool is_container() const { return is(Kind::array) || is(Kind::map); }

    // Returns how many values follow directly inside this one.
    uint64_t inner() const { return uint64_t{count} * (is(Kind::map) ? 2 : 1); }
};

class Scanner {
  public:
    explicit Scanner(Bytes input) : at_(reinterpret_cast<const char *>(input.data())), end_(at_ + input.size()) {}

    const char *position() const { return at_; }
    bool at_end() const { return at_ == end_; }

    // Returns whether the input has ended within a value, or had an invalid byte. Results mean nothing after that, so
    // a loop over a count from the input must check this in each round.
    bool failed() const { return failed_; }

    // Within each row of forms, the size of the length doubles from form to form.
    Field next() {
        const int first = static_cast<int>(number(1));
        if (first >= 0xa0 && first <= 0xbf) {
            return {Field::Kind::text, take(first & 0x1f)};
        } else if (first <= 0x7f || first >= 0xe0) {
            return signed_integer(static_cast<uint64_t>(first), 1);
        } else if (first <= 0x9f) {
            return container(first <= 0x8f, first & 0x0f);
        } else if (first <= 0xc1) {
            failed_ = failed_ || first == 0xc1;
            return {};
        } else if (first <= 0xc3) {
            return {Field::Kind::boolean, {}, first == 0xc3 ? 1u : 0u};
        } else if (first <= 0xc6) {
            return {Field::Kind::binary, take(number(1 << (first - 0xc4)))};
        } else if (first <= 0xc9) {
            return extension(number(1 << (first - 0xc7)));
        } else if (first == 0xca) {
            return {.kind = Field::Kind::real, .real = std::bit_cast<float>(static_cast<uint32_t>(number(4)))};
        } else if (first == 0xcb) {
            return {.kind = Field::Kind::real, .real = std::bit_cast<double>(number(8))};
        } else if (first <= 0xcf) {
            return {Field::Kind::integer, {}, number(1 << (first & 3))};
        } else if (first <= 0xd3) {
            return signed_integer(number(1 << (first & 3)), 1 << (first & 3));
        } else if (first <= 0xd8) {
            return extension(1 << (first - 0xd4));
        } else if (first <= 0xdb) {
            return {Field::Kind::text, take(number(1 << (first - 0xd9)))};
        }
        return container(first >= 0xde, number(2 << (first & 1)));
    }

  private:
    std::string_view take(uint64_t size) {
        if (size > static_cast<uint64_t>(end_ - at_)) {
            failed_ = true;
            return {};
        }
        return {std::exchange(at_, at_ + size), size};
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

    static Field container(bool is_map, uint64_t count) {
        return {.kind = is_map ? Field::Kind::map : Field::Kind::array, .count = static_cast<uint32_t>(count)};
    }

    Field extension(uint64_t size) {
        const auto type = static_cast<int8_t>(number(1));
        const Field::Kind kind = type == kRefExtension ? Field::Kind::ref : Field::Kind::extension;
        return {.kind = kind, .bytes = take(size), .extension = type};
    }

    const char *at_;
    const char *end_;
    bool failed_ = false;
};

}  // namespace motet
