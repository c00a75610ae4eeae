// Encodes the payload of a message of the engine, with the keys of its table:
//
//     encode_body<keys::Terminated>(existence_confirmed, address_terminated)
//
// Only sources include this header, because it is large.
#pragma once

#include <type_traits>
#include <utility>

#include "core/local/message/message.h"
#include "core/local/message/signals.h"

namespace motet {

// Collects the bytes that a packer writes.
class ByteSink {
  public:
    void write(const char *data, size_t size) { bytes.insert(bytes.end(), data, data + size); }
    ByteVector bytes;
};

using BodyPacker = msgpack::packer<ByteSink>;

// Packs one value. A function packs itself: it takes the packer.
template <class Value> void pack_value(BodyPacker &packer, const Value &value) {
    if constexpr (std::is_invocable_v<const Value &, BodyPacker &>) {
        value(packer);
    } else if constexpr (std::is_enum_v<Value>) {
        packer.pack(static_cast<std::underlying_type_t<Value>>(value));
    } else if constexpr (std::is_same_v<Value, Bytes>) {
        packer.pack_bin(static_cast<uint32_t>(value.size()));
        packer.pack_bin_body(reinterpret_cast<const char *>(value.data()), static_cast<uint32_t>(value.size()));
    } else {
        packer.pack(value);
    }
}

// Packs a map with these keys. It does not compile if the number of values differs.
template <class Keys, class... Values> void pack_body(BodyPacker &packer, const Values &...values) {
    static_assert(std::size(Keys::names) == sizeof...(Values));
    packer.pack_map(sizeof...(Values));
    const std::string_view *key = Keys::names;
    ((packer.pack(*key++), pack_value(packer, values)), ...);
}

// Encodes one value.
template <class Value> ByteVector encode_value(const Value &value) {
    ByteSink sink;
    BodyPacker packer(sink);
    pack_value(packer, value);
    return std::move(sink.bytes);
}

template <class Keys, class... Values> ByteVector encode_body(const Values &...values) {
    return encode_value([&](BodyPacker &packer) { pack_body<Keys>(packer, values...); });
}

// Encodes a struct that has names and lists its fields as decode.h describes.
template <class Message> ByteVector encode_fields(Message message) {
    return message.fields([](const auto &...values) { return encode_body<Message>(values...); });
}

}  // namespace motet
