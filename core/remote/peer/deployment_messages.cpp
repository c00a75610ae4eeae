#include "core/remote/peer/deployment_messages.h"

#include <algorithm>
#include <cmath>

#include <msgpack.hpp>

#include "core/base/text.h"
#include "core/base/trace/wire_context.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/remote/peer/peer.h"

namespace motet::deployment_message {

namespace {

constexpr size_t kMaxReason = 2048;         // bytes of the message of a failure
constexpr Nanos kMaxPause = kMaxDelay / 4;  // so that no sum overflows
constexpr int64_t kMillionths = 1'000'000;

constexpr std::pair<SystemKind, std::string_view> kOrders[] = {
    {SystemKind::restart, "restart"}, {SystemKind::resume, "resume"}, {SystemKind::stop, "stop"},
    {SystemKind::suspend, "suspend"}, {SystemKind::fail, "fail"},
};

struct CreationFields {
    std::string type;
    Bytes arguments;
    std::string parent;
    Nanos least = 0;
    Nanos most = 0;
    int64_t random = 0;  // in millionths
    Nanos reset_after = 0;

    static constexpr std::string_view names[] = {"type",        "arguments",      "parent",       "backoff_min",
                                                 "backoff_max", "backoff_random", "backoff_reset"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) { return use(type, arguments, parent, least, most, random, reset_after); }
};

struct NoticeFields {
    uint8_t at = 0;
    Nanos delay = 0;
    uint64_t number = 0;
    bool is_awaited = false;

    static constexpr std::string_view names[] = {"at", "delay", "number", "awaited"};
    static constexpr size_t kRequired = 0;
    auto fields(auto use) { return use(at, delay, number, is_awaited); }
};

Nanos as_pause(Nanos time) { return std::clamp<Nanos>(time, 0, kMaxPause); }

ByteVector encode_notice(const char *key, const Notice &notice) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(7).pack(key).pack(notice.name);
        packer.pack("code").pack(static_cast<int32_t>(notice.code));
        packer.pack("error").pack(beginning(notice.error, kMaxReason));
        packer.pack("at").pack(static_cast<uint8_t>(notice.at)).pack("delay").pack(notice.delay);
        packer.pack("number").pack(notice.number).pack("awaited").pack(notice.is_awaited);
    });
}

std::optional<Notice> decode_notice(std::string_view key, Bytes content) {
    const std::optional<std::string> name = decode_field<std::string>(content, key);
    const std::optional<NoticeFields> fields = decode<NoticeFields>(content);
    if (!name || !fields) {
        return std::nullopt;
    }
    const bool has_reason = decode_field<int32_t>(content, "code").value_or(0) != 0;
    const Status reason = has_reason ? decode_failure(content) : Status();
    return Notice{.name = *name,
                  .code = reason.code(),
                  .error = reason.message(),
                  .at = std::min(static_cast<FailedAt>(fields->at), FailedAt::kill),
                  .delay = as_pause(fields->delay),
                  .number = fields->number,
                  .is_awaited = fields->is_awaited};
}

}  // namespace

Notice Notice::of(std::string_view name, const SystemMessage &message) {
    return {std::string(name), message.code, message.text, message.at, message.delay, message.order};
}

SystemMessage *Notice::to_local(SystemKind kind, const TraceContext &trace) const {
    return SystemMessage::certain({.kind = kind,
                                   .subject = {},
                                   .code = code,
                                   .text = error,
                                   .at = at,
                                   .delay = delay,
                                   .order = number,
                                   .trace = trace});
}

std::optional<std::string_view> order_of(SystemKind kind) {
    const auto *found = std::ranges::find(kOrders, kind, [](const auto &each) { return each.first; });
    return found == std::end(kOrders) ? std::nullopt : std::optional(found->second);
}

std::optional<SystemKind> kind_of(std::string_view order) {
    const auto *found = std::ranges::find(kOrders, order, [](const auto &each) { return each.second; });
    return found == std::end(kOrders) ? std::nullopt : std::optional(found->first);
}

ByteVector encode_creation(const Creation &creation) {
    const Backoff &backoff = creation.backoff;
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(7).pack("type").pack(creation.type).pack("arguments");
        pack_value(packer, creation.arguments);
        packer.pack("parent").pack(creation.parent);
        packer.pack("backoff_min").pack(backoff.least).pack("backoff_max").pack(backoff.most);
        packer.pack("backoff_random").pack(std::llround(backoff.random * kMillionths));
        packer.pack("backoff_reset").pack(backoff.reset_after);
    });
}

ByteVector encode_order(const Notice &order) { return encode_notice("order", order); }
ByteVector encode_report(const Notice &report) { return encode_notice("report", report); }

std::optional<Creation> decode_creation(Bytes content) {
    return decode<CreationFields>(content).transform([](const CreationFields &fields) {
        const double random = static_cast<double>(std::clamp<int64_t>(fields.random, 0, kMillionths)) / kMillionths;
        return Creation{fields.type,
                        fields.arguments,
                        fields.parent,
                        {as_pause(fields.least), as_pause(fields.most), random, as_pause(fields.reset_after)}};
    });
}

std::optional<Notice> decode_order(Bytes content) { return decode_notice("order", content); }
std::optional<Notice> decode_report(Bytes content) { return decode_notice("report", content); }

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

}  // namespace motet::deployment_message
