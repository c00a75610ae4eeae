#include "core/local/message/wire_text.h"

#include "core/base/text.h"
#include "core/base/trace/context.h"
#include "core/local/message/handshake.h"

namespace motet::wire {

namespace {

constexpr size_t kShown = 32;  // bytes of a payload

constexpr const char *kFrames[] = {"", "HELLO", "WELCOME", "REJECT", "RECORDS", "ACK"};
constexpr const char *kLaneNames[] = {"control", "ordinary", "large"};
constexpr const char *kSystems[] = {"", "watch", "unwatch", "terminated", "create", "order", "report"};

// Returns the first bytes in hexadecimal, and as text if they are printable.
std::string shown(Bytes bytes) {
    const Bytes first = bytes.first(std::min(bytes.size(), kShown));
    std::string text = std::to_string(bytes.size()) + " bytes";
    for (size_t i = 0; i < first.size(); ++i) {
        text += i == 0 ? ": " : " ";
        text += hex(first[i], 2);
    }
    if (first.size() < bytes.size()) {
        text += " ...";
    }
    const std::string_view letters(reinterpret_cast<const char *>(first.data()), first.size());
    return letters.empty() || !is_printable(letters) ? text : text + " \"" + std::string(letters) + "\"";
}

std::string name(const Name &name) {
    return name.literal()  ? std::string(name.text())
           : name.is_ask() ? "ask #" + std::to_string(name.ask())
                           : "#" + std::to_string(name.number());
}

std::string credit_text(uint64_t items, uint64_t bytes) {
    return "credit for " + std::to_string(items) + " items and " + std::to_string(bytes) + " bytes";
}

std::string call_text(const CallUpdate &update) {
    return "#" + std::to_string(update.ask) + ": " +
           (update.action == CallAction::credit    ? credit_text(update.items, update.bytes)
            : update.action == CallAction::cancel  ? "cancel"
            : update.action == CallAction::timeout ? "timeout"
            : update.action == CallAction::watch   ? "watch"
            : update.action == CallAction::ended   ? "ended with -" + std::to_string(update.items)
                                                   : "held");
}

std::string place_text(const AskPlace &place) {
    return "#" + std::to_string(place.ask) + ": " + std::string(place.text.empty() ? "where is it?" : place.text);
}

std::string trail_text(const Trail &trail) {
    std::string text = "#" + std::to_string(trail.ask) + ", from #" + std::to_string(trail.origin);
    for (const std::string &actor : trail.names) {
        text += (&actor == &trail.names.front() ? ": " : ", ") + actor;
    }
    return text;
}

std::string envelope_text(const Envelope &envelope) {
    std::string text = "to " + name(envelope.target);
    if (!envelope.selection.empty()) {
        text += " selecting " + std::string(envelope.selection);
    }
    text += " from " + (envelope.has_sender ? name(envelope.sender) : "no sender") + ", type " + name(envelope.type);
    if (!envelope.hops.empty()) {
        text += ", hops " + std::string(envelope.hops);
    }
    if (!envelope.trace.empty()) {
        text += ", trace " + TraceContext::from_bytes(envelope.trace.data(), envelope.trace.size()).to_traceparent();
    }
    if (!envelope.baggage.empty()) {
        text += ", baggage " + std::string(envelope.baggage);
    }
    if (envelope.call.time_left > 0) {
        text += ", " + std::to_string(envelope.call.time_left) + " ns left";
    }
    if (envelope.call.items > 0) {
        text += ", " + credit_text(envelope.call.items, envelope.call.bytes);
    }
    if (envelope.call.client != 0) {
        text += ", for client " + std::to_string(envelope.call.client);
    }
    if (envelope.same_trace) {
        text += ", same trace";
    }
    return text + ", " + shown(envelope.payload);
}

std::string system_text(const System &system) {
    const auto kind = static_cast<size_t>(system.kind);
    std::string text = std::to_string(system.sequence) + " " +
                       (kind < std::size(kSystems) ? kSystems[kind] : "of kind " + std::to_string(kind)) + " " +
                       std::string(system.watchee) + " by " + std::string(system.watcher);
    if (system.kind == SystemKind::terminated) {
        text += std::string((system.flags & kExistenceConfirmed) != 0 ? ", it was there" : ", it was not there") +
                ((system.flags & kAddressTerminated) != 0 ? ", its node was lost" : "") + ", after frame " +
                std::to_string(system.after) + " of ordinary and " + std::to_string(system.after_large) + " of large";
    }
    return system.content.empty() ? text : text + ", " + shown(system.content);
}

std::string large_text(const Large &large) {
    return std::to_string(large.number) + " of " + std::to_string(large.size) + " bytes, after frame " +
           std::to_string(large.after) + ", " + envelope_text(large.envelope);
}

std::string piece_text(const Piece &piece) { return "of " + std::to_string(piece.number) + ", " + shown(piece.bytes); }

std::string offer_text(const Offer &offer) {
    std::string text = "of " + std::to_string(offer.number) + " in file " + std::to_string(offer.segment.file);
    for (const Extent &array : offer.arrays) {
        text += ", " + std::to_string(array.size) + " bytes at " + std::to_string(array.offset);
    }
    return text;
}

std::string offer_reply_text(const OfferReply &reply) {
    return "for " + std::to_string(reply.number) + (reply.taken ? ", taken" : ", not taken");
}

std::string reset_tables_text(const ResetTables &request) {
    return std::string("for lane ") + kLaneNames[static_cast<size_t>(request.lane)] + " after epoch " +
           std::to_string(request.epoch);
}

std::string shutdown_notice_text(const ShutdownNotice &notice) {
    return "after frame " + std::to_string(notice.ordinary) + " of the ordinary lane and " +
           std::to_string(notice.large) + " of the large lane: " + std::string(notice.reason);
}

std::string number_text(const uint64_t &number) { return std::to_string(number); }

std::string define_text(const Define &define) {
    return "#" + std::to_string(define.number) + " = " + std::string(define.text);
}

std::string hold_text(const Define &hold) {
    return std::string(hold.text) + " for " + std::to_string(hold.number) + " ms";
}

Problem read_any_define(Bytes body, Define &define) { return read_define(body, kMaxPath, define); }

// Returns the kind of a record with its content, or with its problem.
template <typename Content>
std::string decoded(const std::string &kind, Bytes body, Problem (*read)(Bytes, Content &),
                    std::string (*text)(const Content &)) {
    Content content{};
    const Problem problem = read(body, content);
    return problem != nullptr ? kind + "; " + problem : kind + " " + text(content);
}

std::string record_text(const Record &record) {
    switch (static_cast<RecordKind>(record.kind)) {
    case RecordKind::heartbeat:
        return decoded("heartbeat", record.body, read_number, number_text);
    case RecordKind::heartbeat_ack:
        return decoded("heartbeat-ack", record.body, read_number, number_text);
    case RecordKind::ack:
        return decoded("ack", record.body, read_number, number_text);
    case RecordKind::hold:
        return decoded("hold", record.body, read_any_define, hold_text);
    case RecordKind::full:
        return decoded("full", record.body, read_any_define, hold_text);
    case RecordKind::call:
        return decoded("call", record.body, read_call, call_text);
    case RecordKind::place:
        return decoded("place", record.body, read_place, place_text);
    case RecordKind::trail:
        return decoded("trail", record.body, read_trail, trail_text);
    case RecordKind::define_type:
        return decoded("define-type", record.body, read_any_define, define_text);
    case RecordKind::define_target:
        return decoded("define-target", record.body, read_any_define, define_text);
    case RecordKind::define_sender:
        return decoded("define-sender", record.body, read_any_define, define_text);
    case RecordKind::envelope:
        return decoded("envelope", record.body, read_envelope, envelope_text);
    case RecordKind::resend:
        return "resend, " + shown(record.body);
    case RecordKind::system:
        return decoded("system", record.body, read_system, system_text);
    case RecordKind::large:
        return decoded("large", record.body, read_large, large_text);
    case RecordKind::piece:
        return decoded("piece", record.body, read_piece, piece_text);
    case RecordKind::offer:
        return decoded("offer", record.body, read_offer, offer_text);
    case RecordKind::offer_reply:
        return decoded("offer-reply", record.body, read_offer_reply, offer_reply_text);
    case RecordKind::reset_tables:
        return decoded("reset-tables", record.body, read_reset_tables, reset_tables_text);
    case RecordKind::shutdown_notice:
        return decoded("shutdown-notice", record.body, read_shutdown_notice, shutdown_notice_text);
    }
    return "record of the unknown kind " + std::to_string(record.kind) + ", " + shown(record.body) +
           (record.kind >= kMustUnderstand ? "; record: of an unknown kind that must be understood" : "");
}

std::string session_text(uint64_t generation) {
    return generation == 0 ? "" : "; session generation " + std::to_string(generation);
}

std::string handshake_text(const FrameHeader &header, Bytes body) {
    if (header.kind == FrameKind::hello) {
        const Result<Hello> read = read_hello(header, body);
        if (!read.ok()) {
            return "  " + read.status().message() + "\n";
        }
        const Hello &hello = read.value();
        return "  I am " + hello.from.address.text() + ", you are " + hello.to.text() + "; version " +
               std::to_string(hello.version) + (hello.motet_version.empty() ? "" : ", Motet " + hello.motet_version) +
               (hello.cookie.empty() ? "" : ", with a cookie") +
               (hello.known_peer_uid == 0 ? ""
                                          : "; " + std::to_string(hello.sent) + " messages were sent to " +
                                                std::to_string(hello.known_peer_uid)) +
               session_text(hello.session_generation) +
               (hello.known_generation == 0 ? "" : "; yours is " + std::to_string(hello.known_generation)) +
               (hello.resets == 0 ? "" : "; resets " + std::to_string(hello.resets)) + "\n";
    }
    if (header.kind == FrameKind::welcome) {
        const Result<Welcome> welcome = read_welcome(header, body);
        return !welcome.ok() ? "  " + welcome.status().message() + "\n"
                             : "  I am " + welcome.value().from.address.text() +
                                   session_text(welcome.value().session_generation) + "\n";
    }
    const Result<Reject> reject = read_reject(header, body);
    return !reject.ok()
               ? "  " + reject.status().message() + "\n"
               : "  I am " + reject.value().from.address.text() + "; code " +
                     std::to_string(static_cast<int>(reject.value().code)) + ": " + reject.value().reason + "\n";
}

}  // namespace

std::string describe(Bytes frame) {
    FrameHeader header;
    Bytes body;
    if (const Problem problem = read_frame(frame, header, body)) {
        return std::string(problem) + "\n";
    }
    std::string text = std::string(kFrames[static_cast<size_t>(header.kind)]) + " on lane " +
                       kLaneNames[static_cast<size_t>(header.lane)] + ", version " + std::to_string(header.version) +
                       ", from instance " + hex(header.from, 16) + " to " +
                       (header.to == 0 ? "any" : hex(header.to, 16));
    if (header.kind < FrameKind::records) {
        return text + "\n" + handshake_text(header, body);
    }
    if (header.kind == FrameKind::ack) {
        return text + ", up to frame " + std::to_string(header.sequence) + "\n";
    }
    text += ", frame " + std::to_string(header.sequence) + " in epoch " + std::to_string(header.epoch) + ", " +
            (header.reset ? "reset, " : "") + std::to_string(body.size()) + " bytes\n";
    RecordReader reader(body);
    for (Record record; reader.next(record);) {
        text += "  " + record_text(record) + "\n";
    }
    return reader.problem() != nullptr ? text + "  " + reader.problem() + "\n" : text;
}

}  // namespace motet::wire
