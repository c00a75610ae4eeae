// Encodes and decodes the messages between the clients of a cluster and its receptionists.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/cluster/state/available_nodes.h"
#include "core/local/message/signals.h"

namespace motet {

// A client has no part in the console of the cluster, so a member shows what goes wrong with its messages.
struct ClientProblem {
    std::string kind;
    std::string text;
    std::string group;
    std::string type;
    uint32_t age = 0;  // seconds

    static constexpr std::string_view names[] = {"kind", "text", "group", "type", "age"};
    auto fields(auto use) { return use(kind, text, group, type, age); }
};

struct ClientQuestion {
    uint64_t search = 0;  // chosen by the client, and unique; 0: a greeting, which needs no answer
    uint64_t change = 0;  // the last one that the client has received
    std::vector<ClientProblem> problems = {};

    static constexpr std::string_view names[] = {"search", "change", "problems"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) { return use(search, change, problems); }
};

struct ClientAnswer {
    uint64_t search = 0;
    uint64_t change = 0;
    Bytes state;  // as in an event; empty: unchanged

    // The search of the question, if the client lacks the rights of a member. If it may not even list the members, this
    // is the only field that is set.
    uint64_t untrusted = 0;

    static constexpr std::string_view names[] = {"search", "change", "state", "untrusted"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) { return use(search, change, state, untrusted); }
};

// Both keep only a few short problems, of the kinds that concern the cluster.
ByteVector encode_question(ClientQuestion question);
std::optional<ClientQuestion> decode_question(Bytes body);

ByteVector encode_answer(const ClientAnswer &answer);

// Returns the members of a state that are reachable and accept work. Returns nothing for other bytes.
// members: gets all that are not down, whether they are available or not.
std::optional<AvailableNodes::Nodes> decode_available(Bytes state, std::set<UniqueAddress> *members = nullptr);

}  // namespace motet
