// Scanner: reads MessagePack value by value, without a copy. Internal: programs do not need this header.
//
// It throws Malformed if the bytes are not MessagePack.
#pragma once

#include <motet/mismatch.hpp>

#include <bit>
#include <cstdint>
#include <span>
#include <string_view>

namespace motet {

using Bytes = std::span<const std::uint8_t>;

namespace detail {

class Scanner {
  public:
    explicit Scanner(Bytes payload) : left_(payload) {}

    [[nodiscard]] bool at_end() const { return left_.empty(); }

    // Skips one value of any kind.
    void skip() { skip_rest(next()); }

  protected:
    enum class Kind : std::uint8_t { nil, boolean, positive, negative, real, text, binary, array, map, extension };

    // The beginning of a value. value: the bits of a number; for all other kinds, the size.
    struct Head {
        Kind kind;
        std::uint64_t value;
    };

    [[nodiscard]] bool at_map() const {
        return !left_.empty() && ((left_[0] & 0xf0) == 0x80 || left_[0] == 0xde || left_[0] == 0xdf);
    }

    // Failures have their own functions, so that the compiler inlines the short rest.
    [[noreturn, gnu::noinline]] static void refuse_end() { throw Malformed{"insufficient bytes"}; }

    Bytes take(std::uint64_t size) {
        if (size > left_.size()) {
            refuse_end();
        }
        Bytes taken = left_.first(size);
        left_ = left_.subspan(size);
        return taken;
    }

    std::string_view characters(std::uint64_t size) {
        Bytes taken = take(size);
        return {reinterpret_cast<const char *>(taken.data()), taken.size()};
    }

    // Reads an integer of 1 << power bytes: 1, 2, 4 or 8.
    std::uint64_t take_number(int power) {
        std::uint64_t number = 0;
        for (std::uint8_t byte : take(std::uint64_t{1} << power)) {
            number = number << 8 | byte;
        }
        return number;
    }
    std::int64_t take_signed(int power) {
        int unused_bits = 64 - (8 << power);
        return static_cast<std::int64_t>(take_number(power) << unused_bits) >> unused_bits;
    }

    // The first byte determines the form of a value. Forms of one kind with different sizes have adjacent numbers.
    [[gnu::always_inline]] Head next() {
        const int first = take(1)[0];
        if (first <= 0x7f) {
            return {Kind::positive, static_cast<std::uint64_t>(first)};
        }
        if (first <= 0x8f) {
            return {Kind::map, static_cast<std::uint64_t>(first & 0x0f)};
        }
        if (first <= 0x9f) {
            return {Kind::array, static_cast<std::uint64_t>(first & 0x0f)};
        }
        if (first <= 0xbf) {
            return {Kind::text, static_cast<std::uint64_t>(first & 0x1f)};
        }
        return first >= 0xe0 ? signed_number(first - 0x100) : next_marked(first);
    }

    [[gnu::noinline]] Head next_marked(int first) {
        if (first == 0xc0) {
            return {Kind::nil, 0};
        }
        if (first == 0xc1) {
            throw Malformed{"parse error"};
        }
        if (first <= 0xc3) {
            return {Kind::boolean, static_cast<std::uint64_t>(first - 0xc2)};
        }
        if (first <= 0xc6) {
            return {Kind::binary, take_number(first - 0xc4)};
        }
        if (first <= 0xc9) {
            return {Kind::extension, take_number(first - 0xc7)};
        }
        if (first == 0xca) {
            auto number = static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(take_number(2))));
            return {Kind::real, std::bit_cast<std::uint64_t>(number)};
        }
        if (first == 0xcb) {
            return {Kind::real, take_number(3)};
        }
        if (first <= 0xcf) {
            return {Kind::positive, take_number(first - 0xcc)};
        }
        if (first <= 0xd3) {
            return signed_number(take_signed(first - 0xd0));
        }
        if (first <= 0xd8) {
            return {Kind::extension, std::uint64_t{1} << (first - 0xd4)};
        }
        if (first <= 0xdb) {
            return {Kind::text, take_number(first - 0xd9)};
        }
        return first <= 0xdd ? Head{Kind::array, take_number(first - 0xdb)}
                             : Head{Kind::map, take_number(first - 0xdd)};
    }

    static Head signed_number(std::int64_t number) {
        return {number < 0 ? Kind::negative : Kind::positive, static_cast<std::uint64_t>(number)};
    }

    void skip_rest(Head head) {
        switch (head.kind) {
        case Kind::text:
        case Kind::binary:
            take(head.value);
            return;
        case Kind::extension:
            take_number(0);
            take(head.value);
            return;
        case Kind::array:
        case Kind::map: {
            Nested nested(depth_);
            for (std::uint64_t left = head.value; left > 0; --left) {
                if (head.kind == Kind::map) {
                    skip();
                }
                skip();
            }
            return;
        }
        default:
            return;
        }
    }

    Bytes left_;
    std::size_t depth_ = 0;
};

}  // namespace detail
}  // namespace motet
