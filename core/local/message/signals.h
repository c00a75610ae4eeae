// Encodes and decodes the messages that the engine sends to users, as MessagePack.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

using ByteVector = std::vector<uint8_t>;

// Encode pre-start for an actor of a polled dispatcher: {type, arguments} if it was created by the name of its type, or
// {props} if it is a routee.
ByteVector encode_pre_start(std::string_view type, Bytes arguments);
ByteVector encode_pre_start(uint64_t props);

// Encodes post-restart and failure: {code, error}.
ByteVector encode_failure(Code code, std::string_view text);

// Returns the body of a failure with the field `reason`, unless that is none.
ByteVector with_reason(ByteVector failure, Reason reason);

// Encodes pre-restart: {code, error, type, message}. The last two describe the message that caused the failure, and are
// empty without one.
ByteVector encode_pre_restart(Code code, std::string_view text, std::string_view type, Bytes message);

// Decodes such a body. Returns INTERNAL if it is malformed.
Status decode_failure(Bytes body);

// Encodes terminated: {existence_confirmed, address_terminated}.
ByteVector encode_terminated(bool existence_confirmed, bool address_terminated);

// Encode and decode the end of a stream: the number of its items.
ByteVector encode_stream_end(uint64_t items);
std::optional<uint64_t> decode_stream_end(Bytes body);

// Encodes receive-timeout: {timeout}.
ByteVector encode_receive_timeout(int64_t timeout);

// A dead letter: {cause, type, target, sender, size, limit, trace, hops, passed_on}.
struct DeadLetterBody {
    Code cause;
    std::string type;
    std::string target;
    std::string sender;
    uint64_t size;
    TraceContext trace;
    Hops hops = {};
    uint64_t limit = 0;  // for TOO_LARGE: the largest allowed size; 0: unknown
};
ByteVector encode_dead_letter(const DeadLetterBody &body);

// Decodes such a body. Errors: MALFORMED.
Result<DeadLetterBody> decode_dead_letter(Bytes body);

// Encodes mailbox-high-watermark: {actor, waiting, capacity}.
ByteVector encode_high_watermark(std::string_view actor, int64_t waiting, int64_t capacity);

}  // namespace motet
