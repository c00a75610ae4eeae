#include "core/local/message/post.h"

#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct StoredFailureKeys {
    static constexpr std::string_view names[] = {"code", "error", "stored"};
};

}  // namespace

ByteVector encode_post(const PostFields &post) { return encode_fields(post); }

ByteVector encode_stored_failure(Code code, std::string_view text) {
    return encode_body<StoredFailureKeys>(code, text, true);
}

bool is_stored_failure(Bytes body) { return decode_field<bool>(body, "stored").value_or(false); }

}  // namespace motet
