// Encodes and decodes frames and their records. docs/wire-protocol.md describes every byte.
// Knows: bytes and numbers. Must never know: sockets, associations, actors.
//
// All input comes from the network. So each length is checked against the available bytes and a named limit. Decoded
// values are parts of the frame.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/byte_buffer.h"
#include "core/base/segment.h"
#include "core/base/status.h"
#include "core/base/trace/context.h"

namespace motet::wire {

constexpr uint8_t kVersion = 1;  // of the protocol
constexpr size_t kHeaderSize = 40;
constexpr size_t kTraceSize = 26;
constexpr size_t kMaxTypeName = 255;
constexpr size_t kMaxPath = 4096;
constexpr size_t kMaxHops = 4096;
constexpr size_t kMaxSystemContent = 64 * 1024;
constexpr size_t kMaxHandshake = 4096;    // bytes after the header of a HELLO, WELCOME or REJECT
constexpr size_t kMaxOpenLarge = 8;       // messages that are sent in pieces at the same time
constexpr size_t kLargeHeaderSize = 16;   // bytes of a large record before its envelope
constexpr size_t kMaxTableSize = 65'536;  // numbers in one table

enum class FrameKind : uint8_t { hello = 1, welcome = 2, reject = 3, records = 4, ack = 5 };
enum class Lane : uint8_t { control = 0, ordinary = 1, large = 2 };
constexpr size_t kLanes = 3;

struct FrameHeader {
    uint8_t version = kVersion;
    FrameKind kind = FrameKind::records;
    Lane lane = Lane::control;
    uint64_t from = 0;      // uid of the sending instance
    uint64_t to = 0;        // uid of the receiving instance; 0 in a HELLO
    uint64_t sequence = 0;  // from 1 for each pair of instances and lane; ACK: of the other direction
    uint32_t epoch = 0;     // of the number tables of this lane
    bool reset = false;     // missing earlier frames of this lane will not be sent again

    friend bool operator==(const FrameHeader &, const FrameHeader &) = default;
};

// Describes the problem of a malformed frame as a static text; nullptr: no problem.
using Problem = const char *;

// Decodes the header, and checks the size of the rest. An unknown version is a problem, except in a handshake frame,
// whose format is the same in all versions.
Problem read_frame(Bytes frame, FrameHeader &header, Bytes &body);

// Reserves space for a header in an empty buffer. finish_frame() writes it when the body is complete.
void begin_frame(ByteBuffer &frame);
void finish_frame(ByteBuffer &frame, const FrameHeader &header);

// If a kind is unknown from kMustUnderstand on, the receiver drops the rest of the frame. Below it, the receiver skips
// the record.
constexpr uint8_t kMustUnderstand = 0x80;
constexpr size_t kRecordHeaderSize = 5;

enum class RecordKind : uint8_t {
    heartbeat = 0x01,
    heartbeat_ack = 0x02,
    ack = 0x03,
    reset_tables = 0x04,
    shutdown_notice = 0x05,
    hold = 0x06,  // milliseconds without messages of 1 KiB and more to an actor, and its path
    call = 0x07,
    offer = 0x08,
    offer_reply = 0x09,
    place = 0x0a,
    trail = 0x0b,
    full = 0x0c,  // milliseconds for which tells to an actor must be refused, and its path
    define_type = 0x81,
    define_target = 0x82,
    define_sender = 0x83,
    envelope = 0x84,
    system = 0x85,
    large = 0x86,
    piece = 0x87,
    resend = 0x88,  // a payload; all other fields are those of the last envelope in the frame
};

struct Record {
    uint8_t kind = 0;
    Bytes body;
};

// Iterates over the records in the body of a frame.
class RecordReader {
  public:
    explicit RecordReader(Bytes body) : rest_(body) {}

    // Returns false at the end and after a problem.
    bool next(Record &record);
    Problem problem() const { return problem_; }

  private:
    Bytes rest_;
    Problem problem_ = nullptr;
};

// A name as a number that was defined before, or in full. An ask is used only once, so it has no entry in a table: its
// name is its incarnation. A Name has the size of two words, so that it is returned in registers.
class Name {
  public:
    Name() = default;
    static Name numbered(uint32_t number) { return {nullptr, number}; }
    static Name of(std::string_view text) { return {text.empty() ? "" : text.data(), text.size()}; }
    static Name of_ask(uint64_t incarnation) { return {&kAsk, incarnation}; }

