#include "core/cluster/membership/admission.h"

#include "core/base/assertion.h"
#include "core/cluster/membership/gossip.h"

namespace motet {

static std::string protocol_mismatch(uint32_t theirs) {
    return "it speaks version " + std::to_string(theirs) + " of the cluster protocol, not " +
           std::to_string(kClusterProtocol);
}

// Returns whether an earlier member of an instance has ended for good.
static bool was_downed_by_hand(const State &state, uint64_t joiner) {
    for (uint64_t uid = instance_of(joiner); uid != joiner; uid += kNextMember) {
        if (const Member *earlier = state.known(uid); earlier && earlier->vote_ended) {
            return true;
        }
    }
    return false;
}

bool Admission::check_hello(Now now, const Packet &packet, const Address &from, const Hello &hello) {
    const std::string &system = node_.self().address.system;
    if (hello.system != system) {
        refuse(now, packet, from, Code::JOIN_REFUSED, "its system is called " + hello.system + ", not " + system);
        return false;
    }
    if (hello.protocol != kClusterProtocol) {
        refuse(now, packet, from, Code::VERSION_MISMATCH, protocol_mismatch(hello.protocol));
        return false;
    }
    return true;
}

void Admission::on_join(Now now, const Packet &packet, const Address &from, const Join &join) {
    if (!node_.own()) {
        node_.send(from, packet.from, Offer{false, node_.cluster()});
        return;
    }
    if (join.protocol != kClusterProtocol) {
        refuse(now, packet, from, Code::VERSION_MISMATCH, protocol_mismatch(join.protocol));
        return;
    }
    if (Status status = check(join.joiner, from); !status.ok()) {
        refuse(now, packet, from, status.code(), status.message());
        return;
    }
    const bool is_new = !node_.state().find(packet.from);
    if (is_new && !check_configuration(now, packet, from, join)) {
        return;
    }
    if (is_new && join.joiner.data.contains(kTypesKey)) {
        node_.want(VetJoiner{packet, from});
    } else {
        admit(now, packet, from, join.joiner);
    }
}

// The cluster may have changed since the request.
void Admission::on_vetted(Now now, const VetJoiner &request, const Status &decision) {
    MOTET_ASSERT(node_.own());
    const Member &joiner = std::get<Join>(request.packet.body).joiner;
    const Status checked = check(joiner, request.from);
    const Status &status = checked.ok() && !node_.state().find(joiner.uid()) ? decision : checked;
    if (status.ok()) {
        admit(now, request.packet, request.from, joiner);
    } else {
        refuse(now, request.packet, request.from, status.code(), status.message());
    }
}

void Admission::admit(Now now, const Packet &packet, const Address &from, const Member &joiner) {
    node_.explain(now, "this node admits " + from.text());
    add(now, joiner);
    node_.send(from, packet.from,
               compose_welcome(node_.state(), node_.cluster(), packet.from, takeover_.may_still_act(now)));
}

Status Admission::check(const Member &joiner, const Address &from) const {
    const State &state = node_.state();
    if (!(joiner.node.address == from)) {
        return Status(Code::JOIN_REFUSED,
                      "it calls itself " + joiner.node.address.text() + " but speaks from " + from.text());
    }
    const Member *known = state.find(joiner.uid());
    if (state.was_removed(joiner.uid()) || (known && known->gone())) {
        return Status(Code::QUARANTINED, "this instance of it was declared down or has left; it must be restarted");
    }
    if (!known && node_.table() && was_downed_by_hand(state, joiner.uid())) {
        return Status(Code::STOPPED, "an operator has declared this process down; it must be restarted");
    }
    if (!known && is_ending(state.members())) {
        return Status(Code::JOIN_REFUSED, "the whole cluster prepares for its shutdown");
    }
    if (!known && state.members().size() >= kMaxMembers) {
        return Status(Code::JOIN_REFUSED, "the cluster has " + std::to_string(kMaxMembers) + " members, the limit");
    }
    return {};
}

bool Admission::check_configuration(Now now, const Packet &packet, const Address &from, const Join &join) {
    const Difference differs = difference(join.requirements, node_.settings().requirements);
    if (!differs.fatal.empty()) {
        refuse(now, packet, from, Code::INCOMPATIBLE, "its configuration does not fit: " + differs.fatal);
        return false;
    }
    if (!differs.logged.empty()) {
        warn(now, "the configuration of " + from.text() + " differs: " + differs.logged);
        node_.send(from, packet.from, Offer{true, node_.cluster(), differs.logged});
    }
    return true;
}

void Admission::add(Now now, const Member &joiner) {
    if (node_.state().find(joiner.uid())) {
        return;
    }
    Member member;
    member.node = joiner.node;
    member.roles = joiner.roles;
    member.version = joiner.version;
    member.decision_ms = joiner.decision_ms;
    member.data = joiner.data;
    member.observed = joiner.observed;
    node_.state().apply(member, now.mono);
}

void Admission::warn(Now now, const std::string &text) {
    if (const std::optional<std::string> more = differences_logged_.admit(now.mono)) {
        node_.log(LogLevel::warning, text + *more);
    }
}

void Admission::refuse(Now now, const Packet &packet, const Address &from, Code code, const std::string &reason) {
    const std::string text = from.text() + " may not join: " + reason;
    if (const std::optional<std::string> more = refusals_logged_.admit(now.mono)) {
        node_.log(LogLevel::warning, text + *more);
        node_.report_refusal(from, code, text);
    }
    node_.send(from, packet.from, Refusal{code, reason});
}

}  // namespace motet
