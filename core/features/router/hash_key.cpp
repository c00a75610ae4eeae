#include "core/features/router/hash_key.h"

#include "core/base/hash.h"

namespace motet {

static std::string digits_of(const Field &key) {
    return key.negative ? std::to_string(static_cast<int64_t>(key.integer)) : std::to_string(key.integer);
}

std::optional<uint64_t> hash_of_key(const Field &key) {
    switch (key.kind) {
    case Field::Kind::text:
    case Field::Kind::binary:
        return stable_hash(key.bytes);
    case Field::Kind::integer:
        return stable_hash(digits_of(key));
    default:
        return std::nullopt;
    }
}

Field find_key_field(TypeId type, Bytes payload, std::string_view configured) {
    bool is_envelope = type == types::child_envelope || type == types::consistent_hashable_envelope;
    if (type == types::post) [[unlikely]] {
        is_envelope = find_folded_field(payload, "type").bytes == "motet.ConsistentHashableEnvelope";
        const std::string_view inner = find_folded_field(payload, "payload").bytes;
        payload = {reinterpret_cast<const uint8_t *>(inner.data()), inner.size()};
    }
    const std::string_view name = is_envelope ? "key" : configured;
    return name.empty() ? Field() : find_folded_field(payload, name);
}

}  // namespace motet
