// PlainMessage is a Document for a message outside of a class. Unlike the others, it has a type and errors of its own.
#pragma once

#include <memory>

#include "core/classes/value.h"
#include "core/local/actor/system.h"

namespace motet::classes {

// What a Document needs before it is constructed.
struct PlainMessageParts {
    Ptr<System> system;  // owns the schema
    TypeId type = 0;
    FirstError errors;
    bool is_lent = false;  // to a handler, so the program must not free it
};

class PlainMessage final : public PlainMessageParts, public Document {
  public:
    // name: of the type; nullptr: that of from. from: nullptr, or the message to copy. Errors stick to the result.
    static std::unique_ptr<PlainMessage> make(System &system, const char *name, const Envelope *from);

    // Returns one that has only this error.
    static std::unique_ptr<PlainMessage> failed(Status error);

    // Returns nullptr unless the value is a whole plain message.
    static PlainMessage *of(Value *value);

    // Returns the payload, which is valid until the next use. Errors: the first one so far, or that of check().
    Result<Bytes> checked_payload();

  private:
    PlainMessage(const contract::Schema &schema, Bytes payload) : Document(schema, errors, payload) {}
};

}  // namespace motet::classes
