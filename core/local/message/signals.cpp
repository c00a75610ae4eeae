#include "core/local/message/signals.h"

#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/map_head.h"

namespace motet {

// The two forms of pre-start for a polled dispatcher.
struct TypedPreStart {
    static constexpr std::string_view names[] = {"type", "arguments"};
};
struct RouteePreStart {
    static constexpr std::string_view names[] = {"props"};
};

ByteVector encode_pre_start(std::string_view type, Bytes arguments) {
    return encode_body<TypedPreStart>(type, arguments);
}

ByteVector encode_pre_start(uint64_t props) { return encode_body<RouteePreStart>(props); }

ByteVector encode_failure(Code code, std::string_view text) { return encode_body<keys::Failure>(code, text); }

ByteVector with_reason(ByteVector failure, Reason reason) {
    return reason == Reason::none ? std::move(failure) : with_head(failure, "reason", encode_value(reason));
}

ByteVector encode_pre_restart(Code code, std::string_view text, std::string_view type, Bytes message) {
    return encode_body<keys::PreRestart>(code, text, type, message);
}

ByteVector encode_terminated(bool existence_confirmed, bool address_terminated) {
    return encode_body<keys::Terminated>(existence_confirmed, address_terminated);
}

// The number always has the longest form of MessagePack.
static constexpr uint8_t kUnsigned64 = 0xcf;

ByteVector encode_stream_end(uint64_t items) {
    return encode_value([items](BodyPacker &packer) { packer.pack_fix_uint64(items); });
}

std::optional<uint64_t> decode_stream_end(Bytes body) {
    if (body.size() != 1 + sizeof(uint64_t) || body[0] != kUnsigned64) {
        return std::nullopt;
    }
    return decode<uint64_t>(body);
}

ByteVector encode_receive_timeout(int64_t timeout) { return encode_body<keys::ReceiveTimeout>(timeout); }

ByteVector encode_dead_letter(const DeadLetterBody &body) {
    const std::string trace = body.trace.none() ? std::string() : body.trace.to_traceparent();
    return encode_body<keys::DeadLetter>(body.cause, body.type, body.target, body.sender, body.size, body.limit, trace,
                                         body.hops.first, body.hops.all);
}

ByteVector encode_high_watermark(std::string_view actor, int64_t waiting, int64_t capacity) {
    return encode_body<keys::MailboxHighWatermark>(actor, waiting, capacity);
}

namespace {

// Any program can send a failure, and it must count as one even if its fields have other types.
struct FailureFields {
    Field code;
    Field error;
    Field reason;

    static constexpr std::string_view names[] = {"code", "error", "reason"};
    static constexpr size_t kRequired = 0;
    auto fields(auto use) { return use(code, error, reason); }
};

struct DeadLetterFields : keys::DeadLetter {
    DeadLetterBody body;
    std::string_view traceparent;

    static constexpr size_t kRequired = 0;
    auto fields(auto use) {
        return use(body.cause, body.type, body.target, body.sender, body.size, body.limit, traceparent, body.hops.first,
                   body.hops.all);
    }
};

}  // namespace

Status decode_failure(Bytes body) {
    const auto failure = decode<FailureFields>(body);
    if (!failure) {
        return Status(Code::MALFORMED, "a failure reply whose body is not a well-formed map");
    }
    const auto &[code, error, reason] = *failure;
    const bool known =
        code.is(Field::Kind::integer) && code.negative && static_cast<int64_t>(code.integer) >= INT32_MIN;
    return Status(known ? static_cast<Code>(static_cast<int64_t>(code.integer)) : Code::FAILED,
                  error.is(Field::Kind::text) ? std::string(error.bytes) : "the reply says that the request failed")
        .with(reason.is(Field::Kind::integer) && reason.integer <= UINT8_MAX ? static_cast<Reason>(reason.integer)
                                                                             : Reason::none);
}

Result<DeadLetterBody> decode_dead_letter(Bytes bytes) {
    auto read = decode<DeadLetterFields>(bytes, {.depth = 16});
    if (!read) {
        return Status(Code::MALFORMED, "the body of a dead letter is not a map with the fields of one");
    }
    read->body.trace = TraceContext::from_traceparent(read->traceparent).value_or(TraceContext());
    return std::move(read->body);
}

}  // namespace motet
