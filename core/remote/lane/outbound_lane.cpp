#include "core/remote/lane/outbound_lane.h"

#include <algorithm>

#include "core/base/fetch.h"
#include "core/base/trace/wire_context.h"
#include "core/local/actor/path.h"
#include "core/local/message/type_table.h"

namespace motet {

using wire::Name;
using wire::RecordKind;

namespace {

constexpr size_t kMaxNames = size_t{4} << 20;  // bytes of names in one table
constexpr size_t kBatch = 128 * 1024;          // at this size, a frame is not filled further

// The memory of a frame was last used by the thread that sent an earlier frame. So each write prefetches the memory
// this many bytes ahead.
constexpr size_t kAhead = 1024;

}  // namespace

bool OutboundLane::fits(const Frame &frame, size_t size) const {
    return frame.bytes.size() + size <= std::min(wire::kHeaderSize + settings_.max_frame, kBatch);
}

bool OutboundLane::has_space(size_t size, std::string_view target) const {
    const std::lock_guard lock(lock_);
    const size_t most = settings_.max_queued;
    return (has_common_space(queue_.size(), size, most) ||
            (!target.empty() && motet::has_space(queue_.size(), size, most, waiting_for(target)))) &&
           queue_.admits(queue_.size() + size);
}

// Returns the frame for a record of at most this size.
OutboundLane::Frame &OutboundLane::frame_for(size_t size) {
    if (frames_.empty() || frames_.back().epoch != epoch_ || !fits(frames_.back(), size)) {
        frames_.push_back({ByteBuffer::recycled(), epoch_});
        wire::begin_frame(frames_.back().bytes);
    }
    return frames_.back();
}

// Returns the buffer for a record of exactly this size, and counts the record.
ByteBuffer &OutboundLane::reserve(size_t size) {
    queue_.resize(queue_.size() + size);
    return frame_for(size).bytes;
}

Name OutboundLane::name(Table &table, RecordKind define, std::string_view text) {
    const auto [found, fresh] = table.numbers.try_emplace(std::string(text), static_cast<uint32_t>(table.names.size()));
    if (fresh) {
        table.names.push_back(found->first);
        table.size += text.size();
        const wire::Define definition{found->second, text};
        wire::write_define(reserve(wire::kRecordHeaderSize + 4 + text.size()), define, definition);
    }
    return Name::numbered(found->second);
}

Name OutboundLane::target_name(const OutboundMessage &message) {
    if (message.target_ask != 0) {
        return Name::of_ask(message.target_ask);
    }
    if (message.target_number->epoch != epoch_) {
        const Name numbered = name(targets_, RecordKind::define_target, message.target);
        *message.target_number = {epoch_, numbered.number()};
    }
    return Name::numbered(message.target_number->number);
}

Name OutboundLane::type_name(TypeId type, const char *text) {
    if (type >= TypeTable::kFirstLearned) [[unlikely]] {  // a name can have many such numbers, one after the other
        return name(types_, RecordKind::define_type, text);
    }
    const auto index = static_cast<size_t>(type);
    if (index >= type_numbers_.size()) {
        type_numbers_.resize(index + 1);
    }
    if (type_numbers_[index] == 0) {
        type_numbers_[index] = name(types_, RecordKind::define_type, text).number() + 1;
    }
    return Name::numbered(type_numbers_[index] - 1);
}

Name OutboundLane::sender_name(const OutboundMessage &message) {
    if (message.sender_ask != 0) {
        return Name::of_ask(message.sender_ask);
    }
    const ActorRef &sender = *message.sender;
    const SenderKey key{&sender, sender.incarnation()};
    if (key == last_sender_) {
        return Name::numbered(last_sender_number_);
    }
    // Each of a million entities may reply once, which would fill the tables of both nodes again and again. The asking
    // node needs no entry either, because it has the ref that it has asked.
    if (message.target_ask != 0) {
        scratch_ = sender.lasting_path();
        if (!scratch_.empty()) {
            return Name::of(scratch_);
        }
    }
    const auto known = sender_numbers_.find(key);
    if (known != sender_numbers_.end()) {
        last_sender_ = key;
        last_sender_number_ = known->second;
        return Name::numbered(known->second);
    }
    scratch_ = sender_path(sender, own_);
    const bool own = scratch_.size() > own_.size() && scratch_[own_.size()] == '/' && scratch_.rfind(own_, 0) == 0;
    if (!own) {
        return Name::of(scratch_);  // an actor of a third node
    }
    scratch_.erase(0, own_.size());
    if (key.incarnation == 0) {
        return Name::of(scratch_);
    }
    const Name numbered = name(senders_, RecordKind::define_sender, scratch_);
    sender_numbers_.emplace(key, numbered.number());
    return numbered;
}

Code OutboundLane::append(const OutboundMessage &message, bool &first) {
    static constexpr TraceContext kNone;
    const TraceContext &trace = message.trace != nullptr ? *message.trace : kNone;
    std::array<uint8_t, wire::kTraceSize> trace_bytes;
    const std::lock_guard lock(lock_);
    if (is_closed_) {
        return Code::CLOSED;
    }
    if (message.payload.size() > settings_.max_frame) {
        return Code::TOO_LARGE;
    }
    const size_t payload = message.payload.size();
    if ((!has_common_space(queue_.size(), payload, settings_.max_queued) &&
         !motet::has_space(queue_.size(), payload, settings_.max_queued, waiting_for(message))) ||
        !queue_.admits(queue_.size() + payload)) {
        if (message.overdraft == 0 || queue_.size() > settings_.max_queued + message.overdraft) {
            return Code::QUEUE_FULL;
        }
    }
    if (std::max({types_.names.size(), targets_.names.size(), senders_.names.size()}) >= wire::kMaxTableSize ||
        targets_.size >= kMaxNames || senders_.size >= kMaxNames) {
        begin_tables();
    }
    first = frames_.empty();
    wire::Envelope envelope;
    envelope.type = type_name(message.type, message.type_name);
    envelope.target = target_name(message);
    if (message.sender != nullptr) {
        envelope.has_sender = true;
        envelope.sender = sender_name(message);
    }
    envelope.selection = message.selection;
    envelope.hops = message.hops;
    envelope.payload = message.payload;
    envelope.call = message.call;
    const std::optional<Head> head = head_of(envelope, trace);
    if (head && append_again(*head, message.payload)) {
        return Code::OK;
    }
    if (!trace.none()) {
        write_wire_context(trace, trace_bytes.data());
        envelope.trace = trace_bytes;
        envelope.baggage = message.baggage;
    }
    const size_t size = wire::envelope_size(envelope);
    if (size > settings_.max_frame) {
        first = first && !frames_.empty();  // the new definitions are still to be sent
        return Code::TOO_LARGE;
    }
    QueueShare &share = message.target_ask != 0 ? reply_share(message.sender) : target_share(envelope.target.number());
    Frame &frame = frame_for(size);
    if (!envelope.trace.empty()) {
        envelope.same_trace = std::exchange(frame.trace, trace) == trace;
        envelope.trace = envelope.same_trace ? Bytes() : envelope.trace;
        envelope.baggage = envelope.same_trace ? std::string_view() : envelope.baggage;
    }
    frame.head = head;
    const size_t before = frame.bytes.size();
    wire::write_envelope(frame.bytes, envelope);
    frame.asks.add(message.sender, envelope, frame.bytes);
    count(frame, before, share);
    return Code::OK;
}

// Returns what the next envelopes may have in common with this one; nothing if that is unlikely.
std::optional<OutboundLane::Head> OutboundLane::head_of(const wire::Envelope &envelope, const TraceContext &trace) {
    if (!envelope.target.is_numbered() || !envelope.sender.is_numbered() || !envelope.selection.empty() ||
        !envelope.hops.empty() || envelope.call.time_left > 0) {
        return std::nullopt;
    }
    return Head{envelope.target.number(), envelope.type.number(), envelope.has_sender, envelope.sender.number(), trace};
}

// Appends only the payload of an envelope, if everything else is the same as in the last envelope of the frame.
bool OutboundLane::append_again(const Head &head, Bytes payload) {
    if (frames_.empty() || frames_.back().epoch != epoch_ || frames_.back().head != head ||
        !fits(frames_.back(), wire::kRecordHeaderSize + payload.size())) {
        return false;
    }
    Frame &frame = frames_.back();
    const size_t before = frame.bytes.size();
    wire::write_resend(frame.bytes, payload);
    count(frame, before, target_share(head.target));
    return true;
}

// Counts a message that was appended to a frame. before: the size of the frame until then.
void OutboundLane::count(Frame &frame, size_t before, QueueShare &share) {
    fetch_to_write(frame.bytes.data() + before + kAhead, frame.bytes.size() - before);
    ++frame.messages;
    const size_t size = frame.bytes.size() - before;
    queue_.resize(queue_.size() + size);
    filled_ += size;
    if (filled_ >= settings_.max_queued) {
        filled_ = 0;
        ++round_;
    }
    share.add(round_, size);
}

QueueShare &OutboundLane::target_share(uint32_t number) {
    target_shares_.resize(targets_.names.size());
    return target_shares_[number];
}

// Each ask gets one reply, so a reply counts against the actor that sends it. That actor may have no number in the
// table, so senders are hashed into a fixed number of shares, as in stochastic fair queueing.
QueueShare &OutboundLane::reply_share(const ActorRef *sender) {
    constexpr size_t kShares = 127;
    reply_shares_.resize(kShares);
    return reply_shares_[sender != nullptr ? sender->incarnation() % kShares : 0];
}

// Returns how many bytes may already wait in the share of a message. Only needed if the queue is nearly full.
size_t OutboundLane::waiting_for(const OutboundMessage &message) {
    return message.target_ask != 0 ? reply_share(message.sender).waiting(round_) : waiting_for(message.target);
}

size_t OutboundLane::waiting_for(std::string_view target) const {
    const auto known = targets_.numbers.find(std::string(target));
    return known == targets_.numbers.end() || known->second >= target_shares_.size()
               ? 0
               : target_shares_[known->second].waiting(round_);
}

Code OutboundLane::append_record(Bytes record, bool &first) {
    const std::lock_guard lock(lock_);
    if (queue_.size() + record.size() > settings_.max_queued || !queue_.admits(queue_.size() + record.size())) {
        return Code::QUEUE_FULL;
    }
    first = frames_.empty();
    reserve(record.size()).append(record);
    return Code::OK;
}

bool OutboundLane::take(Frame &frame) {
    const std::lock_guard lock(lock_);
    if (frames_.empty()) {
        return false;
    }
    frame = std::move(frames_.front());
    frames_.pop_front();
    return true;
}

void OutboundLane::sent(size_t frame_size) {
    const std::lock_guard lock(lock_);
    queue_.resize(queue_.size() - (frame_size - wire::kHeaderSize));
}

void OutboundLane::begin_tables() {
    ++epoch_;
    types_ = {};
    targets_ = {};
    senders_ = {};
    target_shares_ = {};
    type_numbers_.clear();
    sender_numbers_.clear();
    last_sender_ = {nullptr, 0};
}

void OutboundLane::reset_tables() {
    const std::lock_guard lock(lock_);
    begin_tables();
}

std::string OutboundLane::text_of(const Table &table, const Name &name) {
    if (name.is_numbered()) {
        return name.number() < table.names.size() ? table.names[name.number()] : "unknown";
    }
    return name.is_ask() ? with_incarnation(ask_path(name.ask()), name.ask()) : std::string(name.text());
}

// Reads the messages in a frame, with their names in full.
void OutboundLane::read_messages(Bytes frame, uint32_t epoch, std::vector<Dropped> &messages) const {
    static const Table kForgotten;
    const bool is_current = epoch == epoch_;
    wire::RecordReader reader(frame.subspan(wire::kHeaderSize));
    wire::Record record;
    wire::EnvelopeReader envelopes;
    Bytes trace;
    while (reader.next(record)) {
        if (!wire::EnvelopeReader::reads(record) || envelopes.read(record) != nullptr) {
            continue;
        }
        const wire::Envelope &envelope = envelopes.envelope();
        trace = envelope.trace.empty() ? trace : envelope.trace;
        messages.push_back(
            {text_of(is_current ? targets_ : kForgotten, envelope.target) + std::string(envelope.selection),
             envelope.has_sender ? text_of(is_current ? senders_ : kForgotten, envelope.sender) : "",
             text_of(is_current ? types_ : kForgotten, envelope.type), envelope.same_trace ? trace : envelope.trace,
             envelope.hops, envelope.payload});
    }
}

void OutboundLane::drop(const Frame *taken, const DropMessage &each) {
    std::list<Frame> frames;
    std::vector<Dropped> messages;
    {
        const std::lock_guard lock(lock_);
        if (taken != nullptr) {
            read_messages(taken->bytes.view(), taken->epoch, messages);
        }
        frames = std::move(frames_);
        frames_.clear();
        for (const Frame &frame : frames) {
            read_messages(frame.bytes.view(), frame.epoch, messages);
        }
        queue_.resize(0);
        begin_tables();
    }
    for (const Dropped &message : messages) {
        each(message);
    }
}

void OutboundLane::close() {
    const std::lock_guard lock(lock_);
    is_closed_ = true;
}

OutboundLane::Withdrawn OutboundLane::withdraw(QueuedAsks::Which which, Frame *taken) {
    Withdrawn withdrawn;
    const std::lock_guard lock(lock_);
    if (taken != nullptr) {
        withdraw(which, *taken, withdrawn);
        return withdrawn;
    }
    for (Frame &frame : frames_) {
        withdraw(which, frame, withdrawn);
    }
    return withdrawn;
}

void OutboundLane::withdraw(QueuedAsks::Which which, Frame &frame, Withdrawn &withdrawn) {
    if (!frame.asks.any(which)) {
        return;
    }
    std::vector<Dropped> messages;
    read_messages(frame.bytes.view(), frame.epoch, messages);
    std::vector<Ref> removed;
    ByteBuffer rest = frame.asks.remove(which, frame.bytes.view(), removed);
    for (size_t i = 0; i < removed.size(); ++i) {
        if (removed[i]) {
            withdrawn.asks.emplace_back(std::move(messages[i])).ask = std::move(removed[i]);
            --frame.messages;
        }
    }
    queue_.resize(queue_.size() - (frame.bytes.size() - rest.size()));
    withdrawn.memory.push_back(std::exchange(frame.bytes, std::move(rest)));
    frame.trace = {};  // the envelope that had it may be gone
}

void OutboundLane::read(Bytes frame, const DropMessage &each) const {
    wire::FrameHeader header;
    Bytes body;
    std::vector<Dropped> messages;
    if (wire::read_frame(frame, header, body) == nullptr) {
        const std::lock_guard lock(lock_);
        read_messages(frame, header.epoch, messages);
    }
    for (const Dropped &message : messages) {
        each(message);
    }
}

size_t OutboundLane::frames() const {
    const std::lock_guard lock(lock_);
    return frames_.size();
}

size_t OutboundLane::queued() const {
    const std::lock_guard lock(lock_);
    return queue_.size();
}

void OutboundLane::set_client(bool is_client) {
    const std::lock_guard lock(lock_);
    queue_.set_client(is_client);
}

uint32_t OutboundLane::epoch() const {
    const std::lock_guard lock(lock_);
    return epoch_;
}

}  // namespace motet
