#include "core/features/client/protocol.h"

#include <algorithm>
#include <msgpack.hpp>
#include <set>

#include "core/base/problem_kind.h"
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

struct UnchangedAnswer {
    static constexpr std::string_view names[] = {"search", "change", "untrusted"};
};

void limit_problems(std::vector<ClientProblem> &problems) {
    constexpr size_t kMaxOfClient = 3;
    std::erase_if(problems,
                  [](const ClientProblem &each) { return !traits_of(problem_kind_named(each.kind)).is_from_clients; });
    problems.resize(std::min(problems.size(), kMaxOfClient));
    for (ClientProblem &each : problems) {
        each.text = each.text.substr(0, 1000);
        each.group = each.group.substr(0, 200);
        each.type = each.type.substr(0, 200);
    }
}

}  // namespace

ByteVector encode_question(ClientQuestion question) {
    limit_problems(question.problems);
    return encode_body<ClientQuestion>(question.search, question.change, [&](BodyPacker &packer) {
        packer.pack_array(static_cast<uint32_t>(question.problems.size()));
        for (ClientProblem &each : question.problems) {
            each.fields([&](const auto &...values) { pack_body<ClientProblem>(packer, values...); });
        }
    });
}

std::optional<ClientQuestion> decode_question(Bytes body) {
    std::optional<ClientQuestion> question = decode<ClientQuestion>(body, {.array = 100});
    if (question) {
        limit_problems(question->problems);
    }
    return question;
}

ByteVector encode_answer(const ClientAnswer &answer) {
    return answer.state.empty() ? encode_body<UnchangedAnswer>(answer.search, answer.change, answer.untrusted)
                                : encode_fields(answer);
}

std::optional<AvailableNodes::Nodes> decode_available(Bytes state, std::set<UniqueAddress> *members) {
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
        if (members && *status != MemberStatus::down) {
            members->insert({address.value(), instance_of(member.uid)});
        }
        if (takes_work(*status) && !unreachable.contains(member.address)) {
            nodes.emplace(UniqueAddress{std::move(address.value()), instance_of(member.uid)}, std::move(member.roles));
        }
    }
    return nodes;
}

}  // namespace motet
