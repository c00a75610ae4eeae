// CallRules are the part of the MethodRules that needs no schema: posts, idempotency keys, and calls that wait for
// another release. core/features/contract adds the rest.
#pragma once

#include "core/call/post.h"
#include "core/local/actor/method_rules.h"

namespace motet {

// Whether a message runs on this node, and if not, what becomes of it.
struct CallCheck {
    enum class Wait : uint8_t {
        no,
        briefly,   // no release is known to understand it, but the news of one can still be on its way
        for_host,  // of a release that understands it
    };
    Status refusal = {};
    Wait wait = Wait::no;
};

class CallRules : public MethodRules {
  public:
    // is_outcome: the engine has made the message from the end of a post or task. Refusals: UNHANDLED, TYPE_MISMATCH,
    // INVALID_STATE (a stream was asked for one reply), UNTRUSTED.
    virtual CallCheck check(TypeId of_class, const Envelope &message, bool is_outcome) const = 0;

    // Returns what this node says about a call with an idempotency key that it makes.
    virtual CallHashes hashes_of(std::string_view type, Bytes payload) const = 0;

    // Returns a hash that is the same for calls whose arguments have the same values.
    virtual uint64_t hash_of_arguments(std::string_view type, Bytes payload) const = 0;

    Status admit(TypeId of_class, const Envelope &message) const final;
    bool give_back(const Envelope &message, const Status &why, const ActorRef &by) const final;
    std::string_view why_needs_gate() const final { return "only a durable class accepts posts and idempotency keys"; }
    Ptr<AskWrapper> wrap(Ask &ask, Envelope *&question, AskScope *scope) const final;
    bool repeats(Ask &ask, const Envelope &failure) const final;
    bool awaits_handler(const Envelope &question) const final;

  protected:
    ~CallRules() = default;
};

}  // namespace motet
