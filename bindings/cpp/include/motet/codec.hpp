// Codec: encodes C++ values as MessagePack, and decodes them, including references to actors. Internal: programs do not
// need this header. motet/fields.hpp and motet/message.hpp describe how to declare messages.
#pragma once

#include <motet/error.hpp>
#include <motet/reader.hpp>
#include <motet/writer.hpp>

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
        buffer.release_memory();
    }
    return result;
}

[[noreturn, gnu::noinline]] inline void refuse_payload(const char *name, std::string_view reason) {
    throw Error(Code::type_mismatch, name + (": " + std::string(reason)));
}

inline std::string_view as_text(Bytes bytes) { return {reinterpret_cast<const char *>(bytes.data()), bytes.size()}; }
inline Bytes as_bytes(std::string_view text) {
    return {reinterpret_cast<const std::uint8_t *>(text.data()), text.size()};
}

// Decodes a payload, or throws Code::type_mismatch. name: the name of the message type. No length in the payload can be
// larger than the payload itself, so a few bytes cannot cause a large allocation. has_doubt: see Reader.
template <class Value>
void decode_into(Value &value, motet_system_t *system, Bytes payload, const char *name, bool *has_doubt = nullptr) {
    static constexpr std::uint8_t empty_map[] = {0x80};
    static constexpr std::uint8_t nil[] = {0xc0};
    if (payload.empty() || (payload.size() == 1 && payload[0] == nil[0])) {
        payload = form_of<Value> == Form::record ? empty_map : nil;
    }
    if (std::is_empty_v<Value> && form_of<Value> == Form::record && payload.size() == 1 && payload[0] == empty_map[0]) {
        return;
    }
    try {
        Reader reader(system, payload, has_doubt);
        reader.read(value);
        if (!reader.at_end()) {
            refuse_payload(name, "the payload has bytes after its end");
        }
    } catch (const Malformed &malformed) {
        refuse_payload(name, std::string("the payload is not MessagePack: ") + malformed.reason);
    } catch (const TypeMismatch &mismatch) {
        throw Error(Code::type_mismatch, mismatch.text(name));
    }
}

template <class Value> Value decode(motet_system_t *system, Bytes payload, const char *name) {
    Value value{};
    decode_into(value, system, payload, name);
    return value;
}

}  // namespace detail
}  // namespace motet
