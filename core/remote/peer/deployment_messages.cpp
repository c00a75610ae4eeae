#include "core/remote/peer/deployment_messages.h"

#include <algorithm>

#include <msgpack.hpp>

#include "core/base/trace/wire_context.h"
#include "core/local/message/body.h"
#include "core/local/message/signals.h"
#include "core/remote/peer/peer.h"

namespace motet::deployment_message {

namespace {

constexpr size_t kMaxReason = 2048;  // bytes of the message of a failure

// Returns the beginning of a text in UTF-8, without a part of a character.
std::string_view beginning(std::string_view text, size_t most) {
    constexpr uint8_t kFirstBits = 0xc0;
    constexpr uint8_t kFurther = 0x80;
    size_t size = std::min(text.size(), most);
    while (size > 0 && size < text.size() && (static_cast<uint8_t>(text[size]) & kFirstBits) == kFurther) {
        --size;
    }
    return text.substr(0, size);
}

ByteVector pack(const char *key, std::string_view value, const Status &reason) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(3).pack(key).pack(value);
        packer.pack("code").pack(static_cast<int32_t>(reason.code()));
        packer.pack("error").pack(beginning(reason.message(), kMaxReason));
    });
}

void send(Peer &peer, Now now, wire::SystemKind kind, const Header &header, Bytes content) {
    uint8_t trace[wire::kTraceSize];
    write_wire_context(header.trace, trace);
    wire::System message;
    message.trace = {trace, sizeof(trace)};
    message.kind = kind;
    message.watchee = header.actor;
    message.watcher = header.proxy;
    message.content = content;
    peer.messenger.send(now, message);
}

}  // namespace

void send_create(Peer &peer, Now now, const Header &header, std::string_view type, Bytes arguments) {
    const ByteVector content = encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("type").pack(type).pack("arguments");
        pack_value(packer, arguments);
    });
    send(peer, now, wire::SystemKind::create, header, content);
}

void send_order(Peer &peer, Now now, const Header &header, std::string_view order, const Status &reason) {
    send(peer, now, wire::SystemKind::order, header, pack("order", order, reason));
}

void send_report(Peer &peer, Now now, const Header &header, std::string_view event, const Status &reason) {
    send(peer, now, wire::SystemKind::report, header, pack("report", event, reason));
}

SystemMessage *to_local(SystemKind kind, const wire::System &message) {
    const Status reason = decode_failure(message.content);
    return SystemMessage::certain(
        {.kind = kind, .subject = {}, .code = reason.code(), .text = reason.message(), .trace = message.context()});
}

}  // namespace motet::deployment_message