    bool is_numbered() const { return text_ == nullptr; }
    bool is_ask() const { return text_ == &kAsk; }
    bool literal() const { return !is_numbered() && !is_ask(); }

    // Each is empty or 0 for the other two forms.
    std::string_view text() const { return {text_, literal() ? value_ : 0}; }
    uint32_t number() const { return is_numbered() ? static_cast<uint32_t>(value_) : 0; }
    uint64_t ask() const { return is_ask() ? value_ : 0; }

    friend bool operator==(const Name &a, const Name &b) {
        return a.literal() && b.literal() ? a.text() == b.text() : a.text_ == b.text_ && a.value_ == b.value_;
    }

  private:
    static constexpr char kAsk = 0;  // only its address is used

    Name(const char *text, uint64_t value) : text_(text), value_(value) {}

    const char *text_ = nullptr;
    uint64_t value_ = 0;  // the number, the incarnation, or the size of the text
};

struct Define {
    uint32_t number = 0;
    std::string_view text;
};

// What the receiver of an ask needs to know.
struct CallTerms {
    uint64_t time_left = 0;  // nanoseconds; 0: the message is not an ask
    uint64_t items = 0;      // the credit of a stream; 0: it is not one
    uint64_t bytes = 0;
    uint64_t client = 0;  // of a stream that a member forwards: the client whose limit it counts against; 0: none
};

// A record about an open ask. The node that has its message sends held and watch, and the asking node the others.
enum class CallAction : uint8_t {
    cancel = 1,
    timeout = 2,
    credit = 3,
    held = 4,   // a third node has forwarded the ask to the sender of this record
    watch = 5,  // the sender of this record forwards the ask, and needs to know when it ends
    ended = 6,  // the answer to that
};

struct CallUpdate {
    CallAction action = CallAction::cancel;
    uint64_t ask = 0;    // its incarnation
    uint64_t items = 0;  // for credit; for ended, the code of the result without its sign
    uint64_t bytes = 0;
};

inline CallUpdate call_ended(uint64_t ask, Code result) {
    return {CallAction::ended, ask, static_cast<uint64_t>(-static_cast<int64_t>(result))};
}

inline Code result_of(const CallUpdate &ended) {
    return ended.items <= INT8_MAX ? static_cast<Code>(-static_cast<int>(ended.items)) : Code::FAILED;
}

// Where the message of an open ask is. The asking node sends it without a text, and the other node answers with one.
struct AskPlace {
    static constexpr size_t kMaxText = 2048;

    uint64_t ask = 0;       // its incarnation
    std::string_view text;  // one printable line
};

// Actors that each await an ask to the next one. The receiver has the message of the last of these asks.
struct Trail {
    static constexpr size_t kMaxNames = 32;
    static constexpr size_t kMaxName = 255;

    uint64_t ask = 0;                // the incarnation of the last ask
    uint64_t origin = 0;             // the incarnation of the first actor
    std::vector<std::string> names;  // at least one; each is one printable line
};

struct Envelope {
    Name target;  // an ask of the receiving node, or a path of that node, from "/"
    bool has_sender = false;
    Name sender;  // the same for the sending node, or a full path
    Name type;
    Bytes trace;               // empty or kTraceSize bytes
    bool same_trace = false;   // the trace is that of the last envelope in the frame that has one; then trace is empty
    std::string_view baggage;  // of that context, as the value of its header; empty for none
    std::string_view hops;     // in the format of Envelope::write_hops(); empty for none
    std::string_view selection;  // path elements to resolve from the target, separated by "/"; empty for none
    Bytes payload;
    CallTerms call;
};

enum class SystemKind : uint8_t {
    watch = 1,
    unwatch = 2,
    terminated = 3,
    create = 4,  // watchee: the actor, on the receiving node; watcher: its proxy on the sending one
    order = 5,   // as create
    report = 6,  // watchee: the actor, on the sending node; watcher: its proxy on the receiving one
};
constexpr uint8_t kExistenceConfirmed = 1;
constexpr uint8_t kAddressTerminated = 2;

struct System {
    uint64_t sequence = 0;
    SystemKind kind = SystemKind::watch;
    uint8_t flags = 0;
    uint64_t after = 0;        // terminated: the frame of the ordinary lane that must arrive first; 0: none
    uint64_t after_large = 0;  // terminated: the same for the large lane
    Bytes trace;               // empty or kTraceSize bytes
    std::string_view watchee;  // from "/", on whichever of the two nodes it is: that which is watched is on the
    std::string_view watcher;  // receiving node of a watch and an unwatch, on the sending one of a terminated
    Bytes content;             // empty for watch, unwatch and terminated

