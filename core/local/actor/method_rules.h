// MethodRules decide whether an actor of a class with methods gets a message. core/features/contract implements them,
// because the declared schemas say what the methods are.
#pragma once

#include "core/base/status.h"
#include "core/local/message/message.h"
#include "core/local/message/post.h"
#include "core/local/message/types.h"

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

class MethodRules {
  public:
    // Returns whether a message can run from any sender, so that check() is not needed. It takes no lock after the
    // first one of its type. of_class: see PropsFields::class_type.
    virtual bool always_runs(TypeId of_class, const Envelope &message) const = 0;

    // is_outcome: the engine has made the message from the end of a post or task. Refusals: UNHANDLED, TYPE_MISMATCH,
    // INVALID_STATE (a stream was asked for one reply), UNTRUSTED.
    virtual CallCheck check(TypeId of_class, const Envelope &message, bool is_outcome) const = 0;

    // Returns TYPE_MISMATCH if a reply is the result of a method, and this node would not read what was written.
    virtual Status check_result(const Envelope &reply) const = 0;

    // Return whether a type is the call of a declared method, or its result.
    virtual bool is_call(TypeId type) const = 0;
    virtual bool is_result(TypeId type) const = 0;

    // Returns what this node says about a call with an idempotency key that it makes.
    virtual CallHashes hashes_of(std::string_view type, Bytes payload) const = 0;

    // Returns a hash that is the same for calls whose arguments have the same values.
    virtual uint64_t hash_of_arguments(std::string_view type, Bytes payload) const = 0;

  protected:
    ~MethodRules() = default;
};

// Returns how an error names a question of this type. rules: nullptr if the system has none.
inline const char *call_or_ask(const MethodRules *rules, TypeId type) {
    return type == types::post || (rules && rules->is_call(type)) ? "call" : "ask";
}

}  // namespace motet
