// Inbox holds what waits for one actor, in the order in which the actor takes it:
//
//  1. system messages, in a list of their own. The wake-up, a node in the mailbox, announces them and wakes the actor;
//  2. messages that are out of the mailbox but not handled: set aside during a failure, unstashed, or returned;
//  3. the mailbox.
//
// It also counts the bytes of messages, because the mailbox limits only their number.
//
// Knows: queues, their limits. Must never know: the actor, its dispatcher, dead letters.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "core/local/actor/mailbox/mailbox.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/message.h"
#include "core/local/message/system_message.h"

namespace motet {

class Inbox {
  public:
    // bound: see Mailbox. size: the limit in bytes. diverted: messages can go to a Routing or a LockedMailbox instead,
    // or pass a proxy. polled: see PolledActor. entity: most messages must take the way of its key.
    Inbox(uint32_t bound, int64_t size, bool diverted, bool polled, bool entity)
        : diverted_(diverted), polled_(polled), entity_(entity),
          least_weighed_(static_cast<uint16_t>(std::min<int64_t>(size / bound + 1, kHeavy)) & kSizeMask),
          mailbox_(bound) {}
    ~Inbox() { clear(); }

    // ---- From any thread

    bool is_diverted() const { return diverted_; }
    bool is_polled() const { return polled_; }
    bool is_entity() const { return entity_; }
    const Mailbox &mailbox() const { return mailbox_; }

    // Append to the mailbox. woken: the caller must schedule the actor. full, closed: the caller keeps the envelope.
    Mailbox::Pushed push(Envelope &envelope) { return mailbox_.push(envelope); }
    Mailbox::Pushed push_beyond_limit(Envelope &envelope) { return mailbox_.push<true, false>(envelope); }
    Mailbox::Pushed push_unbounded(Envelope &envelope) { return mailbox_.push<false>(envelope); }

    // Takes the message; the caller must then wake the actor. false: the actor has ended, and the caller keeps the
    // message.
    bool push_system(SystemMessage *message);
    bool has_system_messages() const { return system_messages_.load(std::memory_order_relaxed) != nullptr; }

    // Makes sure that the actor gets a turn after this call. true: the caller must schedule it.
    bool wake() { return !has_wakeup_.exchange(true) && mailbox_.push<false>(wakeup_) == Mailbox::Pushed::woken; }

    // Returns whether payloads of this size must be weighed. The bound keeps smaller ones within the limit in bytes,
    // which saves two atomic operations.
    bool weighs(size_t size) const { return size >= least_weighed_; }

    // Counts the bytes of a message as waiting. false: limit or more bytes wait already.
    bool weigh(Envelope &envelope, int64_t limit);
    void unweigh(const Envelope &envelope) {
        if (envelope.weighed) [[unlikely]] {
            weight_.fetch_sub(weight_of(envelope), std::memory_order_relaxed);
        }
    }
    int64_t bytes() const { return bytes_of(weight_.load(std::memory_order_relaxed)); }

    // Whether messages that are left at the end go back to the parent; see handover.h.
    void set_returns_messages(bool returns) { set(kReturnsMessages, returns); }
    bool returns_messages() const { return (flags_.load() & kReturnsMessages) != 0; }

    // Whether the actor leaves its waiting messages to the next one, instead of handling them before it stops.
    void set_skips_messages() { set(kSkipsMessages, true); }
    bool skips_messages() const { return (flags_.load() & kSkipsMessages) != 0; }

    // Whether it returns only the asks of this node, because later messages of other senders may have been handled.
    void set_returns_only_asks() { set(kReturnsOnlyAsks, true); }
    bool returns_only_asks() const { return (flags_.load() & kReturnsOnlyAsks) != 0; }

    // Whether a handler awaits a future, so that the actor is busy although it has no turn; see continuations.h.
    void set_awaits(bool awaits) { set(kAwaits, awaits); }
    bool awaits() const { return (flags_.load() & kAwaits) != 0; }

