#include "core/call/post.h"

#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct StoredFailureKeys {
    static constexpr std::string_view names[] = {"code", "error", "stored"};
};

struct RepeatedFailureKeys {
    static constexpr std::string_view names[] = {"code", "error", "stored", "repetition"};
};

}  // namespace

ByteVector encode_post(const PostFields &post) { return encode_fields(post); }

ByteVector encode_stored_failure(Code code, std::string_view text) {
    return encode_body<StoredFailureKeys>(code, text, true);
}

bool is_stored_failure(Bytes body) { return decode_field<bool>(body, "stored").value_or(false); }

ByteVector with_repetition(Bytes stored_failure, int64_t repetition) {
    const Status failure = decode_failure(stored_failure);
    return with_reason(
        encode_body<RepeatedFailureKeys>(failure.code(), std::string_view(failure.message()), true, repetition),
        failure.reason());
}

std::optional<int64_t> repetition_in(Bytes failure) { return decode_field<int64_t>(failure, "repetition"); }

}  // namespace motet
