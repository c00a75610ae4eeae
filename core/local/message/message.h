// Message is an immutable, counted payload with a type. Envelope is one delivery of a message, with its sender and
// trace. It is in exactly one queue.
#pragma once

#include <atomic>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/message_types.h"
#include "core/base/ref_counted.h"
#include "core/base/trace/context.h"
#include "core/local/message/hop.h"

namespace motet {

class ActorRef;

using Bytes = std::span<const uint8_t>;

constexpr size_t kMaxPayloadSize = size_t{1} << 30;

// A payload of this size or more has a segment of its own (core/base/segment.h), and is not copied within a process.
constexpr size_t kLargePayload = size_t{256} * 1024;

// A few payloads below this size are accepted even if a limit in bytes is reached.
constexpr size_t kHeavy = 1024;

// A payload with its type. It is in its own block of memory, or in that of its first envelope (see InlineEnvelope). So
// a usual tell needs one allocation. The payload follows the message, at a multiple of 8.
class Message {
  public:
    // Returns a reference to a message in its own block; nullptr if there is no memory. If the bytes are the payload of
    // a large message of this type, it is that message. A message of the type 0 gets its type in this way.
    static Message *make(TypeId type, Bytes payload);

    // Creates the message of a segment that has its payload, with one reference. REQUIRES: size >= kLargePayload.
    static Message *adopt(TypeId type, uint8_t *segment, size_t size);

    // Returns the large message whose payload contains these bytes, without a reference; nullptr if there is none.
    static Message *containing(Bytes bytes);

    TypeId type() const { return type_; }
    Bytes payload() const { return {reinterpret_cast<const uint8_t *>(this + 1), size()}; }
    uint32_t size() const { return size_ >> 1; }

    void retain() { references_.fetch_add(1, std::memory_order_relaxed); }
    void release();

  private:
    friend class Envelope;
    friend class InlineEnvelope;
    Message(TypeId type, Bytes payload, bool in_envelope)
        : size_(static_cast<uint32_t>(payload.size()) << 1 | in_envelope), type_(type) {
        if (payload.data() != nullptr) {
            std::memcpy(static_cast<void *>(this + 1), payload.data(), payload.size());
        }
    }

    // Releases a reference. Returns true if it was the last one: the caller then frees the block.
    bool let_go() {
        // If there is only one holder, no synchronization with others is needed.
        return references_.load(std::memory_order_acquire) == 1 ||
               references_.fetch_sub(1, std::memory_order_acq_rel) == 1;
    }

    bool in_envelope() const { return (size_ & 1) != 0; }

    const uint32_t size_;  // twice the size, plus 1 in an envelope. It is the first member, because reading the trace
                           // of an envelope reads its cache line too, which should not change
    std::atomic<uint32_t> references_{1};
    TypeId type_;
};

// An element of the queue of a mailbox.
struct QueueNode {
    std::atomic<QueueNode *> next{nullptr};  // the next newer one; belongs to the queue of this node
};

// One delivery of a message.
class Envelope : public QueueNode {
  public:
    // Creates an envelope with its message in one block, unless that is large. Keeps a reference to sender. Returns
    // nullptr if there is no memory.
    static Envelope *make(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace);

    // Does the same, but the caller writes the payload of this size later, through unfilled().
    static Envelope *make_unfilled(TypeId type, size_t size, const ActorRef *sender, const TraceContext &trace);

    // Do the same as make() and copy(), for a message that cannot be refused. They end the process if there is no
    // memory.
    static Envelope *certain(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) noexcept;
    Envelope *certain_copy() const noexcept;

    // Creates an envelope around a message that can have other holders. Keeps references to both.
    static Envelope *share(Message &message, const ActorRef *sender, const TraceContext &trace);

    // Returns another envelope of the same message, with the same sender, trace and hops; nullptr if there is no
    // memory.
    Envelope *copy() const;
    Envelope *copy_with(Bytes payload) const;  // the same, with another payload

    // Destroys the envelope. Other holders keep the message.
    void destroy();

