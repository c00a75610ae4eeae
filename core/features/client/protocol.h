// Encodes and decodes the messages between the clients of a cluster and its receptionists.
#pragma once

#include <optional>
#include <string_view>

#include "core/cluster/state/available_nodes.h"
#include "core/local/message/signals.h"

namespace motet {

struct ClientQuestion {
    uint64_t search = 0;  // chosen by the client; unique
    uint64_t change = 0;  // the last one that the client has received

    static constexpr std::string_view names[] = {"search", "change"};
    auto fields(auto use) { return use(search, change); }
};

struct ClientAnswer {
    uint64_t search = 0;
    uint64_t change = 0;
    Bytes state;  // as in an event; empty: unchanged

    static constexpr std::string_view names[] = {"search", "change", "state"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) { return use(search, change, state); }
};

ByteVector encode_question(const ClientQuestion &question);
ByteVector encode_answer(const ClientAnswer &answer);

// Returns the members of a state that are reachable and accept work. Returns nothing for other bytes.
std::optional<AvailableNodes::Nodes> decode_available(Bytes state);

}  // namespace motet
