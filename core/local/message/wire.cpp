#include "core/local/message/wire.h"

#include <algorithm>
#include <cstring>

#include "core/local/message/wire_bytes.h"

namespace motet::wire {

namespace {

constexpr uint8_t kMagic[4] = {'M', 'O', 'T', 'T'};

// The flag of a frame.
constexpr uint8_t kReset = 0x01;

}  // namespace

// Tests eight bytes at a time, because each ask to another node has several paths.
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
    if (!handshake && (header.version < kOldestVersion || header.version > kVersion)) {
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

}  // namespace motet::wire
