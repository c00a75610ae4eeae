// Adaptors of msgpack-cxx: lets a message have fields of types that only this library can encode. This header is not
// part of motet/motet.hpp, so that other programs neither need msgpack-cxx nor spend the time to compile it.
//
//     struct Point {
//         double x = 0, y = 0;
//         MSGPACK_DEFINE_MAP(x, y)
//     };
//
// Only the adaptor checks such a value, and its schema is "any".
#pragma once

#ifndef MSGPACK_NO_BOOST
#define MSGPACK_NO_BOOST
#endif
#include <motet/codec.hpp>

#include <msgpack.hpp>

#include <cstdint>
#include <string>
#include <utility>

// Allows fields of a type with an adaptor for msgpack-cxx. Use it in the global namespace: MOTET_ADAPTED(Point). A
// struct with MSGPACK_DEFINE does not need this macro.
#define MOTET_ADAPTED(...) template <> inline constexpr bool motet::detail::is_adapted<__VA_ARGS__> = true

// msgpack-cxx packs a float without a fraction as an integer. Other languages would read it as an integer.
namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(v1) {
    template <> inline packer<motet::detail::Buffer> &packer<motet::detail::Buffer>::pack_double(double value) {
        motet::detail::Packer(m_stream).real(value);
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

// The system for references in a value that msgpack-cxx converts on this thread. A reference is encoded as its path,
// and only a system can find the actor. msgpack-cxx has no parameter for it.
inline thread_local motet_system_t *decoding_system = nullptr;

template <class Value> struct Adapted {
    static void write(Buffer &buffer, const Value &value) { msgpack::pack(buffer, value); }

    static void read(motet_system_t *system, Bytes bytes, Value &value) {
        struct Restore {
            motet_system_t *outer;
            ~Restore() { decoding_system = outer; }
        };
        const Restore restore{std::exchange(decoding_system, system)};
        const std::size_t size = bytes.size();
        try {
            msgpack::unpack(reinterpret_cast<const char *>(bytes.data()), size, nullptr, nullptr,
                            msgpack::unpack_limit(size, size, size, size, size, max_depth))
                ->convert(value);
        } catch (const msgpack::type_error &) {
            throw TypeMismatch("the value does not fit the type of the field");
        } catch (const msgpack::unpack_error &error) {
            throw TypeMismatch(error.what());
        }
    }
};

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