    TraceContext context() const { return TraceContext::from_bytes(trace.data(), trace.size()); }
};

// The first record of a message in pieces. Its envelope uses no tables, and the payload is the first piece.
struct Large {
    uint32_t number = 0;  // identifies the message in its other pieces
    uint32_t size = 0;    // of its whole payload
    uint64_t after = 0;   // the frame of the ordinary lane that must arrive first
    Envelope envelope;
};

struct Piece {
    uint32_t number = 0;
    Bytes bytes;
};

// The payload of a large message is in a segment of the sending process. The receiver may take it from there.
struct Offer {
    static constexpr size_t kMaxArrays = 256;

    uint32_t number = 0;  // of the message
    SegmentName segment;
    std::vector<Extent> arrays;  // as find_large_arrays() returns them; at least one
};

struct OfferReply {
    uint32_t number = 0;
    bool taken = false;  // otherwise the receiver waits for pieces
};

struct ResetTables {
    Lane lane = Lane::ordinary;
    uint32_t epoch = 0;
};

// The sender shuts down. It has read the frames of the receiver up to these numbers, and will read no others.
struct ShutdownNotice {
    uint64_t ordinary = 0;
    uint64_t large = 0;
    std::string_view reason;
};

void write_define(ByteBuffer &out, RecordKind kind, const Define &define);
void write_envelope(ByteBuffer &out, const Envelope &envelope);
void write_resend(ByteBuffer &out, Bytes payload);
void write_large(ByteBuffer &out, const Large &large);
void write_piece(ByteBuffer &out, const Piece &piece);
void write_call(ByteBuffer &out, const CallUpdate &update);
void write_place(ByteBuffer &out, const AskPlace &place);
void write_trail(ByteBuffer &out, const Trail &trail);
void write_offer(ByteBuffer &out, const Offer &offer);
void write_offer_reply(ByteBuffer &out, const OfferReply &reply);
void write_system(ByteBuffer &out, const System &system);
void write_number(ByteBuffer &out, RecordKind kind, uint64_t number);  // heartbeat, heartbeat_ack, ack
void write_reset_tables(ByteBuffer &out, const ResetTables &request);
void write_shutdown_notice(ByteBuffer &out, const ShutdownNotice &notice);

// Decode the body of a record.
Problem read_define(Bytes body, size_t max_text, Define &define);
Problem read_envelope(Bytes body, Envelope &envelope);
Problem read_large(Bytes body, Large &large);
Problem read_piece(Bytes body, Piece &piece);
Problem read_call(Bytes body, CallUpdate &update);
Problem read_place(Bytes body, AskPlace &place);
Problem read_trail(Bytes body, Trail &trail);
Problem read_offer(Bytes body, Offer &offer);
Problem read_offer_reply(Bytes body, OfferReply &reply);
Problem read_system(Bytes body, System &system);
Problem read_number(Bytes body, uint64_t &number);
Problem read_reset_tables(Bytes body, ResetTables &request);
Problem read_shutdown_notice(Bytes body, ShutdownNotice &notice);

// Decodes the envelopes of a frame. Some consist only of a payload.
class EnvelopeReader {
  public:
    static bool reads(const Record &record) {
        return record.kind == static_cast<uint8_t>(RecordKind::envelope) ||
               record.kind == static_cast<uint8_t>(RecordKind::resend);
    }

    // REQUIRES: reads(record).
    Problem read(const Record &record);

    // Returns the last envelope that was decoded without a problem. It refers to the bytes of the frame.
    const Envelope &envelope() const { return *last_; }

  private:
    std::optional<Envelope> last_;
};

// Returns how many asks and replies are among the first records of a frame. It looks only at their flags.
size_t count_asks(Bytes records);

// Returns the size of a record with this envelope.
size_t envelope_size(const Envelope &envelope);

// Change the time of an ask that is already written. It begins this many bytes before the end of its record.
size_t bytes_from_time_left(const Envelope &ask);
void write_time_left(uint8_t *at, uint64_t time_left);

// Returns whether a text is printable ASCII. A path or name in full must be, with 1 to max bytes.
bool is_printable(std::string_view text);

}  // namespace motet::wire
