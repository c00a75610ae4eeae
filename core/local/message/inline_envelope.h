// InlineEnvelope is the usual envelope: the message is in the same block of memory. The code for the most frequent
// case, a message to an actor, is here. All other code calls Envelope::make().
#pragma once

#include <new>

#include "core/base/block_pool.h"
#include "core/base/ref_bank.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/message.h"

namespace motet {

// The message begins in the padding at the end of the envelope.
class InlineEnvelope final : public Envelope {
  public:
    // See Envelope::make().
    static Envelope *make(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
        if (payload.size() >= kLargePayload) [[unlikely]] {
            return make_large(type, payload, sender, trace);
        }
        void *block = allocate_counted_block(sizeof(InlineEnvelope) + payload.size());
        if (!block) [[unlikely]] {
            return nullptr;
        }
        if (sender) {
            RefBank::retain(*sender);
        }
        return new (block) InlineEnvelope(type, payload, sender, trace);
    }

  private:
    friend class Message;
    static Envelope *make_large(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace);
    InlineEnvelope(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace)
        : Envelope(message_, sender, trace), message_(type, payload, true) {}

    Message message_;
};

static_assert(sizeof(InlineEnvelope) + 16 <= 88, "a queued message of 16 bytes fits in 88");

}  // namespace motet