    // Whether the actor is in the pause of a restart, so that nothing may wait for it to handle its messages.
    void set_pauses(bool pauses) { set(kPauses, pauses); }
    bool pauses() const { return (flags_.load() & kPauses) != 0; }

    // ---- In a turn of the actor

    // Returns the message at the front of the mailbox if nothing comes before it. It stays there until it is removed.
    Envelope *front() const {
        if (has_system_messages() || !set_aside_.empty()) [[unlikely]] {
            return nullptr;
        }
        return as_envelope(mailbox_.front());
    }
    Mailbox &mailbox() { return mailbox_; }

    // Returns the message that pop() would take; nullptr if there is none yet.
    const Envelope *peek() const { return set_aside_.empty() ? as_envelope(mailbox_.front()) : set_aside_.front(); }

    // Takes the next message, or the wake-up. again: there is no message, but the caller must look for system messages
    // and then try again.
    struct Popped {
        Envelope *envelope = nullptr;
        bool again = false;
        bool is_scheduled = false;  // an input gate has kept it for this time, as a timer would
        bool is_admitted = false;   // the input gate has done what admit() does
    };
    Popped pop();

    // Counts a message as no longer waiting, or as waiting again.
    void count_taken(const Envelope &envelope) {
        mailbox_.count_taken(envelope);
        unweigh(envelope);
    }
    void count_returned(const Envelope &envelope);

    // Moves the content of the mailbox behind the messages that are set aside. Returns whether the wake-up was in it.
    bool set_aside_all() { return mailbox_.front() && move_mailbox(); }
    EnvelopeList &set_aside() { return set_aside_; }

    // Move messages before all others. put_back() is for a message that was taken too early.
    void put_back(Envelope *envelope) {
        count_returned(*envelope);
        set_aside_.push_front(envelope);
    }
    void push_front(EnvelopeList &envelopes);

    // Take all system messages, the oldest first. After the second function, push_system() fails.
    SystemMessage *take_system_messages();
    SystemMessage *close_system_messages();

    // Destroys all that waits.
    void clear();

  private:
    static constexpr uint32_t kWeightUnit = 64;  // bytes
    static constexpr uint16_t kSizeMask = (1 << 13) - 1;
    static constexpr uint8_t kReturnsMessages = 1;
    static constexpr uint8_t kAwaits = 2;
    static constexpr uint8_t kSkipsMessages = 4;
    static constexpr uint8_t kReturnsOnlyAsks = 8;
    static constexpr uint8_t kPauses = 16;

    void set(uint8_t flag, bool on) { on ? flags_.fetch_or(flag) : flags_.fetch_and(static_cast<uint8_t>(~flag)); }

    static uint32_t weight_of(const Envelope &envelope) {
        return static_cast<uint32_t>((envelope.payload().size() + kWeightUnit - 1) / kWeightUnit);
    }
    // The weight is signed here, so that a message that another inbox has counted does no harm.
    static int64_t bytes_of(uint32_t weight) { return int64_t{static_cast<int32_t>(weight)} * kWeightUnit; }
    Envelope *as_envelope(QueueNode *node) const { return node == &wakeup_ ? nullptr : static_cast<Envelope *>(node); }
    Envelope *remove(QueueNode &front);
    bool move_mailbox();

    // Senders use the fields up to the middle of the mailbox. Cell puts the border of a cache line there.
    const bool diverted_ : 1;
    const bool polled_ : 1;
    const bool entity_ : 1;
    const uint16_t least_weighed_ : 13;
    std::atomic<bool> has_wakeup_{false};  // the wake-up is in the mailbox
    std::atomic<uint8_t> flags_{0};
    std::atomic<uint32_t> weight_{0};  // of the weighed messages that wait
    Mailbox mailbox_;
    EnvelopeList set_aside_;
    std::atomic<SystemMessage *> system_messages_{nullptr};  // the newest first
    QueueNode wakeup_;
};

}  // namespace motet
