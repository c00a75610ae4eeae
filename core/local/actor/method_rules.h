// MethodRules decide whether an actor of a class with methods gets a message. core/features/contract implements them,
// because the declared schemas say what the methods are.
#pragma once

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

class MethodRules {
  public:
    // Returns whether a message of this type can run from any sender, so that check() is not needed. It takes no
    // lock after the first time. of_class: see PropsFields::class_type.
    virtual bool always_runs(TypeId of_class, TypeId type) const = 0;

    // Returns why a message must not run. is_outcome: the engine has made it from the end of a post or task.
    // Errors: UNHANDLED, INVALID_STATE (a stream was asked for one reply), UNTRUSTED.
    virtual Status check(TypeId of_class, const Envelope &message, bool is_outcome) const = 0;

    // Returns whether a type is the result of a declared method.
    virtual bool is_result(TypeId type) const = 0;

  protected:
    ~MethodRules() = default;
};

}  // namespace motet
