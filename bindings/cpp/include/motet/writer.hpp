// Writer: encodes C++ values as MessagePack. Internal: programs do not need this header.
#pragma once

#include <motet/forms.hpp>
#include <motet/message.h>
#include <motet/mismatch.hpp>
#include <motet/packer.hpp>
#include <motet/text.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

namespace motet::detail {

// Throws a TypeMismatch for a value that cannot be encoded.
class Writer {
  public:
    // for_json: the result is converted to JSON.
    explicit Writer(Buffer &buffer, bool for_json = false) : buffer_(buffer), packer_(buffer), for_json_(for_json) {}

    template <class Value> void write(const Value &value) {
        constexpr Form form = form_of<Value>;
        if constexpr (form == Form::record) {
            write_fields(value);
        } else if constexpr (form == Form::integer) {
            packer_.integer(static_cast<NumberOf<Value>>(value));
        } else if constexpr (form == Form::boolean) {
            packer_.boolean(value);
        } else if constexpr (form == Form::real) {
            packer_.real(value);
        } else if constexpr (form == Form::text) {
            write_text(value);
        } else if constexpr (form == Form::enumeration) {
            write_enum(value);
        } else if constexpr (form == Form::ref) {
            write_ref(value);
        } else if constexpr (form == Form::time) {
            pack_timestamp(packer_, timestamp_of(value));
        } else if constexpr (form == Form::duration) {
            packer_.integer(nanoseconds_of(value).count());
        } else if constexpr (form == Form::optional) {
            write_optional(value);
        } else if constexpr (form == Form::variant) {
            write_variant(value);
        } else if constexpr (form == Form::array) {
            write_array(value);
        } else if constexpr (form == Form::bytes) {
            write_bytes(value);
        } else if constexpr (form == Form::map) {
            write_map(value);
        } else if constexpr (form == Form::list || form == Form::set) {
            write_list(value);
        } else if constexpr (form == Form::tuple) {
            write_tuple(value);
        } else if constexpr (form == Form::adapted) {
            Adapted<Value>::write(buffer_, value);
        }
    }

  private:
    [[noreturn, gnu::noinline]] static void refuse_size(std::size_t count) {
        throw TypeMismatch("at most 4294967295 items or bytes are allowed, not " + std::to_string(count));
    }

    template <class Value> static std::uint32_t size(const Value &value) {
        if (value.size() > UINT32_MAX) {
            refuse_size(value.size());
        }
        return static_cast<std::uint32_t>(value.size());
    }

    void write_text(std::string_view text) {
        expect_text(text);
        write_name(text);
    }

    // Writes text from the source code. Most text is short, and is then written together with its length.
    [[gnu::always_inline]] void write_name(std::string_view text) {
        if (text.size() < 32) {
            char *bytes = buffer_.add(text.size() + 1);
            *bytes = static_cast<char>(0xa0 | text.size());
            std::char_traits<char>::copy(bytes + 1, text.data(), text.size());
        } else {
            packer_.text(size(text));
            buffer_.write(text.data(), text.size());
        }
    }

    template <class Value> void write_bytes(const Value &value) {
        if (for_json_) {
            throw TypeMismatch("JSON has no bytes; remove +json from the name of the message");
        }
        packer_.bytes(size(value));
        if constexpr (requires { value.data(); }) {
            buffer_.write(reinterpret_cast<const char *>(value.data()), value.size());
        } else {
            std::transform(value.begin(), value.end(), buffer_.add(value.size()),
                           [](auto byte) { return static_cast<char>(byte); });
        }
    }

    template <class Value> void write_enum(Value value) {
        const std::size_t position = position_of(value);
        const auto number = static_cast<NumberOf<Value>>(value);
        if (position == enum_values<Value>.size()) {
            throw TypeMismatch("the enum has no declared member with the given number");
        }
        if constexpr (NamedEnum<Value>) {
            write_name(enum_names<Value>[position]);
        } else {
            packer_.integer(number);
        }
    }

