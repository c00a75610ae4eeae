#include "core/cluster/membership/local_node.h"

namespace motet {

void LocalNode::forget_departed() {
    std::erase_if(departed_, [this](uint64_t uid) { return !state_.known(uid); });
}

Result<uint64_t> LocalNode::find_living(const Address &address) const {
    if (ended() || !own()) {
        return Status(Code::INVALID_STATE, "this node is not a member of a cluster");
    }
    const Member *member = state().living_at(address);
    return member ? Result<uint64_t>(member->uid()) : Status(Code::NOT_FOUND, address.text() + " is not a member");
}

bool LocalNode::is_target(uint64_t uid) const {
    return uid != self_.uid && departed_.count(uid) == 0 && unreachable_.count(uid) == 0;
}

std::vector<uint64_t> LocalNode::targets_among(std::vector<uint64_t> members) const {
    std::erase_if(members, [this](uint64_t uid) { return !is_target(uid); });
    return members;
}

std::optional<uint64_t> LocalNode::draw_target(const std::vector<uint64_t> &members) {
    constexpr int kTries = 8;  // nearly all members are targets, nearly always
    for (int i = 0; i < kTries && !members.empty(); ++i) {
        const uint64_t uid = members[random_.below(members.size())];
        if (is_target(uid)) {
            return uid;
        }
    }
    const std::vector<uint64_t> targets = targets_among(members);
    return targets.empty() ? std::nullopt : std::optional<uint64_t>(targets[random_.below(targets.size())]);
}

void LocalNode::send(uint64_t uid, const Body &body) {
    if (const Member *member = state_.find(uid)) {
        send(member->node.address, uid, body);
    }
}

void LocalNode::send(const Address &to, uint64_t uid, const Body &body) {
    want(SendPacket{to, encode(self_.uid, uid, body)});
}

void LocalNode::report_refusal(const Address &address, Code code, const std::string &text) {
    ClusterEvent event{ClusterEvent::Kind::join_refused};
    event.address = address;
    event.code = code;
    event.error = text;
    want(EmitEvent{std::move(event)});
}

void LocalNode::explain(Now now, std::string text) {
    constexpr size_t kMostInMinute = 50;
    std::erase_if(explained_, [now](const auto &line) { return now.mono - line.second >= 60 * kSecond; });
    if (explained_.size() < kMostInMinute && explained_.try_emplace(text, now.mono).second) {
        log(LogLevel::debug, std::move(text));
    }
}

void LocalNode::ignore(Now now, IgnoredPackets::Reason reason, const Address &from, const std::string &what) {
    // Late packets come from and to nodes that have just ended.
    const bool usual = reason == IgnoredPackets::Reason::not_for_us || reason == IgnoredPackets::Reason::not_a_member;
    if (std::optional<std::string> line = ignored_.add(reason, "from " + from.text() + ": " + what, now.mono)) {
        log(usual ? LogLevel::debug : LogLevel::warning, std::move(*line));
    }
}

}  // namespace motet
