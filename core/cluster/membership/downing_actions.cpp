#include "core/cluster/membership/downing_actions.h"

#include <algorithm>

namespace motet {

void DowningActions::run(Now now, const View &found, bool misses_any) {
    carry_out(now, resolver_.step(now, found, !misses_any));
    gossip_.send_to(resolver_.doubted(now, found));
    warn_if_stranded(now);
    links_.check(now, found);
    if (const std::vector<uint64_t> ends = links_.decide(now, found, resolver_.stable_after()); !ends.empty()) {
        declare_down(now, ends, "some members reach each other only through others");
    }
}

void DowningActions::on_heartbeat_reply(const Packet &packet, const HeartbeatReply &reply) {
    if (reply.subject == packet.from) {
        links_.on_answer(packet.from);
    }
}

// Returns the voters that are Down, if the others are too few to remove them.
std::vector<uint64_t> DowningActions::blocking_voters() const {
    const State &state = node_.state();
    if (!is_stranded(node_.settings().downing, state)) {
        return {};
    }
    std::vector<uint64_t> uids = state.members().uids();
    std::erase_if(uids, [&state](uint64_t uid) { return !state.find(uid)->gone() || !state.find(uid)->votes(); });
    return uids;
}

// Waits for a moment, in which another member may end these votes.
void DowningActions::warn_if_stranded(Now now) {
    constexpr Nanos kAfter = 10 * kSecond;
    constexpr Nanos kAgain = 60 * kSecond;
    const std::vector<uint64_t> voters = blocking_voters();
    warn_at_ = voters.empty() ? std::nullopt : std::optional(warn_at_.value_or(now.mono + kAfter));
    if (warn_at_ && now.mono >= *warn_at_) {
        warn_at_ = now.mono + kAgain;
        const std::string first = node_.state().find(voters.front())->node.address.text();
        node_.log(LogLevel::warning, "the members here are not a quorum without " + std::to_string(voters.size()) +
                                         " that are down, which may have formed another side; if no other side runs, "
                                         "continue with one `motet down " +
                                         first + "` (docs/membership.md)");
    }
}

void DowningActions::carry_out(Now now, const SplitBrainResolver::Step &step) {
    if (!step.down.empty()) {
        declare_down(now, step.down, "split brain resolver, " + step.why);
    } else if (!step.why.empty()) {  // why no member is declared down
        node_.log(LogLevel::warning, "split brain resolver: " + step.why);
    }
}

void DowningActions::declare_down(Now now, const std::vector<uint64_t> &uids, const std::string &why, bool ends_votes) {
    std::string names;
    for (const uint64_t uid : uids) {
        Member downed = *node_.state().find(uid);
        downed.status = MemberStatus::down;
        downed.vote_ended = downed.vote_ended || ends_votes;
        names += (names.empty() ? "" : ", ") + downed.node.address.text();
        node_.state().apply(downed, now.mono);
        if (uid != node_.self().uid) {  // it may receive this, though this node receives nothing from it
            node_.send(uid, compose_tombstone(node_.state(), node_.cluster(), uid));
        }
    }
    node_.log(LogLevel::warning, why + ": declares down " + names);
    gossip_.send_to_all();
}

Status DowningActions::declare_down_by_hand(Now now, const Address &address) {
    Result<uint64_t> living = node_.find_living(address);
    if (living.status().code() == Code::INVALID_STATE) {
        return std::move(living.status());
    }
    std::vector<uint64_t> uids = blocking_voters();
    if (std::none_of(uids.begin(), uids.end(),
                     [&](uint64_t uid) { return node_.state().find(uid)->node.address == address; })) {
        uids.clear();
    }
    if (uids.empty() && !living.ok()) {
        return std::move(living.status());
    }
    declare_down(now, uids.empty() ? std::vector{living.value()} : uids, "this node was told to do so", true);
    return {};
}

void DowningActions::on_refused(const Address &by, Code code) {
    const Member *member = node_.state().living_at(by, node_.self().uid);
    if (member && code == Code::QUARANTINED) {
        resolver_.excluded(member->uid());
    }
}

}  // namespace motet
