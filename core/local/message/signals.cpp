#include "core/local/message/signals.h"

#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet {

static constexpr size_t kMaxSignalDepth = 16;  // of decoded bodies

// The three forms of a request to a polled dispatcher.
struct TypedPreStart {
    static constexpr std::string_view names[] = {"type", "arguments"};
};
struct RouteePreStart {
    static constexpr std::string_view names[] = {"props"};
};
struct LeaseRequest {
    static constexpr std::string_view names[] = {"name", "owner"};
};

ByteVector encode_pre_start(std::string_view type, Bytes arguments) {
    return encode_body<TypedPreStart>(type, arguments);
}

ByteVector encode_pre_start(uint64_t props) { return encode_body<RouteePreStart>(props); }

ByteVector encode_lease_request(std::string_view name, std::string_view owner) {
    return encode_body<LeaseRequest>(name, owner);
}

ByteVector encode_failure(Code code, std::string_view text) { return encode_body<keys::Failure>(code, text); }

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
    uint64_t items = 0;
    for (const uint8_t byte : body.subspan(1)) {
        items = items << 8 | byte;
    }
    return items;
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

Status decode_failure(Bytes body) {
    const auto fields = find_fields(body, {"code", "error"});
    if (!fields) {
        return Status(Code::MALFORMED, "a failure reply whose body is not a well-formed map");
    }
    const auto &[code, error] = *fields;
    const bool known =
        code.is(Field::Kind::integer) && code.negative && static_cast<int64_t>(code.integer) >= INT32_MIN;
    return Status(known ? static_cast<Code>(static_cast<int64_t>(code.integer)) : Code::FAILED,
                  error.is(Field::Kind::text) ? std::string(error.bytes) : "the reply says that the request failed");
}

Result<DeadLetterBody> decode_dead_letter(Bytes bytes) {
    DeadLetterBody body{};
    try {
        const auto *data = reinterpret_cast<const char *>(bytes.data());
        const size_t most = bytes.size();  // no part is larger than the whole
        const msgpack::unpack_limit limit(most, most, most, most, most, kMaxSignalDepth);
        const msgpack::object_handle handle = msgpack::unpack(data, bytes.size(), nullptr, nullptr, limit);
        for (const auto &[key, value] : handle.get().as<std::map<std::string, msgpack::object>>()) {
            if (key == "cause") {
                body.cause = static_cast<Code>(value.as<int32_t>());
            } else if (key == "type") {
                body.type = value.as<std::string>();
            } else if (key == "target") {
                body.target = value.as<std::string>();
            } else if (key == "sender") {
                body.sender = value.as<std::string>();
            } else if (key == "size") {
                body.size = value.as<uint64_t>();
            } else if (key == "limit") {
                body.limit = value.as<uint64_t>();
            } else if (key == "trace") {
                body.trace = TraceContext::from_traceparent(value.as<std::string>()).value_or(TraceContext());
            } else if (key == "hops") {
                body.hops.first = value.as<std::vector<std::string>>();
            } else if (key == "passed_on") {
                body.hops.all = value.as<uint16_t>();
            }
        }
    } catch (const std::exception &error) {
        return Status(Code::MALFORMED, std::string("the body of a dead letter: ") + error.what());
    }
    return body;
}

}  // namespace motet