    Message &message() const { return *message_; }
    TypeId type() const { return message_->type(); }
    Bytes payload() const { return message_->payload(); }
    bool heavy() const { return message_->size() >= kHeavy; }
    // Returns the place for a payload that is written before the envelope is sent.
    uint8_t *unfilled() { return const_cast<uint8_t *>(payload().data()); }
    const ActorRef *sender() const { return sender_; }
    const TraceContext &trace() const { return trace_; }
    void set_trace(const TraceContext &trace) {  // does not copy the padding
        trace_.trace_high = trace.trace_high;
        trace_.trace_low = trace.trace_low;
        trace_.span = trace.span;
        trace_.flags = trace.flags;
    }

    // The number of the message at an actor with direct messages; 0: none. Only an envelope that does not contain its
    // message has room for it. numbered() returns such an envelope in place of this one.
    uint32_t arrival() const;
    [[nodiscard]] Envelope *numbered(uint32_t arrival);
    void clear_arrival();

    // Adds a hop.
    void pass(const Ptr<const Hop> &by);
    const Hop *first_hop() const;
    void set_hops(Hops hops);
    void clear_hops();
    bool passed_on() const { return passed_ != 0; }
    Hops hops() const;

    // Returns "3 /user/a /user/b": the number of all hops, and the stored ones that fit in most bytes.
    std::string write_hops(size_t most) const;
    // Adds the hops of such a text. Skips invalid parts.
    void read_hops(std::string_view text);

  protected:
    // Takes a reference to each of the first two.
    Envelope(Message &message, const ActorRef *sender, const TraceContext &trace)
        : message_(&message), sender_(sender), trace_(trace) {}
    ~Envelope() = default;

  private:
    bool contains_message() const;
    Envelope *give_hops_to(Envelope *same) const;

    Message *message_;
    const ActorRef *sender_;
    const Hop *hops_ = nullptr;  // the last one that is stored
    [[no_unique_address]] TraceContext trace_;

  public:
    bool counted : 1 = false;   // by the limit of its mailbox, to which this field belongs
    bool question : 1 = false;  // the message of an ask: the ask, which is the sender, counts this envelope as a holder
    bool accepted : 1 = false;  // its tell has returned OK, so no queue may refuse it. A copy does not have this

  private:
    static constexpr uint16_t kMaxPassed = INT16_MAX;
    uint16_t passed_ : 15 = 0;  // the number of hops

  public:
    uint16_t weighed : 1 = 0;  // the last mailbox counts its bytes, and owns this field
};

static_assert(sizeof(Envelope) <= 64, "a cache line");

// A queue of envelopes in the order of arrival, for one thread. It has the size of a pointer: to the last envelope,
// whose next is the first one.
class EnvelopeList {
  public:
    bool empty() const { return last_ == nullptr; }
    Envelope *front() const { return last_ ? after(last_) : nullptr; }

    void push_back(Envelope *envelope) {
        push_front(envelope);
        last_ = envelope;
    }

    void push_front(Envelope *envelope) {
        if (last_) {
            link(envelope, after(last_));
            link(last_, envelope);
        } else {
            link(envelope, envelope);
            last_ = envelope;
        }
    }

    Envelope *pop_front() {
        if (!last_) [[likely]] {
            return nullptr;
        }
        Envelope *first = after(last_);
        if (first == last_) {
            last_ = nullptr;
        } else {
            link(last_, after(first));
        }
        return first;
    }

    // Removes the envelopes that meet a condition, and appends them to another list.
    void move_if(const auto &is_wanted, EnvelopeList &to) {
        EnvelopeList staying;
        while (Envelope *each = pop_front()) {
            (is_wanted(*each) ? to : staying).push_back(each);
        }
        std::swap(last_, staying.last_);
    }

    EnvelopeList() = default;
    EnvelopeList(EnvelopeList &&other) noexcept : last_(std::exchange(other.last_, nullptr)) {}
    EnvelopeList &operator=(EnvelopeList &&other) noexcept {
        std::swap(last_, other.last_);
        return *this;
    }

  private:
    static Envelope *after(const Envelope *envelope) {
        return static_cast<Envelope *>(envelope->next.load(std::memory_order_relaxed));
    }
    static void link(Envelope *envelope, Envelope *next) { envelope->next.store(next, std::memory_order_relaxed); }

    Envelope *last_ = nullptr;
};

}  // namespace motet
