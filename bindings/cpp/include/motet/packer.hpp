// Packer: writes MessagePack value by value, each in its shortest form. Internal: programs do not need this header.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <type_traits>
#include <utility>

namespace motet::detail {

// The buffer for encoded values.
class Buffer {
  public:
    Buffer() = default;
    Buffer(const Buffer &) = delete;
    Buffer &operator=(const Buffer &) = delete;
    ~Buffer() { delete[] bytes_; }

    // Adds this number of bytes. The caller fills them.
    char *add(std::size_t size) {
        if (size > capacity_ - size_) {
            grow(size);
        }
        return bytes_ + std::exchange(size_, size_ + size);
    }

    void write(const char *data, std::size_t size) {
        if (size > 0) {
            std::memcpy(add(size), data, size);
        }
    }
    void clear() { size_ = 0; }
    void release_memory() {
        delete[] std::exchange(bytes_, nullptr);
        size_ = capacity_ = 0;
    }
    [[nodiscard]] const char *data() const { return bytes_; }
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::span<const std::uint8_t> bytes() const {
        return {reinterpret_cast<const std::uint8_t *>(data()), size_};
    }

  private:
    [[gnu::noinline]] void grow(std::size_t size) {
        const std::size_t least = capacity_ == 0 ? 256 : 2 * capacity_;
        const std::size_t capacity = size_ + size > least ? size_ + size : least;
        char *bytes = new char[capacity];
        if (size_ > 0) {
            std::memcpy(bytes, bytes_, size_);
        }
        delete[] std::exchange(bytes_, bytes);
        capacity_ = capacity;
    }

    char *bytes_ = nullptr;
    std::size_t size_ = 0;
    std::size_t capacity_ = 0;
};

// The functions for text, bytes, lists, maps and extensions write only the head. The caller adds the content.
class Packer {
  public:
    explicit Packer(Buffer &buffer) : buffer_(buffer) {}

    void nil() { put(0xc0); }
    void boolean(bool value) { put(value ? 0xc3 : 0xc2); }

    // A float stays a float even if it has no fraction, because other languages would read an integer otherwise.
    void real(double value) { put(0xcb, std::bit_cast<std::uint64_t>(value), 8); }

    template <class Number> void integer(Number number) {
        const auto bits = static_cast<std::uint64_t>(number);
        if (bits < 0x80) {
            put(bits);
        } else if (std::is_signed_v<Number> && bits >> 63 != 0) {
            negative(static_cast<std::int64_t>(bits));
        } else {
            put_size(0xcc, bits);
        }
    }

    void text(std::uint32_t size) { size < 32 ? put(0xa0 | size) : put_size(0xd9, size); }
    void bytes(std::uint32_t size) { put_size(0xc4, size); }
    void list(std::uint32_t size) { size < 16 ? put(0x90 | size) : put_size(0xdb, size, 1); }
    void map(std::uint32_t size) { size < 16 ? put(0x80 | size) : put_size(0xdd, size, 1); }
    void extension(std::uint32_t size, std::int8_t type) {
        size <= 16 && std::has_single_bit(size) ? put(0xd4 + std::countr_zero(size)) : put_size(0xc7, size);
        put(static_cast<std::uint8_t>(type));
    }

    // Writes the lowest bytes of a number, the most significant one first.
    void raw(std::uint64_t number, int size) {
        for (char *at = buffer_.add(size); size-- > 0; ++at) {
            *at = static_cast<char>(number >> (8 * size));
        }
    }

  private:
    void put(std::uint64_t byte) { *buffer_.add(1) = static_cast<char>(byte); }
    void put(int first, std::uint64_t number, int size) {
        put(first);
        raw(number, size);
    }

    // Writes a number with 1 << power bytes. The forms of one kind have adjacent first bytes, from that for one byte.
    void put_size(int first, std::uint64_t number, int least_power = 0) {
        const int power = number >> 32 != 0 ? 3 : number >> 16 != 0 ? 2 : number >> 8 != 0 ? 1 : least_power;
        put(first + power, number, 1 << power);
    }

    void negative(std::int64_t number) {
        const auto bits = static_cast<std::uint64_t>(number);
        const int power = number < INT32_MIN ? 3 : number < INT16_MIN ? 2 : number < INT8_MIN ? 1 : 0;
        number >= -32 ? put(bits) : put(0xd0 + power, bits, 1 << power);
    }

    Buffer &buffer_;
};

}  // namespace motet::detail
