// Codec: encodes C++ values as MessagePack, and decodes them, including references to actors. Internal: programs do not
// need this header. motet/fields.hpp and motet/message.hpp describe how to declare messages.
#pragma once

#include <motet/error.hpp>
#include <motet/reader.hpp>
#include <motet/writer.hpp>

#include <bit>
#include <cstdint>
#include <string>
#include <type_traits>

namespace motet {
namespace detail {

// Each thread keeps its buffer between messages, unless it is larger than this.
inline constexpr std::size_t max_kept_buffer = std::size_t{64} << 10;

// Encodes a value. Passes the bytes to use(), which must not keep them. name: the name of the message type.
template <class Value, class Use> auto encode(const Value &value, const char *name, Use &&use, bool for_json = false) {
    thread_local Buffer buffer;
    buffer.clear();
    try {
        Writer(buffer, for_json).write(value);
    } catch (const TypeMismatch &mismatch) {
        throw Error(Code::invalid, "a message cannot be sent: " + mismatch.text(name));
    }
    auto result = use(buffer.bytes());
    if (buffer.size() > max_kept_buffer) {
        buffer = Buffer();
    }
    return result;
}

[[noreturn, gnu::noinline]] inline void refuse_payload(const char *name, std::string_view reason) {
    throw Error(Code::type_mismatch, name + (": " + std::string(reason)));
}

// Decodes a payload, or throws Code::type_mismatch. name: the name of the message type. No length in the payload can be
// larger than the payload itself, so a few bytes cannot cause a large allocation.
template <class Value> Value decode(motet_system_t *system, Bytes payload, const char *name) {
    static constexpr std::uint8_t empty_map[] = {0x80};
    static constexpr std::uint8_t nil[] = {0xc0};
    if (payload.empty() || (payload.size() == 1 && payload[0] == nil[0])) {
        payload = form_of<Value> == Form::record ? empty_map : nil;
    }
    Value value{};
    if (std::is_empty_v<Value> && form_of<Value> == Form::record && payload.size() == 1 && payload[0] == empty_map[0]) {
        return value;
    }
    try {
        Reader reader(system, payload);
        reader.read(value);
        if (!reader.at_end()) {
            refuse_payload(name, "the payload has bytes after its end");
        }
    } catch (const msgpack::unpack_error &error) {
        refuse_payload(name, std::string("the payload is not MessagePack: ") + error.what());
    } catch (const TypeMismatch &mismatch) {
        throw Error(Code::type_mismatch, mismatch.text(name));
    }
    return value;
}

}  // namespace detail
}  // namespace motet

// msgpack-cxx packs a float without a fraction as an integer. Other languages would read it as an integer.
namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(v1) {
    template <> inline packer<motet::detail::Buffer> &packer<motet::detail::Buffer>::pack_double(double value) {
        const auto bits = std::bit_cast<std::uint64_t>(value);
        char bytes[9] = {static_cast<char>(0xcb)};
        for (int i = 0; i < 8; ++i) {
            bytes[1 + i] = static_cast<char>(bits >> (56 - 8 * i));
        }
        append_buffer(bytes, sizeof bytes);
        return *this;
    }

    template <> inline packer<motet::detail::Buffer> &packer<motet::detail::Buffer>::pack_float(float value) {
        return pack_double(static_cast<double>(value));
    }

    // All text passes through this function.
    template <>
    inline packer<motet::detail::Buffer> &packer<motet::detail::Buffer>::pack_str_body(const char *text,
                                                                                       std::uint32_t size) {
        motet::detail::expect_text({text, size});
        append_buffer(text, size);
        return *this;
    }
}
}  // namespace msgpack

namespace motet::detail {

// The types that msgpack-cxx passes back to the reader and the writer, if they are inside a type with an adaptor.
template <class Value>
concept OwnType = (HasFields<Value> && !DefinesMsgpack<Value>) || DeclaredEnum<Value> || is_ref<Value> ||
                  is_duration<Value> || is_array<Value>;

template <class Value> struct Adaptor {
    template <class Stream>
    msgpack::packer<Stream> &operator()(msgpack::packer<Stream> &out, const Value &value) const {
        Buffer buffer;
        Writer(buffer).write(value);
        return out.pack_bin_body(buffer.data(), static_cast<std::uint32_t>(buffer.size()));  // adds no header
    }

    const msgpack::object &operator()(const msgpack::object &object, Value &value) const {
        Buffer buffer;
        msgpack::pack(buffer, object);
        Reader(decoding_system, buffer.bytes()).read(value);
        return object;
    }
};

}  // namespace motet::detail

namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(MSGPACK_DEFAULT_API_NS) {
    namespace adaptor {

    template <motet::detail::OwnType Value> struct pack<Value> : motet::detail::Adaptor<Value> {};
    template <motet::detail::OwnType Value> struct convert<Value> : motet::detail::Adaptor<Value> {};

    // msgpack-cxx has its own adaptors for times, which round.
    template <class Duration>
    struct pack<motet::detail::Moment<Duration>> : motet::detail::Adaptor<motet::detail::Moment<Duration>> {};
    template <class Duration>
    struct convert<motet::detail::Moment<Duration>> : motet::detail::Adaptor<motet::detail::Moment<Duration>> {};

    }  // namespace adaptor
}
}  // namespace msgpack
