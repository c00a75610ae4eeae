// Frames and all their records. Each frame that was read is written again. The result must have the same content.
#include <cstring>
#include <string>

#include "core/local/message/wire.h"
#include "core/local/message/wire_text.h"
#include "tests/fuzz/fuzz.h"

namespace motet::frames {
namespace {

using fuzz::require;
using namespace wire;

Bytes body_of(const ByteBuffer &record) { return record.view().subspan(kRecordHeaderSize); }

bool same_bytes(Bytes left, Bytes right) {
    return left.size() == right.size() && std::equal(left.begin(), left.end(), right.begin());
}

void envelope(Bytes body) {
    wire::Envelope read;
    if (read_envelope(body, read) != nullptr) {
        return;
    }
    ByteBuffer out;
    write_envelope(out, read);
    require(out.size() == envelope_size(read), "an envelope has the size that it is said to have");
    wire::Envelope again;
    require(read_envelope(body_of(out), again) == nullptr, "an envelope that was written can be read");
    require(again.target == read.target && again.type == read.type && again.has_sender == read.has_sender &&
                (!read.has_sender || again.sender == read.sender) && again.selection == read.selection &&
                again.hops == read.hops && same_bytes(again.trace, read.trace) && again.same_trace == read.same_trace &&
                same_bytes(again.payload, read.payload) && again.call.time_left == read.call.time_left &&
                again.call.items == read.call.items && again.call.bytes == read.call.bytes &&
                again.call.client == read.call.client,
            "an envelope comes back as it was");
}

void system(Bytes body) {
    wire::System read;
    if (read_system(body, read) != nullptr) {
        return;
    }
    ByteBuffer out;
    write_system(out, read);
    require(same_bytes(body_of(out), body), "a system message comes back as it was");
}

void large(Bytes body) {
    Large read;
    if (read_large(body, read) != nullptr) {
        return;
    }
    ByteBuffer out;
    write_large(out, read);
    Large again;
    require(read_large(body_of(out), again) == nullptr && again.number == read.number && again.size == read.size &&
                again.after == read.after && same_bytes(again.envelope.payload, read.envelope.payload),
            "a large message comes back as it was");
}

void any_record(Bytes body) {
    Define define;
    ResetTables request;
    uint64_t number = 0;
    ShutdownNotice notice;
    envelope(body);
    system(body);
    large(body);
    if (CallUpdate update; read_call(body, update) == nullptr) {
        ByteBuffer out;
        write_call(out, update);
        require(same_bytes(body_of(out), body), "a record about a call comes back as it was");
    }
    if (AskPlace place; read_place(body, place) == nullptr) {
        ByteBuffer out;
        write_place(out, place);
        require(same_bytes(body_of(out), body), "a place comes back as it was");
    }
    if (Trail trail; read_trail(body, trail) == nullptr) {
        ByteBuffer out;
        write_trail(out, trail);
        require(same_bytes(body_of(out), body), "a trail comes back as it was");
    }
    if (Piece piece; read_piece(body, piece) == nullptr) {
        require(!piece.bytes.empty() && piece.bytes.size() < body.size(), "a piece stands within the bytes");
    }
    for (const size_t most : {kMaxTypeName, kMaxPath}) {
        if (read_define(body, most, define) == nullptr) {
            require(define.number < kMaxTableSize && !define.text.empty() && define.text.size() <= most,
                    "a definition is within its limits");
        }
    }
    if (read_number(body, number) == nullptr) {
        require(body.size() == sizeof(number), "a number has 8 bytes");
    }
    if (read_reset_tables(body, request) == nullptr) {
        require(static_cast<size_t>(request.lane) < kLanes, "new tables are for a lane that there is");
    }
    if (read_shutdown_notice(body, notice) == nullptr) {
        require(notice.reason.size() <= kMaxPath && is_printable(notice.reason), "a reason can be printed");
    }
}

void frame(Bytes bytes) {
    FrameHeader header;
    Bytes body;
    if (read_frame(bytes, header, body) != nullptr) {
        return;
    }
    require(body.size() + kHeaderSize == bytes.size(), "a frame is a header and its body");
    RecordReader reader(body);
    EnvelopeReader envelopes;
    size_t size = 0;
    for (Record record; reader.next(record);) {
        size += kRecordHeaderSize + record.body.size();
        any_record(record.body);
        if (EnvelopeReader::reads(record) && envelopes.read(record) == nullptr) {
            require(envelopes.envelope().payload.size() <= record.body.size(), "a payload stands within its record");
        }
    }
    require(size == body.size() || reader.problem() != nullptr, "records fill a frame, or one is cut short");
}

}  // namespace
}  // namespace motet::frames

MOTET_FUZZER(frame, data, size) {
    motet::frames::frame({data, size});
    motet::fuzz::require(!motet::wire::describe({data, size}).empty(), "there is something to say of a frame");
    motet::frames::any_record({data, size});
    if (size >= motet::wire::kHeaderSize) {  // with a matching size, so that the records are also read
        std::string mended(motet::fuzz::as_text(data, size));
        const auto rest = static_cast<uint32_t>(size - motet::wire::kHeaderSize);
        std::memcpy(mended.data() + motet::wire::kHeaderSize - sizeof(rest), &rest, sizeof(rest));
        motet::frames::frame({reinterpret_cast<const uint8_t *>(mended.data()), size});
    }
}