    void write_ref(const Ref &ref) {
        if (!ref) {
            throw TypeMismatch("the reference is empty; a std::optional<motet::Ref> can have no actor");
        }
        const std::string path = ref.path();
        packer_.extension(size(path), MOTET_EXTENSION_REF);
        buffer_.write(path.data(), path.size());
    }

    template <class = void> void write_array(const AnyArray &array) {
        if (for_json_) {
            throw TypeMismatch("JSON has no arrays; remove +json from the name of the message");
        }
        Nested nested(depth_);
        const bool is_large = array.bytes().size() >= MOTET_LARGE_ARRAY;
        packer_.map(is_large ? 5 : 4);
        for (const std::string_view text :
             std::array<std::string_view, 5>{tag_key, array_tag, "dtype", name_of(array.dtype()), "shape"}) {
            write_name(text);
        }
        write_list(array.shape());
        if (is_large) {  // aligned elements can be used in place by the receiver
            static constexpr std::array<std::uint8_t, 64> zeros{};
            constexpr std::size_t heads = 2 + 5 + 5;  // of the pad, the key "data" and its bytes
            write_name("pad");
            write_bytes(std::span(zeros).first((0 - buffer_.size() - heads) % zeros.size()));
        }
        write_name("data");
        write_bytes(array.bytes());
    }

    template <class... Member> void write_variant(const std::variant<Member...> &value) {
        if (value.valueless_by_exception()) {
            throw TypeMismatch("the variant has no value");
        }
        (write_member<Union<Member...>::tagged>(std::get_if<Member>(&value)), ...);
    }

    template <bool tagged, class Value> void write_member(const Value *value) {
        if (value == nullptr) {
            return;
        }
        if constexpr (std::is_same_v<Value, std::monostate>) {
            packer_.nil();
        } else if constexpr (is_record<Value>) {
            write_fields<tagged>(*value);
        } else {
            write(*value);
        }
    }

    template <bool tagged = false, class Value> void write_fields(const Value &value) {
        Nested nested(depth_);
        packer_.map(size(fields_of<Value>) + (tagged ? 1 : 0));
        if constexpr (tagged) {
            constexpr std::string_view tag = tag_of<Value>();
            write_name(tag_key);
            write_name(tag);
        }
        std::string_view name;
        locate(
            [&] {
                for_each_field(value, [&](std::string_view field_name, const auto &field) {
                    name = field_name;
                    write_name(field_name);
                    write(field);
                });
            },
            [&](TypeMismatch &mismatch) { mismatch.within_field(name); });
    }

    // An adaptor can write nil. An optional that contains it would be decoded as an empty optional, so it is rejected.
    template <class Value> void write_optional(const Value &value) {
        const std::size_t begin = buffer_.size();
        if (!value) {
            packer_.nil();
            return;
        }
        write(*value);
        if (buffer_.data()[begin] == '\xc0') {
            throw TypeMismatch("an optional that holds an empty value would arrive as an empty optional");
        }
    }

    template <class Value> void write_map(const Value &value) {
        Nested nested(depth_);
        packer_.map(size(value));
        for (const auto &entry : value) {
            locate(
                [&] {
                    write(entry.first);
                    write(entry.second);
                },
                [](TypeMismatch &mismatch) { mismatch.within_map(); });
        }
    }

    template <class Value> void write_list(const Value &value) {
        Nested nested(depth_);
        packer_.list(size(value));
        std::size_t index = 0;
        locate(
            [&] {
                for (const auto &item : value) {
                    write<typename Value::value_type>(item);
                    ++index;
                }
            },
            [&](TypeMismatch &mismatch) { mismatch.within_item(index); });
    }

    template <class Value> void write_tuple(const Value &value) {
        Nested nested(depth_);
        packer_.list(std::tuple_size_v<Value>);
        std::size_t index = 0;
        locate([&] { std::apply([&](const auto &...items) { ((write(items), ++index), ...); }, value); },
               [&](TypeMismatch &mismatch) { mismatch.within_item(index); });
    }

    Buffer &buffer_;
    Packer packer_;
    bool for_json_;
    std::size_t depth_ = 0;
};

}  // namespace motet::detail
