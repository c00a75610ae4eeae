// Writer: encodes C++ values as MessagePack. Internal: programs do not need this header.
//
// It handles structs with MOTET_FIELDS and containers. msgpack-cxx and codec.hpp handle all other types.
#pragma once

#include <motet/fields.hpp>
#include <motet/misfit.hpp>
#include <motet/text.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace motet::detail {

// The buffer for encoded values. Its packer checks text and keeps floats as floats; see codec.hpp.
class Buffer {
  public:
    // Adds this number of bytes. The caller fills them.
    char *add(std::size_t size) {
        if (size > capacity_ - size_) {
            grow(size);
        }
        return bytes_.get() + std::exchange(size_, size_ + size);
    }

    void write(const char *data, std::size_t size) { std::copy_n(data, size, add(size)); }
    void clear() { size_ = 0; }
    [[nodiscard]] const char *data() const { return bytes_.get(); }
    [[nodiscard]] std::size_t size() const { return size_; }

  private:
    void grow(std::size_t size) {
        capacity_ = std::max({std::size_t{256}, 2 * capacity_, size_ + size});
        auto bytes = std::make_unique_for_overwrite<char[]>(capacity_);
        std::copy_n(bytes_.get(), size_, bytes.get());
        bytes_ = std::move(bytes);
    }

    std::unique_ptr<char[]> bytes_;
    std::size_t size_ = 0;
    std::size_t capacity_ = 0;
};

// Throws a Misfit for a value that cannot be encoded.
class Writer {
  public:
    explicit Writer(Buffer &buffer) : buffer_(buffer), packer_(buffer) {}

    template <class Value> void write(const Value &value) {
        if constexpr (HasFields<Value>) {
            write_fields(value);
        } else if constexpr (is_optional<Value>) {
            write_optional(value);
        } else if constexpr (std::is_same_v<Value, std::string>) {
            write_text(value);
        } else if constexpr (Bytewise<Value>::value) {
            packer_.pack_bin(size(value));
            packer_.pack_bin_body(reinterpret_cast<const char *>(value.data()), size(value));
        } else if constexpr (MapContainer<Value>) {
            write_map(value);
        } else if constexpr (SetContainer<Value> || ListContainer<Value> || is_array<Value>) {
            write_list(value);
        } else if constexpr (Tuple<Value>) {
            write_tuple(value);
        } else if constexpr (std::is_empty_v<Value>) {
            packer_.pack_map(0);
        } else {
            packer_.pack(value);
        }
    }

  private:
    template <class Value> static std::uint32_t size(const Value &value) {
        return static_cast<std::uint32_t>(value.size());
    }

    // Most text is short. It is then written together with its length.
    void write_text(std::string_view text) {
        if (text.size() < 32) {
            expect_text(text);
            char *bytes = buffer_.add(text.size() + 1);
            *bytes = static_cast<char>(0xa0 | text.size());
            std::copy_n(text.data(), text.size(), bytes + 1);
        } else {
            packer_.pack(text);
        }
    }

    template <class Value> void write_fields(const Value &value) {
        Nested nested(depth_);
        std::uint32_t count = 0;
        for_each_field(value, [&](std::string_view, const auto &) { ++count; });
        packer_.pack_map(count);
        std::string_view name;
        locate(
            [&] {
                for_each_field(value, [&](std::string_view field_name, const auto &field) {
                    name = field_name;
                    write_text(field_name);
                    write(field);
                });
            },
            [&](Misfit &misfit) { misfit.within_field(name); });
    }

    // An optional that contains nil would be decoded as an empty optional, so it is rejected.
    template <class Value> void write_optional(const Value &value) {
        const std::size_t begin = buffer_.size();
        if (!value) {
            packer_.pack_nil();
            return;
        }
        write(*value);
        if (buffer_.data()[begin] == '\xc0') {
            throw Misfit("an optional that holds an empty value would arrive as an empty optional");
        }
    }

    template <class Value> void write_map(const Value &value) {
        Nested nested(depth_);
        packer_.pack_map(size(value));
        for (const auto &entry : value) {
            locate(
                [&] {
                    write(entry.first);
                    write(entry.second);
                },
                [&](Misfit &misfit) { within_key(misfit, entry.first); });
        }
    }

    template <class Value> void write_list(const Value &value) {
        Nested nested(depth_);
        packer_.pack_array(size(value));
        std::size_t index = 0;
        locate(
            [&] {
                for (const auto &item : value) {
                    write(item);
                    ++index;
                }
            },
            [&](Misfit &misfit) { misfit.within_item(index); });
    }

    template <class Value> void write_tuple(const Value &value) {
        Nested nested(depth_);
        packer_.pack_array(std::tuple_size_v<Value>);
        std::size_t index = 0;
        locate([&] { std::apply([&](const auto &...items) { ((write(items), ++index), ...); }, value); },
               [&](Misfit &misfit) { misfit.within_item(index); });
    }

    Buffer &buffer_;
    msgpack::packer<Buffer> packer_;
    std::size_t depth_ = 0;
};

}  // namespace motet::detail
