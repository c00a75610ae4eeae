// KeptMessage is a message that a probe has received and keeps. Other functions describe messages in error messages.
#pragma once

#include <memory>
#include <string>

#include "core/local/message/message.h"
#include "core/local/message/type_table.h"

namespace motet {

class KeptMessage {
  public:
    explicit KeptMessage(const Envelope &envelope) : envelope_(envelope.copy()) {}
    ~KeptMessage();
    KeptMessage(const KeptMessage &) = delete;
    KeptMessage &operator=(const KeptMessage &) = delete;

    // Returns nullptr if there was no memory for it.
    const Envelope *envelope() const { return envelope_; }

    bool taken = false;  // by an expectation

  private:
    Envelope *const envelope_;
};

// Describes a type and a payload, as ASCII text, MessagePack or hexadecimal digits: test.Text {"text":"la"}.
std::string describe(const TypeTable &types, TypeId type, Bytes payload);

// Describes a message with its sender.
std::string describe(const TypeTable &types, const Envelope &envelope);

}  // namespace motet
