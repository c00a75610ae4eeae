#include "core/cluster/membership/dead_members.h"

#include <utility>

#include "core/base/assertion.h"
#include "core/base/host.h"

namespace motet {

Status DeadMembers::confirm(Now now, const UniqueAddress &instance) {
    Result<uint64_t> living = node_.find_living(instance.address);
    if (living.status().code() == Code::INVALID_STATE || (!living.ok() && instance.uid == 0)) {
        return std::move(living.status());
    }
    const bool is_living = living.ok() && (instance.uid == 0 || instance_of(living.value()) == instance.uid);
    const Member *member = node_.state().find(is_living ? living.value() : instance.uid);
    if (!member || !(member->node.address == instance.address)) {
        return Status(Code::NOT_FOUND,
                      instance.address.text() + " with uid " + std::to_string(instance.uid) + " is not a member");
    }
    if (member->node == node_.self()) {
        return Status(Code::INVALID, instance.address.text() + " is this node, which runs; expected another member");
    }
    if (member->gone()) {  // it may be removed already, so it must get no successor
        node_.state().mark_inactive(member->uid());
    } else if (node_.view().departed.count(member->uid()) == 0) {  // otherwise it has left in order
        declare_down(now, *member, "its process has ended");
    }
    return {};
}

void DeadMembers::declare_down(Now now, Member member, const char *proof) {
    constexpr size_t kNotified = 16;
    if (proof) {
        member.dead = true;
        node_.log(LogLevel::warning, member.node.address.text() + " is dead: " + proof);
    }
    member.status = MemberStatus::down;
    node_.state().apply(member, now.mono);
    gossip_.send_to_some(kNotified);
}

void DeadMembers::update(Now now) {
    MOTET_ASSERT(node_.own());
    const State &state = node_.state();
    while (const Member *previous = state.living_at(node_.self().address, node_.self().uid)) {
        declare_down(now, *previous, address_proves_the_end_of(*previous) ? "this node has its address" : nullptr);
    }
    state.changes().each_since(std::exchange(followed_, state.changes().count()), [&](const MemberRef &member) {
        if (member->dead && marked_.insert(member->uid()).second) {
            node_.state().mark_inactive(member->uid());
            node_.want(ReportDeath{member->node});
        }
        return true;
    });
    std::erase_if(marked_, [&state](uint64_t uid) { return !state.find(uid); });
    // Without a recent quorum, the dead may have removed this node and admitted others that still run.
    for (const uint64_t uid : marked_) {
        const Member &dead = *state.find(uid);
        const Member *next = state.living_at(dead.node.address);
        if (next && dead.successor == 0 && dead.votes() && takeover_.is_up_to_date(now)) {
            Member inherited = dead;
            inherited.successor = next->uid();
            node_.state().apply(inherited, now.mono);
        }
    }
}

// Only this node knows that it holds the address now: another member may have admitted an old request to join. The
// address proves nothing in four cases:
//
// - A host name may have moved to this machine while the member still runs on another one.
// - This node listens elsewhere, for example behind NAT. Then it has bound nothing at the address.
// - A member that leaves may have closed its port while a handler still runs.
// - The member is an earlier one of this very process.
bool DeadMembers::address_proves_the_end_of(const Member &member) const {
    const Address &own = node_.self().address;
    return member.status < MemberStatus::leaving && instance_of(member.uid()) != instance_of(node_.self().uid) &&
           (own.protocol == kIpcProtocol || (is_numeric_host(own.host) && node_.settings().listens_at_address));
}

}  // namespace motet
