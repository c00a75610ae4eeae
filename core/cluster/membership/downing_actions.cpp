#include "core/cluster/membership/downing_actions.h"

#include <algorithm>

namespace motet {

void DowningActions::run(Now now, const View &found, bool misses_any) {
    carry_out(now, resolver_.step(now, found, !misses_any));
    gossip_.send_to(resolver_.doubted(now, found));
}

void DowningActions::on_lease(Now now, const View &found, bool granted) {
    carry_out(now, resolver_.lease_answered(now, found, granted));
}

void DowningActions::carry_out(Now now, const SplitBrainResolver::Step &step) {
    if (step.acquire) {
        node_.log(LogLevel::info, "split brain resolver: asks for the lease");
        node_.want(AcquireLease{});
    }
    if (step.release) {
        node_.want(ReleaseLease{});
    }
    if (!step.down.empty()) {
        declare_down(now, step.down, "split brain resolver, " + step.why);
    }
}

// A next instance that this node does not know may have inherited the vote of such a member. That vote ends here, or a
// side that misses the removal could count it later.
void DowningActions::declare_down(Now now, const std::vector<uint64_t> &uids, const std::string &why) {
    std::string names;
    for (const uint64_t uid : uids) {
        Member downed = *node_.state().find(uid);
        downed.status = MemberStatus::down;
        downed.vote = std::max(downed.vote, Vote::expired);
        names += (names.empty() ? "" : ", ") + downed.node.address.text();
        node_.state().apply(downed, now.mono);
        if (uid != node_.self().uid) {  // it may receive this, though this node receives nothing from it
            node_.send(uid, compose_tombstone(node_.state(), node_.cluster(), uid));
        }
    }
    node_.log(LogLevel::warning, why + ": declares down " + names);
    gossip_.send_to_all();
}

void DowningActions::on_refused(const Address &by, Code code) {
    const Member *member = node_.state().living_at(by, node_.self().uid);
    if (member && code == Code::QUARANTINED) {
        resolver_.excluded(member->uid());
    }
}

}  // namespace motet
