// Reads a few fields of a MessagePack map without decoding the rest.
// Knows: MessagePack. Must never know: the meaning of the fields.
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/local/message/message.h"

namespace motet {

constexpr int8_t kRefExtension = 1;  // MOTET_EXTENSION_REF

struct Field {
    enum class Kind { absent, text, binary, integer, boolean, ref, other };
    Kind kind = Kind::absent;  // also if the value is nil
    std::string_view bytes;    // of a text, binary data, or the path of a ref; a part of the map
    uint64_t integer = 0;      // a boolean is 1 or 0
    bool negative = false;     // integer is then the two's complement

    bool is(Kind wanted) const { return kind == wanted; }
    bool is_optional(Kind wanted) const { return is(wanted) || is(Kind::absent); }
};

// Finds fields in a map by their names. Returns false if the bytes are not a map, or if the read part is malformed.
bool find_fields(Bytes map, std::span<const std::string_view> names, std::span<Field> found);

// Does the same with a result by value: find_fields(body, {"type", "payload"}).
template <size_t count>
std::optional<std::array<Field, count>> find_fields(Bytes map, const std::string_view (&names)[count]) {
    std::array<Field, count> found;
    return find_fields(map, names, found) ? std::optional(found) : std::nullopt;
}

// Finds one field in a message of a program, by its exact name or else by its folded one. It is absent also if the
// bytes are not a map.
Field find_folded_field(Bytes map, std::string_view name);

// Returns whether a test is true for the paths of all refs in a value, at any depth. The part after a malformed byte
// contains no refs.
bool all_refs(Bytes value, const std::function<bool(std::string_view)> &test);

}  // namespace motet
