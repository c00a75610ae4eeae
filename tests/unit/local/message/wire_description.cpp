#include "tests/unit/local/message/wire_description.h"

#include <algorithm>
#include <cstring>

namespace motet::wire::testing {

namespace {

Bytes bytes_of(const std::vector<uint8_t> &bytes) { return {bytes.data(), bytes.size()}; }

Json describe_name(const Name &name) {
    return name.is_ask()    ? Json{{"ask", name.ask()}}
           : name.literal() ? Json(std::string(name.text()))
                            : Json(name.number());
}

Name name_from(const Json &json) {
    return json.is_object()   ? Name::of_ask(json.at("ask").get<uint64_t>())
           : json.is_string() ? Name::of(json.get_ref<const std::string &>())
                              : Name::numbered(json.get<uint32_t>());
}

Json describe_envelope(const Envelope &envelope) {
    Json json = {{"kind", "envelope"}, {"target", describe_name(envelope.target)}};
    if (envelope.has_sender) {
        json["sender"] = describe_name(envelope.sender);
    }
    json["type"] = describe_name(envelope.type);
    if (!envelope.trace.empty()) {
        json["trace"] = to_hex(envelope.trace);
    }
    if (envelope.same_trace) {
        json["same-trace"] = true;
    }
    if (!envelope.selection.empty()) {
        json["selection"] = std::string(envelope.selection);
    }
    if (!envelope.hops.empty()) {
        json["hops"] = std::string(envelope.hops);
    }
    if (envelope.call.time_left > 0) {
        json["call"] = {envelope.call.time_left, envelope.call.items, envelope.call.bytes};
    }
    if (envelope.call.client != 0) {
        json["client"] = envelope.call.client;
    }
    json["payload"] = to_hex(envelope.payload);
    return json;
}

Problem describe_record(const Record &record, Json &json) {
    const auto named = [&](const char *kind) { json = {{"kind", kind}}; };
    Define define;
    Envelope envelope;
    System system;
    Large large;
    Piece piece;
    Offer offer;
    OfferReply reply;
    ResetTables request;
    uint64_t number = 0;
    ShutdownNotice notice;
    CallUpdate update;
    AskPlace place;
    Trail trail;
    Problem problem = nullptr;
    switch (static_cast<RecordKind>(record.kind)) {
    case RecordKind::define_type:
    case RecordKind::define_target:
    case RecordKind::define_sender:
        problem = read_define(record.body, kMaxPath, define);
        named(record.kind == 0x81 ? "define-type" : record.kind == 0x82 ? "define-target" : "define-sender");
        json["number"] = define.number;
        json["name"] = std::string(define.text);
        return problem;
    case RecordKind::hold:
    case RecordKind::full:
        problem = read_define(record.body, kMaxPath, define);
        named(static_cast<RecordKind>(record.kind) == RecordKind::hold ? "hold" : "full");
        json["milliseconds"] = define.number;
        json["actor"] = std::string(define.text);
        return problem;
    case RecordKind::call:
        problem = read_call(record.body, update);
        json = {{"kind", "call"},
                {"action", static_cast<int>(update.action)},
                {"ask", update.ask},
                {"items", update.items},
                {"bytes", update.bytes}};
        return problem;
    case RecordKind::place:
        problem = read_place(record.body, place);
        json = {{"kind", "place"}, {"ask", place.ask}, {"text", std::string(place.text)}};
        return problem;
    case RecordKind::trail:
        problem = read_trail(record.body, trail);
        json = {{"kind", "trail"}, {"ask", trail.ask}, {"origin", trail.origin}, {"names", trail.names}};
        return problem;
    case RecordKind::envelope:
        problem = read_envelope(record.body, envelope);
        json = problem ? Json() : describe_envelope(envelope);
        return problem;
    case RecordKind::resend:
        named("resend");
        json["payload"] = to_hex(record.body);
        return problem;
    case RecordKind::system:
        problem = read_system(record.body, system);
        named("system");
        json["sequence"] = system.sequence;
        json["system-kind"] = static_cast<int>(system.kind);
        json["flags"] = system.flags;
        json["after"] = system.after;
        json["after-large"] = system.after_large;
        json["trace"] = to_hex(system.trace);
        json["watchee"] = std::string(system.watchee);
        json["watcher"] = std::string(system.watcher);
        if (!system.content.empty()) {
            json["content"] = to_hex(system.content);
        }
        return problem;
    case RecordKind::large:
        if ((problem = read_large(record.body, large)) == nullptr) {
            named("large");
            json["number"] = large.number;
            json["size"] = large.size;
            json["after"] = large.after;
            json["envelope"] = describe_envelope(large.envelope);
        }
        return problem;
    case RecordKind::piece:
        problem = read_piece(record.body, piece);
        named("piece");
        json["number"] = piece.number;
        json["bytes"] = to_hex(piece.bytes);
        return problem;
    case RecordKind::offer:
        problem = read_offer(record.body, offer);
        named("offer");
        json["number"] = offer.number;
        json["file"] = offer.segment.file;
        json["secret"] = offer.segment.secret;
        for (const Extent &array : offer.arrays) {
            json["arrays"].push_back({array.offset, array.size});
        }
        return problem;
    case RecordKind::offer_reply:
        problem = read_offer_reply(record.body, reply);
        named("offer-reply");
        json["number"] = reply.number;
        json["taken"] = reply.taken;
        return problem;
    case RecordKind::heartbeat:
    case RecordKind::heartbeat_ack:
    case RecordKind::ack:
        problem = read_number(record.body, number);
        named(record.kind == 1 ? "heartbeat" : record.kind == 2 ? "heartbeat-ack" : "ack");
        json["number"] = number;
        return problem;
    case RecordKind::reset_tables:
        problem = read_reset_tables(record.body, request);
        named("reset-tables");
        json["lane"] = static_cast<int>(request.lane);
        json["epoch"] = request.epoch;
        return problem;
    case RecordKind::shutdown_notice:
        problem = read_shutdown_notice(record.body, notice);
        named("shutdown-notice");
        json["ordinary"] = notice.ordinary;
        json["large"] = notice.large;
        json["reason"] = std::string(notice.reason);
        return problem;
    }
    if (record.kind >= kMustUnderstand) {
        return "record: of an unknown kind that must be understood";
    }
    json = {{"kind", "unknown"}, {"number", record.kind}, {"body", to_hex(record.body)}};
    return nullptr;
}

// Calls write with the described envelope.
template <typename Write> void with_envelope(const Json &json, Write write) {
    const std::vector<uint8_t> payload = from_hex(json.at("payload"));
    const std::vector<uint8_t> trace = from_hex(json.value("trace", ""));
    const std::string selection = json.value("selection", "");
    const std::string hops = json.value("hops", "");
    Envelope envelope;
    envelope.target = name_from(json.at("target"));
    envelope.has_sender = json.contains("sender");
    if (envelope.has_sender) {
        envelope.sender = name_from(json.at("sender"));
    }
    envelope.type = name_from(json.at("type"));
    envelope.trace = bytes_of(trace);
    envelope.same_trace = json.value("same-trace", false);
    envelope.selection = selection;
    envelope.hops = hops;
    if (json.contains("call")) {
        envelope.call = {json.at("call").at(0), json.at("call").at(1), json.at("call").at(2)};
        envelope.call.client = json.value("client", uint64_t{0});
    }
    envelope.payload = bytes_of(payload);
    write(envelope);
}

void build_record(ByteBuffer &out, const Json &json) {
    const std::string kind = json.at("kind");
    const auto text = [&](const char *key) { return std::string_view(json.at(key).get_ref<const std::string &>()); };
    if (kind == "define-type" || kind == "define-target" || kind == "define-sender") {
        const RecordKind record = kind == "define-type"     ? RecordKind::define_type
                                  : kind == "define-target" ? RecordKind::define_target
                                                            : RecordKind::define_sender;
        write_define(out, record, {json.at("number"), text("name")});
    } else if (kind == "envelope") {
        with_envelope(json, [&](const Envelope &envelope) { write_envelope(out, envelope); });
    } else if (kind == "resend") {
        const std::vector<uint8_t> payload = from_hex(json.at("payload"));
        write_resend(out, bytes_of(payload));
    } else if (kind == "large") {
        with_envelope(json.at("envelope"), [&](const Envelope &envelope) {
            write_large(out, {json.at("number"), json.at("size"), json.at("after"), envelope});
        });
    } else if (kind == "piece") {
        const std::vector<uint8_t> bytes = from_hex(json.at("bytes"));
        write_piece(out, {json.at("number"), bytes_of(bytes)});
    } else if (kind == "offer") {
        Offer offer{json.at("number"), {json.at("file"), json.at("secret")}, {}};
        for (const Json &array : json.at("arrays")) {
            offer.arrays.push_back({array.at(0), array.at(1)});
        }
        write_offer(out, offer);
    } else if (kind == "offer-reply") {
        write_offer_reply(out, {json.at("number"), json.at("taken")});
    } else if (kind == "system") {
        const std::vector<uint8_t> trace = from_hex(json.at("trace"));
        const std::vector<uint8_t> content = from_hex(json.value("content", ""));
        const int system_kind = json.at("system-kind");
        write_system(out,
                     {json.at("sequence"), static_cast<SystemKind>(system_kind), json.at("flags"), json.at("after"),
                      json.at("after-large"), bytes_of(trace), text("watchee"), text("watcher"), bytes_of(content)});
    } else if (kind == "heartbeat" || kind == "heartbeat-ack" || kind == "ack") {
        const RecordKind record = kind == "heartbeat"       ? RecordKind::heartbeat
                                  : kind == "heartbeat-ack" ? RecordKind::heartbeat_ack
                                                            : RecordKind::ack;
        write_number(out, record, json.at("number"));
    } else if (kind == "call") {
        const int action = json.at("action");
        write_call(out, {static_cast<CallAction>(action), json.at("ask"), json.at("items"), json.at("bytes")});
    } else if (kind == "place") {
        write_place(out, {json.at("ask"), json.at("text").get<std::string>()});
    } else if (kind == "trail") {
        write_trail(out, {json.at("ask"), json.at("origin"), json.at("names").get<std::vector<std::string>>()});
    } else if (kind == "reset-tables") {
        const int lane = json.at("lane");
        write_reset_tables(out, {static_cast<Lane>(lane), json.at("epoch")});
    } else if (kind == "unknown") {
        const std::vector<uint8_t> body = from_hex(json.at("body"));
        const int number = json.at("number");
        const auto size = static_cast<uint32_t>(body.size());
        uint8_t *at = out.extend(kRecordHeaderSize + size);
        *at = static_cast<uint8_t>(number);
        std::memcpy(at + 1, &size, sizeof size);
        std::copy(body.begin(), body.end(), at + kRecordHeaderSize);
    } else {
        write_shutdown_notice(out, {json.at("ordinary"), json.at("large"), text("reason")});
    }
}

Json describe_handshake(const FrameHeader &header, Bytes body, Json json) {
    if (header.kind == FrameKind::hello) {
        const Result<Hello> hello = read_hello(header, body);
        if (!hello.ok()) {
            return {{"problem", hello.status().message()}};
        }
        json["address"] = hello.value().from.address.text();
        json["addressed-to"] = hello.value().to.text();
        json["protocol"] = hello.value().version;
        if (!hello.value().motet_version.empty()) {
            json["motet-version"] = hello.value().motet_version;
        }
        json["cookie"] = hello.value().cookie;
        if (hello.value().known_peer_uid != 0) {
            json["known-peer-uid"] = hello.value().known_peer_uid;
            json["sent"] = hello.value().sent;
        }
        if (hello.value().session_generation != 0) {
            json["session-generation"] = hello.value().session_generation;
        }
        if (hello.value().resets != 0) {
            json["resets"] = hello.value().resets;
        }
        if (hello.value().secret != 0) {
            json["secret"] = hello.value().secret;
        }
        if (hello.value().echo != 0) {
            json["echo"] = hello.value().echo;
        }
        if (hello.value().known_generation != 0) {
            json["known-generation"] = hello.value().known_generation;
        }
    } else if (header.kind == FrameKind::welcome) {
        const Result<Welcome> welcome = read_welcome(header, body);
        if (!welcome.ok()) {
            return {{"problem", welcome.status().message()}};
        }
        json["address"] = welcome.value().from.address.text();
        json["called"] = welcome.value().called.text();
        if (welcome.value().session_generation != 0) {
            json["session-generation"] = welcome.value().session_generation;
        }
    } else {
        const Result<Reject> reject = read_reject(header, body);
        if (!reject.ok()) {
            return {{"problem", reject.status().message()}};
        }
        json["address"] = reject.value().from.address.text();
        if (reject.value().called) {
            json["called"] = reject.value().called->text();
        }
        json["code"] = static_cast<int>(reject.value().code);
        json["reason"] = reject.value().reason;
    }
    return json;
}

}  // namespace

std::string to_hex(Bytes bytes) {
    static const char digits[] = "0123456789abcdef";
    std::string hex;
    for (const uint8_t byte : bytes) {
        hex += digits[byte >> 4];
        hex += digits[byte & 15];
    }
    return hex;
}

std::vector<uint8_t> from_hex(const std::string &hex) {
    std::vector<uint8_t> bytes;
    for (size_t i = 0; i + 1 < hex.size(); i += 2) {
        bytes.push_back(static_cast<uint8_t>(std::stoi(hex.substr(i, 2), nullptr, 16)));
    }
    return bytes;
}

Json describe_as_json(Bytes frame) {
    static const char *const kinds[] = {"", "hello", "welcome", "reject", "records", "ack"};
    FrameHeader header;
    Bytes body;
    if (const Problem problem = read_frame(frame, header, body)) {
        return {{"problem", problem}};
    }
    Json json = {{"version", header.version},
                 {"frame", kinds[static_cast<int>(header.kind)]},
                 {"lane", static_cast<int>(header.lane)},
                 {"from", header.from},
                 {"to", header.to}};
    if (header.kind < FrameKind::records) {
        return describe_handshake(header, body, json);
    }
    json["sequence"] = header.sequence;
    if (header.kind == FrameKind::ack) {
        return json;
    }
    json["epoch"] = header.epoch;
    if (header.reset) {
        json["reset"] = true;
    }
    json["records"] = Json::array();
    RecordReader reader(body);
    Record record;
    while (reader.next(record)) {
        Json described;
        if (const Problem problem = describe_record(record, described)) {
            return {{"problem", problem}};
        }
        json["records"].push_back(std::move(described));
    }
    return reader.problem() ? Json{{"problem", reader.problem()}} : json;
}

ByteBuffer build(const Json &json) {
    const std::string kind = json.at("frame");
    const int lane_number = json.at("lane");
    const Lane lane = static_cast<Lane>(lane_number);
    const uint64_t from = json.at("from");
    const uint64_t to = json.at("to");
    const auto address = [&](const char *key) { return Address::parse(json.at(key).get<std::string>()).value(); };
    if (kind == "hello") {
        return write_hello({{address("address"), from},
                            address("addressed-to"),
                            json.at("protocol"),
                            json.value("motet-version", ""),
                            json.at("cookie"),
                            json.value("known-peer-uid", uint64_t{0}),
                            json.value("sent", uint64_t{0}),
                            json.value("session-generation", uint64_t{0}),
                            json.value("resets", uint64_t{0}),
                            json.value("secret", uint64_t{0}),
                            json.value("echo", uint64_t{0}),
                            json.value("known-generation", uint64_t{0})},
                           lane);
    }
    if (kind == "welcome") {
        return write_welcome(
            {{address("address"), from}, address("called"), json.value("session-generation", uint64_t{0})}, lane, to);
    }
    if (kind == "reject") {
        const int code = json.at("code");
        Reject reject{{address("address"), from}, std::nullopt, static_cast<RejectCode>(code), json.at("reason")};
        if (json.contains("called")) {
            reject.called = address("called");
        }
        return write_reject(reject, lane, to);
    }
    ByteBuffer frame;
    begin_frame(frame);
    if (kind == "ack") {
        finish_frame(frame, {kVersion, FrameKind::ack, lane, from, to, json.at("sequence")});
        return frame;
    }
    for (const Json &record : json.at("records")) {
        build_record(frame, record);
    }
    finish_frame(frame, {json.at("version"), FrameKind::records, lane, from, to, json.at("sequence"), json.at("epoch"),
                         json.value("reset", false)});
    return frame;
}

}  // namespace motet::wire::testing
