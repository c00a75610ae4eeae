// MethodRules are all that actors and asks know about classes with methods. core/call and core/features/contract
// implement them, because the declared schemas say what the methods are.
#pragma once

#include <string_view>

#include "core/base/status.h"
#include "core/local/actor/ask/ask_wrapper.h"
#include "core/local/message/message.h"
#include "core/local/message/wrapper.h"

namespace motet {

class Ask;

class MethodRules {
  public:
    // ---- For the receiver

    // Returns whether a message can run from any sender, so that admit() is not needed. It takes no lock after the
    // first one of its type. of_class: see PropsFields::class_type.
    virtual bool always_runs(TypeId of_class, const Envelope &message) const = 0;

    // Returns why a message must not run, or no error.
    virtual Status admit(TypeId of_class, const Envelope &message) const = 0;

    // Sends a message back to its caller after Reason::given_back. Returns false unless that is an ask.
    virtual bool give_back(const Envelope &message, const Status &why, const ActorRef &by) const MOTET_OUTWARD = 0;

    // Returns why an actor without an input gate cannot take a message; see is_for_gate().
    virtual std::string_view why_needs_gate() const = 0;

    // Return whether a type is the call of a declared method, or its result.
    virtual bool is_call(TypeId type) const = 0;
    virtual bool is_result(TypeId type) const = 0;

    // ---- For the caller

    // Is offered each ask that has a scope or is for a gate, before it is open. It can replace the question.
    virtual Ptr<AskWrapper> wrap(Ask &ask, Envelope *&question, AskScope *scope) const = 0;

    // Returns true if it sends the question of an ask without a wrapper again after this failure.
    virtual bool repeats(Ask &ask, const Envelope &failure) const = 0;

    // Returns whether the caller waits until a handler has run. Otherwise a gate only confirms the question.
    virtual bool awaits_handler(const Envelope &question) const = 0;

    // Returns TYPE_MISMATCH if a reply is the result of a method, and this node would not read what was written.
    virtual Status check_result(const Envelope &reply) const = 0;

  protected:
    ~MethodRules() = default;
};

// Returns how an error names a question of this type. rules: nullptr if the system has none.
inline const char *call_or_ask(const MethodRules *rules, TypeId type) {
    return is_for_gate(type) || (rules && rules->is_call(type)) ? "call" : "ask";
}

}  // namespace motet
