// Encodes and decodes the messages between the clients of a cluster and its receptionists.
// Knows: the bytes. Must never know: when they are sent.
#pragma once

#include <optional>

#include "core/cluster/state/available_nodes.h"
#include "core/local/message/signals.h"

namespace motet {

struct ClientQuestion {
    uint64_t search = 0;  // chosen by the client; unique
    uint64_t change = 0;  // the last one that the client has received
};

struct ClientAnswer {
    uint64_t search = 0;
    uint64_t change = 0;
    Bytes state;  // as in an event; empty: unchanged
};

ByteVector encode_question(const ClientQuestion &question);
ByteVector encode_answer(const ClientAnswer &answer);

// Decode a message. Return nothing for other bytes. The state refers to the input.
std::optional<ClientQuestion> decode_question(Bytes bytes);
std::optional<ClientAnswer> decode_answer(Bytes bytes);

// Returns the members of a state that are reachable and accept work. Returns nothing for other bytes.
std::optional<AvailableNodes::Nodes> decode_available(Bytes state);

}  // namespace motet
