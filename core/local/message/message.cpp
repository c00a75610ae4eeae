#include "core/local/message/message.h"

#include <algorithm>
#include <charconv>
#include <new>
#include <utility>

#include "core/base/assertion.h"
#include "core/base/block_pool.h"
#include "core/base/ref_bank.h"
#include "core/base/segment.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/inline_envelope.h"

namespace motet {

// The position of the message in an InlineEnvelope, and in its own block. Both align the payload.
static constexpr std::size_t kInEnvelope = sizeof(InlineEnvelope) - sizeof(Message);
static constexpr std::size_t kInBlock = 4;
static_assert((kInEnvelope + sizeof(Message)) % 8 == 0 && (kInBlock + sizeof(Message)) % 8 == 0);

namespace {

// An envelope in a block of its own. The number is where an InlineEnvelope has the start of its message.
struct SharingEnvelope final : Envelope {
    SharingEnvelope(Message &message, const ActorRef *sender, const TraceContext &trace)
        : Envelope(message, sender, trace) {}

    uint32_t number = 0;
};

}  // namespace

bool Envelope::contains_message() const {
    return reinterpret_cast<const char *>(message_) == reinterpret_cast<const char *>(this) + kInEnvelope;
}

Message *Message::adopt(TypeId type, uint8_t *segment, size_t size) {
    MOTET_ASSERT(size >= kLargePayload);
    return new (segment - sizeof(Message)) Message(type, Bytes(static_cast<const uint8_t *>(nullptr), size), false);
}

Message *Message::containing(Bytes bytes) {
    uint8_t *segment = find_segment(bytes.data());
    auto *message = segment ? reinterpret_cast<Message *>(segment - sizeof(Message)) : nullptr;
    return message && static_cast<size_t>(bytes.data() - segment) + bytes.size() <= message->size() ? message : nullptr;
}

Message *Message::make(TypeId type, Bytes payload) {
    if (payload.size() >= kLargePayload) {
        Message *same = containing(payload);
        TypeId before = 0;
        if (same && same->size() == payload.size() && type != 0 &&
            (std::atomic_ref(same->type_).load() == type ||
             std::atomic_ref(same->type_).compare_exchange_strong(before, type) || before == type)) {
            same->retain();
            return same;
        }
        uint8_t *segment = allocate_segment(payload.size());
        return segment ? new (segment - sizeof(Message)) Message(type, payload, false) : nullptr;
    }
    void *block = allocate_counted_block(kInBlock + sizeof(Message) + payload.size());
    return block ? new (static_cast<char *>(block) + kInBlock) Message(type, payload, false) : nullptr;
}

void Message::release() {
    if (!let_go()) {
        return;
    }
    if (size() >= kLargePayload) {
        free_segment(reinterpret_cast<uint8_t *>(this + 1));
    } else {
        std::size_t before = in_envelope() ? kInEnvelope : kInBlock;
        free_counted_block(reinterpret_cast<char *>(this) - before, before + sizeof(Message) + size());
    }
}

Envelope *InlineEnvelope::make_large(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
    Message *message = Message::make(type, payload);
    if (!message) {
        return nullptr;
    }
    Envelope *envelope = share(*message, sender, trace);
    message->release();
    return envelope;
}

Envelope *Envelope::make(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
    return InlineEnvelope::make(type, payload, sender, trace);
}

Envelope *Envelope::make_unfilled(TypeId type, size_t size, const ActorRef *sender, const TraceContext &trace) {
    return make(type, Bytes(static_cast<const uint8_t *>(nullptr), size), sender, trace);
}

static Envelope *or_end_process(Envelope *made) { return made ? made : throw std::bad_alloc(); }

Envelope *Envelope::certain(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) noexcept {
    return or_end_process(make(type, payload, sender, trace));
}

Envelope *Envelope::certain_copy() const noexcept { return or_end_process(copy()); }

Envelope *Envelope::share(Message &message, const ActorRef *sender, const TraceContext &trace) {
    void *block = allocate_counted_block(sizeof(SharingEnvelope));
    if (!block) {
        return nullptr;
    }
    message.retain();
    if (sender) {
        RefBank::retain(*sender);
    }
    return new (block) SharingEnvelope(message, sender, trace);
}

Envelope *Envelope::copy() const { return give_hops_to(share(*message_, sender_, trace_)); }

Envelope *Envelope::copy_with(Bytes payload) const { return give_hops_to(make(type(), payload, sender_, trace_)); }

Envelope *Envelope::give_hops_to(Envelope *same) const {
    if (same && hops_) {
        RefBank::retain(*hops_);
        same->hops_ = hops_;
    }
    if (same) {
        same->passed_ = passed_;
    }
    return same;
}

uint32_t Envelope::arrival() const {
    return contains_message() ? 0 : static_cast<const SharingEnvelope *>(this)->number;
}

Envelope *Envelope::numbered(uint32_t arrival) {
    Envelope *sharing = this;
    if (contains_message()) {
        sharing = certain_copy();
        sharing->question = question;
        sharing->accepted = accepted;
        sharing->weighed = weighed;
        destroy();
    }
    static_cast<SharingEnvelope *>(sharing)->number = arrival;
    return sharing;
}

void Envelope::clear_arrival() {
    if (!contains_message()) {
        static_cast<SharingEnvelope *>(this)->number = 0;
    }
}

void Envelope::pass(const Ptr<const Hop> &by) {
    if (passed_ == 0) {
        RefBank::retain(*by);
        hops_ = by.get();
    } else if (passed_ < Hops::kKept) {
        hops_ = new Hop(by, hops_);
    }
    passed_ += passed_ < kMaxPassed ? 1 : 0;
}

void Envelope::set_hops(Hops hops) {
    for (std::string &who : hops.first) {
        pass(make_counted<Hop>(std::move(who)));
    }
    passed_ = std::clamp<uint16_t>(hops.all, passed_, kMaxPassed);
}

void Envelope::clear_hops() {
    if (const Hop *last = std::exchange(hops_, nullptr)) {
        last->release();
    }
    passed_ = 0;
}

const Hop *Envelope::first_hop() const {
    const Hop *hop = hops_;
    while (hop && hop->before()) {
        hop = hop->before();
    }
    return hop;
}

Hops Envelope::hops() const {
    Hops hops{{}, passed_};
    hops.first.reserve(std::min<size_t>(passed_, Hops::kKept));
    for (const Hop *hop = hops_; hop; hop = hop->before()) {
        hops.first.push_back(hop->who());
    }
    std::reverse(hops.first.begin(), hops.first.end());
    return hops;
}

// Appends the hops up to this one. Returns false if one did not fit.
static bool append_hops(std::string &text, const Hop *last, size_t most) {
    if (!last) {
        return true;
    }
    const bool fits = append_hops(text, last->before(), most) && text.size() + 1 + last->who().size() <= most;
    if (fits) {
        (text += ' ') += last->who();
    }
    return fits;
}

std::string Envelope::write_hops(size_t most) const {
    std::string text = std::to_string(static_cast<unsigned>(passed_));
    (void)append_hops(text, hops_, most);
    return text;
}

void Envelope::read_hops(std::string_view text) {
    uint16_t all = 0;
    const char *end = std::from_chars(text.data(), text.data() + text.size(), all).ptr;
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    for (int left = std::min(all, Hops::kKept); left > 0 && text.starts_with(' '); --left) {
        const std::string_view who = text.substr(1, text.find(' ', 1) - 1);
        pass(make_counted<Hop>(std::string(who)));
        text.remove_prefix(1 + who.size());
    }
    passed_ = std::clamp<uint16_t>(all, passed_, kMaxPassed);
}

void Envelope::destroy() {
    if (sender_) {
        RefBank::release(*sender_);
    }
    if (hops_) [[unlikely]] {
        hops_->references() == 1 ? hops_->release() : RefBank::release(*hops_);  // a bank would delay its end
    }
    Message *message = message_;
    if (!contains_message()) [[unlikely]] {
        free_counted_block(this, sizeof(SharingEnvelope));
        message->release();
    } else if (message->let_go()) {
        free_counted_block(this, sizeof(InlineEnvelope) + message->size());
    }
}

}  // namespace motet
