#include "core/cluster/membership/dead_members.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/host.h"

namespace motet {

Status DeadMembers::confirm(Now now, const UniqueAddress &instance) {
    Result<uint64_t> living = node_.find_living(instance.address);
    if (living.status().code() == Code::INVALID_STATE || (!living.ok() && instance.uid == 0)) {
        return std::move(living.status());
    }
    const Member *member = node_.state().find(instance.uid != 0 ? instance.uid : living.value());
    if (!member || !(member->node.address == instance.address)) {
        return Status(Code::NOT_FOUND,
                      instance.address.text() + " with uid " + std::to_string(instance.uid) + " is not a member");
    }
    if (member->node == node_.self()) {
        return Status(Code::INVALID, instance.address.text() + " is this node, which runs; expected another member");
    }
    if (!member->dead && node_.view().departed.count(member->uid()) == 0) {  // otherwise it has left in order
        mark(now, *member, "its process has ended");
    }
    return {};
}

void DeadMembers::mark(Now now, Member member, const char *proof) {
    constexpr size_t kNotifiedOfDeath = 16;
    member.dead = true;
    node_.state().apply(member, now.mono);
    node_.log(LogLevel::warning, member.node.address.text() + " is dead: " + proof);
    gossip_.send_to_some(kNotifiedOfDeath);
}

void DeadMembers::update(Now now) {
    follow_changes(now);
    std::erase_if(marked_, [this](uint64_t uid) { return !node_.state().find(uid); });
    std::vector<uint64_t> waiting;
    std::copy_if(marked_.begin(), marked_.end(), std::back_inserter(waiting),
                 [this](uint64_t uid) { return !node_.state().find(uid)->gone(); });
    // Without a recent quorum, the dead may have removed this node and admitted others that still run.
    if (!waiting.empty() && takeover_.is_up_to_date(now) && decides()) {
        downing_.declare_down(now, waiting, "all living members know that they are dead");
    }
}

void DeadMembers::follow_changes(Now now) {
    const ChangeLog &changes = node_.state().changes();
    while (followed_ != changes.count()) {
        std::vector<MemberRef> replaced;
        changes.each_since(std::exchange(followed_, changes.count()), [&](const MemberRef &member) {
            if (member->dead && marked_.insert(member->uid()).second) {
                takeover_.add_inactive(member->uid());
                node_.want(ReportDeath{member->node});
            } else if (!member->dead && is_next_instance_of(*member)) {
                replaced.push_back(member);
            }
            return true;
        });
        for (const MemberRef &member : replaced) {
            mark(now, *member, "this node has its address");
        }
    }
}

// Only this node knows that it holds the address now: another member may have admitted an old request to join. The
// address proves nothing in three cases:
//
// - A host name may have moved to this machine while the member still runs on another one.
// - This node listens elsewhere, for example behind NAT. Then it has bound nothing at the address.
// - A member that left or was downed may have closed its port while a handler still runs. It has not passed on its
// vote.
bool DeadMembers::is_next_instance_of(const Member &member) const {
    const UniqueAddress &self = node_.self();
    if (member.vote != Vote::successor || member.uid() == self.uid || !(member.node.address == self.address)) {
        return false;
    }
    return self.address.protocol == kIpcProtocol ||
           (is_numeric_host(self.address.host) && node_.settings().listens_at_address);
}

// Whether all living members have seen the present state, and this node is the first of them that is Up. Those that
// join must have seen it too, because a dead leader may have made them Up.
bool DeadMembers::decides() const {
    const View view = node_.view();
    const Member *first = nullptr;
    for (const Member *member : view.state.by_address()) {
        const uint64_t uid = member->uid();
        if (member->dead || member->status >= MemberStatus::exiting || view.departed.count(uid) != 0) {
            continue;
        }
        if (!view.reachable(uid) || !view.state.has_seen(uid)) {
            return false;
        }
        first = !first && member->full() ? member : first;
    }
    return first && first->uid() == view.self;
}

}  // namespace motet
