#include "core/remote/lane/queued_asks.h"

#include <algorithm>
#include <utility>

#include "core/local/actor/ask/call.h"

namespace motet {

bool QueuedAsks::includes(Which which, const ActorRef *sender) {
    const Call *call = Call::of(sender);
    return call && ((which == Which::failed_or_open && call->status() == Code::OK) || call->result() != Code::OK);
}

bool QueuedAsks::update_times(ByteBuffer &frame) const {
    bool none_has_failed = true;
    for (const Entry &ask : entries_) {
        if (const Nanos left = ask.sender->call()->time_left(); left > 0) {
            wire::write_time_left(frame.data() + ask.time_at, static_cast<uint64_t>(left));
        } else if (includes(Which::failed, ask.sender.get())) {
            none_has_failed = false;
        }
    }
    return none_has_failed;
}

bool QueuedAsks::any(Which which) const {
    return std::ranges::any_of(entries_, [which](const Entry &ask) { return includes(which, ask.sender.get()); });
}

// A frame has a trace context only once for successive envelopes. If that was in a removed one, the next envelope that
// refers to it gets it, so the frame never grows. No resend record follows an ask, since each ask is another sender.
ByteBuffer QueuedAsks::remove(Which which, Bytes frame, std::vector<Ref> &removed) {
    ByteBuffer out;
    wire::begin_frame(out);
    auto before = std::exchange(entries_, {});
    auto next = before.begin();
    wire::EnvelopeReader envelopes;
    wire::Envelope traced;  // the last one with a trace context, while the new frame lacks that
    wire::Record record;
    for (wire::RecordReader reader(frame.subspan(wire::kHeaderSize)); reader.next(record);) {
        const Bytes whole(record.body.data() - wire::kRecordHeaderSize, record.body.size() + wire::kRecordHeaderSize);
        if (!wire::EnvelopeReader::reads(record) || envelopes.read(record) != nullptr) {
            out.append(whole);
            continue;
        }
        wire::Envelope envelope = envelopes.envelope();
        const bool is_ask = next != before.end() && frame.data() + next->time_at < whole.data() + whole.size();
        Ref sender = is_ask ? std::move((next++)->sender) : Ref();
        if (includes(which, sender.get())) {
            traced = envelope.trace.empty() ? traced : envelope;
            removed.push_back(std::move(sender));
            continue;
        }
        if (envelope.same_trace && !traced.trace.empty()) {
            envelope.same_trace = false;
            envelope.trace = traced.trace;
            envelope.baggage = traced.baggage;
            wire::write_envelope(out, envelope);
        } else {
            out.append(whole);
        }
        traced = envelope.trace.empty() ? traced : wire::Envelope();
        add(sender.get(), envelope, out);
        removed.emplace_back();
    }
    return out;
}

}  // namespace motet
