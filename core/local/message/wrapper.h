// A wrapper is a message of the engine that contains another message, as the name of its type and its payload.
#pragma once

#include <optional>
#include <string_view>

#include "core/local/message/decode.h"
#include "core/local/message/type_table.h"

namespace motet {

constexpr bool contains_message(TypeId type) { return row_of_type(type).wrapper != Wrapper::none; }

// Only the input gate of an actor can take such a wrapper. It is not lost before then, because its sender keeps it.
constexpr bool is_for_gate(TypeId type) { return row_of_type(type).wrapper == Wrapper::for_gate; }

// The message inside a wrapper. Both views point into the payload of the wrapper.
struct WrappedMessage {
    std::string_view type;
    Bytes payload;

    static constexpr std::string_view names[] = {"type", "payload"};
    auto fields(auto use) { return use(type, payload); }
};

// Returns nothing if the wrapper is malformed. The check of a client's rights and the store both read it with this
// function, so that no wrapper can show one message to the first and another to the second.
inline std::optional<WrappedMessage> content_of_wrapper(Bytes wrapper) { return decode<WrappedMessage>(wrapper); }

}  // namespace motet
