#include "core/features/client/protocol.h"

#include <msgpack.hpp>
#include <set>

#include "core/cluster/state/state.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

// The parts of a ClusterState that a client needs.
struct StateMember {
    std::string_view address;
    uint64_t uid = 0;
    std::string_view status;
    std::vector<std::string> roles;

    static constexpr std::string_view names[] = {"address", "uid", "status", "roles"};
    auto fields(auto use) { return use(address, uid, status, roles); }
};

struct StateMembers {
    std::vector<StateMember> members;
    std::vector<std::string_view> unreachable;

    static constexpr std::string_view names[] = {"members", "unreachable"};
    auto fields(auto use) { return use(members, unreachable); }
};

}  // namespace

ByteVector encode_question(const ClientQuestion &question) { return encode_fields(question); }

ByteVector encode_answer(const ClientAnswer &answer) {
    return answer.state.empty() ? encode_question({answer.search, answer.change}) : encode_fields(answer);
}

std::optional<AvailableNodes::Nodes> decode_available(Bytes state) {
    auto read = decode<StateMembers>(
        state,
        {.depth = 8, .array = kMaxMembers, .map = kMaxMembers * kMaxRoles, .text = 1024, .binary = 0, .extension = 0});
    if (!read) {
        return std::nullopt;
    }
    const std::set<std::string_view> unreachable(read->unreachable.begin(), read->unreachable.end());
    AvailableNodes::Nodes nodes;
    for (StateMember &member : read->members) {
        const std::optional<MemberStatus> status = status_of(member.status);
        Result<Address> address = Address::parse(member.address);
        if (!status || !address.ok()) {
            return std::nullopt;
        }
        if (takes_work(*status) && !unreachable.contains(member.address)) {
            nodes.emplace(UniqueAddress{std::move(address.value()), member.uid}, std::move(member.roles));
        }
    }
    return nodes;
}

}  // namespace motet
