#include "core/local/message/wire.h"

#include <algorithm>
#include <cstring>

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/base/trace/baggage.h"
#include "core/local/message/wire_bytes.h"

namespace motet::wire {

namespace {

constexpr uint8_t kMagic[4] = {'M', 'O', 'T', 'T'};

// The flag of a frame.
constexpr uint8_t kReset = 0x01;

}  // namespace

// Tests eight bytes at a time, because each message for an entity has its path.
bool is_printable(std::string_view text) {
    constexpr uint64_t kOnes = 0x0101010101010101;
    for (uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
        std::memcpy(&word, text.data(), sizeof word);
        if (((word - 0x20 * kOnes) | (word + kOnes) | word) & (0x80 * kOnes)) {  // a byte below 0x20, or above 0x7e
            return false;
        }
    }
    return std::all_of(text.begin(), text.end(), [](char c) { return c >= 0x20 && c <= 0x7e; });
}

Problem read_frame(Bytes frame, FrameHeader &header, Bytes &body) {
    if (frame.size() < kHeaderSize) {
        return "frame: shorter than a header";
    }
    if (std::memcmp(frame.data(), kMagic, sizeof(kMagic)) != 0) {
        return "frame: it does not begin with MOTT";
    }
    ByteReader reader(frame.subspan(sizeof(kMagic)));
    header.version = reader.number<uint8_t>();
    const uint8_t kind = reader.number<uint8_t>();
    const uint8_t lane = reader.number<uint8_t>();
    const uint8_t flags = reader.number<uint8_t>();
    header.from = reader.number<uint64_t>();
    header.to = reader.number<uint64_t>();
    header.sequence = reader.number<uint64_t>();
    header.epoch = reader.number<uint32_t>();
    const uint32_t size = reader.number<uint32_t>();
    if (kind < static_cast<uint8_t>(FrameKind::hello) || kind > static_cast<uint8_t>(FrameKind::ack)) {
        return "frame: of an unknown kind";
    }
    header.kind = static_cast<FrameKind>(kind);
    const bool handshake = header.kind < FrameKind::records;
    if (!handshake && header.version != kVersion) {
        return "frame: of an unsupported protocol version";
    }
    if (lane >= kLanes) {
        return "frame: of an unknown lane";
    }
    header.lane = static_cast<Lane>(lane);
    header.reset = header.kind == FrameKind::records && flags == kReset;
    if (flags != 0 && !header.reset) {
        return "frame: with unknown flags";
    }
    body = frame.subspan(kHeaderSize);
    if (body.size() != size) {
        return "frame: of another size than its header tells";
    }
    if (handshake && size > kMaxHandshake) {
        return "frame: a handshake above 4096 bytes";
    }
    if (header.kind == FrameKind::ack && size != 0) {
        return "frame: an acknowledgement with something after the header";
    }
    return nullptr;
}

void begin_frame(ByteBuffer &frame) { frame.extend(kHeaderSize); }

void finish_frame(ByteBuffer &frame, const FrameHeader &header) {
    uint8_t *at = frame.data();
    put_bytes(at, kMagic, sizeof(kMagic));
    put<uint8_t>(at, header.version);
    put<uint8_t>(at, static_cast<uint8_t>(header.kind));
    put<uint8_t>(at, static_cast<uint8_t>(header.lane));
    put<uint8_t>(at, header.reset ? kReset : 0);
    put<uint64_t>(at, header.from);
    put<uint64_t>(at, header.to);
    put<uint64_t>(at, header.sequence);
    put<uint32_t>(at, header.epoch);
    put<uint32_t>(at, static_cast<uint32_t>(frame.size() - kHeaderSize));
}

bool RecordReader::next(Record &record) {
    if (rest_.empty()) {
        return false;
    }
    ByteReader reader(rest_);
    record.kind = reader.number<uint8_t>();
    const uint32_t size = reader.number<uint32_t>();
    record.body = reader.take(size);
    if (reader.failed()) {
        problem_ = "frame: a record is cut short";
        rest_ = {};
        return false;
    }
    rest_ = rest_.subspan(kRecordHeaderSize + size);
    return true;
}

void write_define(ByteBuffer &out, RecordKind kind, const Define &define) {
    uint8_t *at = start_record(out, kind, 4 + define.text.size());
    put<uint32_t>(at, define.number);
    put_bytes(at, define.text.data(), define.text.size());
}

Problem read_define(Bytes body, size_t max_text, Define &define) {
    ByteReader reader(body);
    define.number = reader.number<uint32_t>();
    define.text = ByteReader::as_text(reader.rest());
    if (reader.failed() || !good_text(define.text, max_text)) {
        return "definition: a name that is empty, too long or not printable";
    }
    return define.number < kMaxTableSize ? nullptr : "definition: a number of 65536 or above";
}

void write_system(ByteBuffer &out, const System &system) {
    const size_t size =
        8 + 1 + 1 + 8 + 8 + kTraceSize + 2 + system.watchee.size() + 2 + system.watcher.size() + system.content.size();
    uint8_t *at = start_record(out, RecordKind::system, size);
    put<uint64_t>(at, system.sequence);
    put<uint8_t>(at, static_cast<uint8_t>(system.kind));
    put<uint8_t>(at, system.flags);
    put<uint64_t>(at, system.after);
    put<uint64_t>(at, system.after_large);
    if (system.trace.empty()) {
        std::memset(at, 0, kTraceSize);
        at += kTraceSize;
    } else {
        put_bytes(at, system.trace.data(), kTraceSize);
    }
    put_text(at, system.watchee);
    put_text(at, system.watcher);
    put_bytes(at, system.content.data(), system.content.size());
}

Problem read_system(Bytes body, System &system) {
    ByteReader reader(body);
    system.sequence = reader.number<uint64_t>();
    system.kind = static_cast<SystemKind>(reader.number<uint8_t>());
    system.flags = reader.number<uint8_t>();
    system.after = reader.number<uint64_t>();
    system.after_large = reader.number<uint64_t>();
    system.trace = reader.take(kTraceSize);
    system.watchee = reader.text();
    system.watcher = reader.text();
    system.content = reader.rest();
    const bool empty = system.kind <= SystemKind::terminated;
    if (reader.failed() || system.content.size() > (empty ? 0 : kMaxSystemContent)) {
        return "system message: of the wrong size";
    }
    if (system.sequence == 0) {
        return "system message: without a sequence number";
    }
    if (!good_text(system.watchee, kMaxPath) || !good_text(system.watcher, kMaxPath)) {
        return "system message: a path that is empty, too long or not printable";
    }
    return nullptr;
}

void write_number(ByteBuffer &out, RecordKind kind, uint64_t number) {
    uint8_t *at = start_record(out, kind, 8);
    put<uint64_t>(at, number);
}

Problem read_number(Bytes body, uint64_t &number) {
    ByteReader reader(body);
    number = reader.number<uint64_t>();
    return reader.failed() || !reader.at_end() ? "number: not of 8 bytes" : nullptr;
}

void write_offer(ByteBuffer &out, const Offer &offer) {
    uint8_t *at = start_record(out, RecordKind::offer, 4 + 4 + 8 + 8 * offer.arrays.size());
    put<uint32_t>(at, offer.number);
    put<uint32_t>(at, offer.segment.file);
    put<uint64_t>(at, offer.segment.secret);
    for (const Extent &array : offer.arrays) {
        put<uint32_t>(at, array.offset);
        put<uint32_t>(at, array.size);
    }
}

Problem read_offer(Bytes body, Offer &offer) {
    ByteReader reader(body);
    offer = {reader.number<uint32_t>(), {reader.number<uint32_t>(), reader.number<uint64_t>()}, {}};
    while (!reader.at_end() && offer.arrays.size() < Offer::kMaxArrays) {
        offer.arrays.push_back({reader.number<uint32_t>(), reader.number<uint32_t>()});
    }
    return reader.failed() || !reader.at_end() || offer.arrays.empty() ? "offer: cut short, or not with 1 to 256 arrays"
                                                                       : nullptr;
}

void write_offer_reply(ByteBuffer &out, const OfferReply &reply) {
    uint8_t *at = start_record(out, RecordKind::offer_reply, 5);
    put<uint32_t>(at, reply.number);
    put<uint8_t>(at, reply.taken ? 1 : 0);
}

Problem read_offer_reply(Bytes body, OfferReply &reply) {
    ByteReader reader(body);
    reply.number = reader.number<uint32_t>();
    const uint8_t taken = reader.number<uint8_t>();
    reply.taken = taken == 1;
    return reader.failed() || !reader.at_end() || taken > 1 ? "offer-reply: of the wrong size, or neither 0 nor 1"
                                                            : nullptr;
}

void write_reset_tables(ByteBuffer &out, const ResetTables &request) {
    uint8_t *at = start_record(out, RecordKind::reset_tables, 5);
    put<uint8_t>(at, static_cast<uint8_t>(request.lane));
    put<uint32_t>(at, request.epoch);
}

Problem read_reset_tables(Bytes body, ResetTables &request) {
    ByteReader reader(body);
    const uint8_t lane = reader.number<uint8_t>();
    request.epoch = reader.number<uint32_t>();
    if (reader.failed() || !reader.at_end() || lane >= kLanes) {
        return "reset-tables: of the wrong size or for an unknown lane";
    }
    request.lane = static_cast<Lane>(lane);
    return nullptr;
}

void write_shutdown_notice(ByteBuffer &out, const ShutdownNotice &notice) {
    uint8_t *at = start_record(out, RecordKind::shutdown_notice, 2 * sizeof(uint64_t) + notice.reason.size());
    put<uint64_t>(at, notice.ordinary);
    put<uint64_t>(at, notice.large);
    put_bytes(at, notice.reason.data(), notice.reason.size());
}

Problem read_shutdown_notice(Bytes body, ShutdownNotice &notice) {
    ByteReader reader(body);
    notice.ordinary = reader.number<uint64_t>();
    notice.large = reader.number<uint64_t>();
    notice.reason = ByteReader::as_text(reader.rest());
    return !reader.failed() && notice.reason.size() <= kMaxPath && is_printable(notice.reason)
               ? nullptr
               : "shutdown-notice: cut short, or with a reason that is too long or not printable";
}

namespace {

// The flags of an envelope.
constexpr uint8_t kTargetLiteral = 0x01;
constexpr uint8_t kHasSender = 0x02;
constexpr uint8_t kSenderLiteral = 0x04;
constexpr uint8_t kTypeLiteral = 0x08;
constexpr uint8_t kHasSections = 0x10;
constexpr uint8_t kSameTrace = 0x20;
constexpr uint8_t kTargetAsk = 0x40;
constexpr uint8_t kSenderAsk = 0x80;

// The optional sections of an envelope.
constexpr uint8_t kTraceSection = 0x01;
constexpr uint8_t kHopsSection = 0x03;
constexpr uint8_t kBaggageSection = 0x04;
constexpr uint8_t kCallSection = 0x05;
constexpr uint8_t kSelectionSection = 0x82;
constexpr size_t kSectionHeaderSize = 3;

size_t name_size(const Name &name) { return name.is_numbered() ? 4 : name.is_ask() ? 8 : 2 + name.text().size(); }

uint8_t flag_of(const Name &name, uint8_t literal, uint8_t ask) {
    return name.is_numbered() ? uint8_t{0} : name.is_ask() ? ask : literal;
}

void put_name(uint8_t *&at, const Name &name) {
    if (name.is_numbered()) {
        put<uint32_t>(at, name.number());
    } else if (name.is_ask()) {
        put<uint64_t>(at, name.ask());
    } else {
        put_text(at, name.text());
    }
}

Name read_name(ByteReader &reader, bool literal, bool is_ask = false) {
    return literal  ? Name::of(reader.text())
           : is_ask ? Name::of_ask(reader.number<uint64_t>())
                    : Name::numbered(reader.number<uint32_t>());
}

size_t terms_size(const CallTerms &call) {
    return sizeof(uint64_t) * (call.time_left == 0 ? 0 : call.client != 0 ? 4 : call.items == 0 ? 1 : 3);
}

Problem read_terms(Bytes content, CallTerms &call) {
    ByteReader reader(content);
    call = {reader.number<uint64_t>(), reader.number<uint64_t>(), reader.number<uint64_t>(), reader.number<uint64_t>()};
    const bool is_valid =
        call.time_left > 0 && content.size() == terms_size(call) && (call.items == 0 || call.bytes > 0);
    return is_valid ? nullptr : "envelope: a call without time or credit, or of another size than 8, 24 or 32 bytes";
}

size_t sections_size(const Envelope &envelope) {
    size_t size = 0;
    for (const size_t content : {envelope.trace.size(), envelope.baggage.size(), envelope.selection.size(),
                                 envelope.hops.size(), terms_size(envelope.call)}) {
        size += content > 0 ? kSectionHeaderSize + content : 0;
    }
    return size;
}

void put_section(uint8_t *&at, uint8_t id, const void *bytes, size_t size) {
    if (size > 0) {
        put<uint8_t>(at, id);
        put<uint16_t>(at, static_cast<uint16_t>(size));
        put_bytes(at, bytes, size);
    }
}

Problem read_sections(Bytes bytes, Envelope &envelope) {
    ByteReader reader(bytes);
    while (!reader.at_end()) {
        const uint8_t id = reader.number<uint8_t>();
        const Bytes content = reader.take(reader.number<uint16_t>());
        if (reader.failed()) {
            return "envelope: a section is cut short";
        }
        if (id == kTraceSection) {
            if (content.size() != kTraceSize) {
                return "envelope: a trace context that is not 26 bytes";
            }
            envelope.trace = content;
        } else if (id == kBaggageSection) {
            envelope.baggage = ByteReader::as_text(content);
            if (!good_text(envelope.baggage, kMaxBaggageSize)) {
                return "envelope: baggage that is empty, too long or not printable";
            }
        } else if (id == kSelectionSection) {
            envelope.selection = ByteReader::as_text(content);
            if (!good_text(envelope.selection, kMaxPath)) {
                return "envelope: a selection that is empty, too long or not printable";
            }
        } else if (id == kHopsSection) {
            envelope.hops = ByteReader::as_text(content);
            if (!good_text(envelope.hops, kMaxHops)) {
                return "envelope: hops that are empty, too long or not printable";
            }
        } else if (id == kCallSection) {
            if (const Problem problem = read_terms(content, envelope.call)) {
                return problem;
            }
        } else if (id >= kMustUnderstand) {
            return "envelope: an unknown section that must be understood";
        }
    }
    return nullptr;
}

}  // namespace

size_t envelope_size(const Envelope &envelope) {
    const size_t sections = sections_size(envelope);
    return kRecordHeaderSize + 1 + name_size(envelope.target) + (envelope.has_sender ? name_size(envelope.sender) : 0) +
           name_size(envelope.type) + (sections > 0 ? 2 + sections : 0) + envelope.payload.size();
}

static void put_envelope(uint8_t *at, const Envelope &envelope) {
    const size_t sections = sections_size(envelope);
    const int sender = envelope.has_sender ? kHasSender | flag_of(envelope.sender, kSenderLiteral, kSenderAsk) : 0;
    put<uint8_t>(at, static_cast<uint8_t>(flag_of(envelope.target, kTargetLiteral, kTargetAsk) | sender |
                                          (envelope.type.literal() ? kTypeLiteral : 0) |
                                          (sections > 0 ? kHasSections : 0) | (envelope.same_trace ? kSameTrace : 0)));
    put_name(at, envelope.target);
    if (envelope.has_sender) {
        put_name(at, envelope.sender);
    }
    put_name(at, envelope.type);
    if (sections > 0) {
        put<uint16_t>(at, static_cast<uint16_t>(sections));
        put_section(at, kTraceSection, envelope.trace.data(), envelope.trace.size());
        put_section(at, kBaggageSection, envelope.baggage.data(), envelope.baggage.size());
        put_section(at, kSelectionSection, envelope.selection.data(), envelope.selection.size());
        put_section(at, kHopsSection, envelope.hops.data(), envelope.hops.size());
        const uint64_t terms[] = {envelope.call.time_left, envelope.call.items, envelope.call.bytes,
                                  envelope.call.client};
        put_section(at, kCallSection, terms, terms_size(envelope.call));
    }
    put_bytes(at, envelope.payload.data(), envelope.payload.size());
}

// The call is the last section, and the time is its first number.
size_t bytes_from_time_left(const Envelope &ask) { return terms_size(ask.call) + ask.payload.size(); }

void write_time_left(uint8_t *at, uint64_t time_left) { put<uint64_t>(at, time_left); }

void write_envelope(ByteBuffer &out, const Envelope &envelope) {
    put_envelope(start_record(out, RecordKind::envelope, envelope_size(envelope) - kRecordHeaderSize), envelope);
}

void write_resend(ByteBuffer &out, Bytes payload) {
    uint8_t *at = start_record(out, RecordKind::resend, payload.size());
    put_bytes(at, payload.data(), payload.size());
}

Problem read_envelope(Bytes body, Envelope &envelope) {
    ByteReader reader(body);
    const uint8_t flags = reader.number<uint8_t>();
    const auto has = [flags](int all) { return (flags & all) == all; };
    if (has(kTargetLiteral | kTargetAsk) || has(kSenderLiteral | kSenderAsk) ||
        (!has(kHasSender) && (has(kSenderLiteral) || has(kSenderAsk)))) {
        return "envelope: with flags that contradict each other";
    }
    envelope = {};
    envelope.target = read_name(reader, has(kTargetLiteral), has(kTargetAsk));
    envelope.has_sender = has(kHasSender);
    if (envelope.has_sender) {
        envelope.sender = read_name(reader, has(kSenderLiteral), has(kSenderAsk));
    }
    envelope.type = read_name(reader, has(kTypeLiteral));
    const Bytes sections = has(kHasSections) ? reader.take(reader.number<uint16_t>()) : Bytes{};
    if (reader.failed()) {
        return "envelope: cut short";
    }
    if ((envelope.target.literal() && !good_text(envelope.target.text(), kMaxPath)) ||
        (envelope.has_sender && envelope.sender.literal() && !good_text(envelope.sender.text(), kMaxPath))) {
        return "envelope: a path that is empty, too long or not printable";
    }
    if (envelope.target == Name::of_ask(0) || envelope.sender == Name::of_ask(0)) {
        return "envelope: an ask with the number 0";
    }
    if (envelope.type.literal() && !good_text(envelope.type.text(), kMaxTypeName)) {
        return "envelope: a type that is empty, too long or not printable";
    }
    envelope.payload = reader.rest();
    envelope.same_trace = has(kSameTrace);
    if (const Problem problem = read_sections(sections, envelope)) {
        return problem;
    }
    return envelope.same_trace && !envelope.trace.empty() ? "envelope: with two trace contexts" : nullptr;
}

size_t count_asks(Bytes records) {
    constexpr int kMaxRecords = 64;  // a frame of other messages can have thousands
    size_t count = 0;
    RecordReader reader(records);
    Record record;
    for (int i = 0; i < kMaxRecords && reader.next(record); ++i) {
        const bool is_envelope = record.kind == static_cast<uint8_t>(RecordKind::envelope) && !record.body.empty();
        count += is_envelope && (record.body[0] & (kTargetAsk | kSenderAsk)) != 0 ? 1 : 0;
    }
    return count;
}

Problem EnvelopeReader::read(const Record &record) {
    MOTET_ASSERT(reads(record));
    if (record.kind == static_cast<uint8_t>(RecordKind::envelope)) {
        return read_envelope(record.body, last_.emplace());
    }
    if (!last_) {
        return "resend: no envelope is before it in the frame";
    }
    last_->same_trace = last_->same_trace || !last_->trace.empty();
    last_->trace = {};
    last_->payload = record.body;
    return nullptr;
}

void write_large(ByteBuffer &out, const Large &large) {
    const size_t size = envelope_size(large.envelope) - kRecordHeaderSize;
    uint8_t *at = start_record(out, RecordKind::large, kLargeHeaderSize + size);
    put<uint32_t>(at, large.number);
    put<uint32_t>(at, large.size);
    put<uint64_t>(at, large.after);
    put_envelope(at, large.envelope);
}

Problem read_large(Bytes body, Large &large) {
    ByteReader reader(body);
    large.number = reader.number<uint32_t>();
    large.size = reader.number<uint32_t>();
    large.after = reader.number<uint64_t>();
    const Bytes envelope = reader.rest();
    if (reader.failed()) {
        return "large message: cut short";
    }
    if (const Problem problem = read_envelope(envelope, large.envelope)) {
        return problem;
    }
    const Envelope &read = large.envelope;
    if (read.target.is_numbered() || read.type.is_numbered() || (read.has_sender && read.sender.is_numbered())) {
        return "large message: a name that does not stand there in full";
    }
    if (read.same_trace) {
        return "large message: a trace context that does not stand there";
    }
    return read.payload.size() <= large.size ? nullptr : "large message: a first piece above its size";
}

void write_call(ByteBuffer &out, const CallUpdate &update) {
    uint8_t *at = start_record(out, RecordKind::call, 1 + 3 * sizeof(uint64_t));
    put<uint8_t>(at, static_cast<uint8_t>(update.action));
    for (const uint64_t number : {update.ask, update.items, update.bytes}) {
        put<uint64_t>(at, number);
    }
}

Problem read_call(Bytes body, CallUpdate &update) {
    ByteReader reader(body);
    update = {static_cast<CallAction>(reader.number<uint8_t>()), reader.number<uint64_t>(), reader.number<uint64_t>(),
              reader.number<uint64_t>()};
    if (reader.failed() || !reader.at_end()) {
        return "call: not 25 bytes";
    }
    return update.action >= CallAction::cancel && update.action <= CallAction::ended ? nullptr
                                                                                     : "call: with an unknown action";
}

void write_place(ByteBuffer &out, const AskPlace &place) {
    uint8_t *at = start_record(out, RecordKind::place, sizeof(place.ask) + place.text.size());
    put<uint64_t>(at, place.ask);
    put_bytes(at, place.text.data(), place.text.size());
}

Problem read_place(Bytes body, AskPlace &place) {
    ByteReader reader(body);
    place.ask = reader.number<uint64_t>();
    place.text = ByteReader::as_text(reader.rest());
    return !reader.failed() && place.text.size() <= AskPlace::kMaxText && printable(place.text) == place.text
               ? nullptr
               : "place: cut short, or with a text that is too long or not printable";
}

void write_trail(ByteBuffer &out, const Trail &trail) {
    size_t size = sizeof(trail.ask) + sizeof(trail.origin);
    for (const std::string &name : trail.names) {
        size += 1 + name.size();
    }
    uint8_t *at = start_record(out, RecordKind::trail, size);
    put<uint64_t>(at, trail.ask);
    put<uint64_t>(at, trail.origin);
    for (const std::string &name : trail.names) {
        put<uint8_t>(at, static_cast<uint8_t>(name.size()));
        put_bytes(at, name.data(), name.size());
    }
}

Problem read_trail(Bytes body, Trail &trail) {
    ByteReader reader(body);
    trail = {reader.number<uint64_t>(), reader.number<uint64_t>(), {}};
    do {
        const std::string_view name = ByteReader::as_text(reader.take(reader.number<uint8_t>()));
        if (reader.failed() || name.empty() || printable(name) != name) {
            return "trail: cut short, or with a name that is empty or not printable";
        }
        trail.names.emplace_back(name);
    } while (!reader.at_end() && trail.names.size() < Trail::kMaxNames);
    return reader.at_end() ? nullptr : "trail: more than 32 names";
}

void write_piece(ByteBuffer &out, const Piece &piece) {
    uint8_t *at = start_record(out, RecordKind::piece, sizeof(piece.number) + piece.bytes.size());
    put<uint32_t>(at, piece.number);
    put_bytes(at, piece.bytes.data(), piece.bytes.size());
}

Problem read_piece(Bytes body, Piece &piece) {
    ByteReader reader(body);
    piece.number = reader.number<uint32_t>();
    piece.bytes = reader.rest();
    return reader.failed() || piece.bytes.empty() ? "piece: without a number or bytes" : nullptr;
}

}  // namespace motet::wire
