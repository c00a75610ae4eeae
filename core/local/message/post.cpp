#include "core/local/message/post.h"

#include <msgpack.hpp>

#include <bit>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct StoredFailureKeys {
    static constexpr std::string_view names[] = {"code", "error", "stored"};
};

// Returns 0 for nil, false, zero, and whatever is empty or has only such fields.
uint64_t hash_of_value(Scanner &scanner, size_t depth, bool is_key = false) {
    const Field value = scanner.next();
    uint64_t hash = value.integer ^ std::bit_cast<uint64_t>(value.real);
    if (!value.bytes.empty()) {
        hash = is_key && value.is(Field::Kind::text) ? stable_hash(folded(value.bytes)) : stable_hash(value.bytes);
    }
    for (uint32_t left = value.count; left > 0 && depth < kMaxValueDepth && !scanner.failed(); --left) {
        const uint64_t first = Random::mix(hash_of_value(scanner, depth + 1, value.is(Field::Kind::map)) + 1);
        if (!value.is(Field::Kind::map)) {
            hash += first;
        } else if (const uint64_t second = hash_of_value(scanner, depth + 1); second != 0) {
            hash += Random::mix(first + second);
        }
    }
    const uint64_t form = static_cast<uint64_t>(value.kind) << 16 | static_cast<uint8_t>(value.extension) << 8 |
                          (value.negative ? 1u : 0u);
    return hash == 0 ? 0 : Random::mix(Random::mix(hash) + form);
}

}  // namespace

std::optional<uint64_t> hash_of_content(Bytes value) {
    Scanner scanner(value);
    const uint64_t hash = hash_of_value(scanner, 0);
    return !scanner.failed() && scanner.at_end() ? std::optional(hash) : std::nullopt;
}

ByteVector encode_post(const PostFields &post) { return encode_fields(post); }

ByteVector encode_stored_failure(Code code, std::string_view text) {
    return encode_body<StoredFailureKeys>(code, text, true);
}

bool is_stored_failure(Bytes body) { return decode_field<bool>(body, "stored").value_or(false); }

}  // namespace motet
