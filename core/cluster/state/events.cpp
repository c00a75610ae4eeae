#include "core/cluster/state/events.h"

#include <algorithm>

#include "core/cluster/state/reachability.h"

namespace motet {

namespace {

using EventKind = ClusterEvent::Kind;

EventKind kind_of(MemberStatus status) {
    switch (status) {
    case MemberStatus::joining:
        return EventKind::member_joined;
    case MemberStatus::weakly_up:
        return EventKind::member_weakly_up;
    case MemberStatus::up:
        return EventKind::member_up;
    case MemberStatus::preparing_for_shutdown:
        return EventKind::member_preparing_for_shutdown;
    case MemberStatus::ready_for_shutdown:
        return EventKind::member_ready_for_shutdown;
    case MemberStatus::leaving:
        return EventKind::member_left;
    case MemberStatus::exiting:
        return EventKind::member_exited;
    case MemberStatus::down:
        return EventKind::member_downed;
    case MemberStatus::removed:
        break;
    }
    return EventKind::member_removed;
}

void sort_by_address(std::vector<MemberRef> &members) {
    std::sort(members.begin(), members.end(), [](const MemberRef &a, const MemberRef &b) { return a->node < b->node; });
}

ClusterEvent leader_event(const std::optional<Address> &leader) {
    ClusterEvent event{EventKind::leader_changed};
    event.address = leader;
    return event;
}

ClusterEvent role_leader_event(const std::string &role, const std::optional<Address> &leader) {
    ClusterEvent event{EventKind::role_leader_changed};
    event.role = role;
    event.address = leader;
    return event;
}

ClusterEvent data_event(const Member &member, std::vector<std::string> keys) {
    ClusterEvent event{EventKind::member_data_changed, member};
    event.keys = std::move(keys);
    return event;
}

}  // namespace

std::vector<ClusterEvent> EventSource::update(const View &view, const std::set<uint64_t> &unreachable) {
    std::vector<ClusterEvent> events;
    std::vector<MemberRef> changed;
    view.state.changes().each_since(reported_changes_, [&changed](const MemberRef &member) {
        changed.push_back(member);
        return true;
    });
    reported_changes_ = view.state.changes().count();
    reserved_data_changed_ = false;
    sort_by_address(changed);
    report_removed(changed, events);
    report_statuses(changed, events);
    report_reachability(unreachable, events);
    report_leaders(view, changed, events);
    for (ClusterEvent &event : events) {
        event.member.motet_version = motet_version_in(event.member.data);
    }
    return events;
}

void EventSource::report_leaders(const View &view, const std::vector<MemberRef> &changed,
                                 std::vector<ClusterEvent> &events) {
    const auto address_of_leader = [&](std::string_view role) {
        const std::optional<uint64_t> uid = leader_of(view, role);
        return uid ? std::optional<Address>(view.state.find(*uid)->node.address) : std::nullopt;
    };
    if (std::optional<Address> leader = address_of_leader({}); !(leader == leader_)) {
        leader_ = leader;
        events.push_back(leader_event(leader));
    }
    std::set<std::string> roles;
    for (const MemberRef &member : changed) {
        roles.insert(member->roles.begin(), member->roles.end());
    }
    for (const auto &[role, leader] : role_leaders_) {
        roles.insert(role);
    }
    for (const std::string &role : roles) {
        const std::optional<Address> leader = address_of_leader(role);
        const auto known = role_leaders_.find(role);
        if (leader == (known == role_leaders_.end() ? std::nullopt : std::optional<Address>(known->second))) {
            continue;
        }
        events.push_back(role_leader_event(role, leader));
        if (leader) {
            role_leaders_[role] = *leader;
        } else {
            role_leaders_.erase(role);
        }
    }
}

void EventSource::report_removed(const std::vector<MemberRef> &changed, std::vector<ClusterEvent> &events) {
    for (const MemberRef &now : changed) {
        if (now->removed()) {
            report_removal(now->uid(), events);
        }
    }
}

void EventSource::report_removal(uint64_t uid, std::vector<ClusterEvent> &events) {
    if (const MemberVersion *before = reported_.find(uid)) {
        Member member = *before;
        member.status = MemberStatus::removed;
        member.motet_version = motet_version_in(member.data);
        events.push_back({EventKind::member_removed, std::move(member), before->status});
        unreachable_.erase(uid);
        reported_.erase(uid);
    }
}

std::vector<ClusterEvent> EventSource::begin_again(uint64_t self) {
    std::vector<ClusterEvent> events;
    report_removal(self, events);
    reported_changes_ = 0;
    for (const MemberRef &member : reported_) {
        earlier_.insert(member->uid());
    }
    return events;
}

std::vector<ClusterEvent> EventSource::forget_ended(const State &state,
                                                    const std::function<bool(uint64_t)> &may_still_come) {
    std::vector<ClusterEvent> events;
    std::erase_if(earlier_, [&](uint64_t uid) {
        const bool has_ended = !state.find(uid) && !may_still_come(uid);
        if (has_ended) {
            report_removal(uid, events);
        }
        return has_ended || state.find(uid);
    });
    return events;
}

void EventSource::report_statuses(const std::vector<MemberRef> &changed, std::vector<ClusterEvent> &events) {
    for (const MemberRef &member : changed) {
        if (member->removed()) {
            continue;
        }
        const MemberVersion *before = reported_.find(member->uid());
        if (!before || before->status != member->status) {
            events.push_back({kind_of(member->status), *member,
                              before ? std::optional<MemberStatus>(before->status) : std::nullopt});
        }
        report_data(before, *member, events);
        reported_.put(member);
    }
}

// The data of a member that is down end with it. Its status reports that.
void EventSource::report_data(const Member *before, const Member &member, std::vector<ClusterEvent> &events) {
    if (member.gone()) {
        return;
    }
    const MemberData none;
    std::vector<std::string> keys = changed_keys(before ? before->data : none, member.data);
    if (std::erase_if(keys, is_reserved_key) > 0 && before) {
        reserved_data_changed_ = true;
    }
    if (!keys.empty()) {
        events.push_back(data_event(member, std::move(keys)));
    }
}

void EventSource::report_reachability(const std::set<uint64_t> &unreachable, std::vector<ClusterEvent> &events) {
    const auto report = [&](const std::set<uint64_t> &now, const std::set<uint64_t> &before, EventKind kind) {
        std::vector<MemberRef> changed;
        for (const MemberRef &member : reported_) {
            if (now.count(member->uid()) != 0 && before.count(member->uid()) == 0) {
                changed.push_back(member);
            }
        }
        sort_by_address(changed);
        for (const MemberRef &member : changed) {
            events.push_back({kind, *member, member->status});
        }
    };
    if (unreachable_ != unreachable) {
        report(unreachable, unreachable_, EventKind::member_unreachable);
        report(unreachable_, unreachable, EventKind::member_reachable);
        unreachable_ = unreachable;
    }
}

ClusterSnapshot EventSource::snapshot() const {
    ClusterSnapshot snapshot;
    std::vector<MemberRef> members(reported_.begin(), reported_.end());
    sort_by_address(members);
    for (const MemberRef &member : members) {
        snapshot.members.push_back(*member);
        snapshot.members.back().motet_version = motet_version_in(member->data);
        std::erase_if(snapshot.members.back().data, [](const auto &entry) { return is_reserved_key(entry.first); });
    }
    snapshot.unreachable = unreachable_;
    snapshot.leader = leader_;
    snapshot.role_leaders = role_leaders_;
    return snapshot;
}

std::string in_words(const ClusterEvent &event) {
    const std::string who = event.member.node.address.text();
    switch (event.kind) {
    case EventKind::member_joined:
        return who + " joins the cluster";
    case EventKind::member_up:
        return who + " is up";
    case EventKind::member_left:
        return who + " leaves the cluster";
    case EventKind::member_downed:
        return who + " was declared down";
    case EventKind::member_removed:
        return who + (event.previous == MemberStatus::exiting ? " has left the cluster" : " was removed");
    case EventKind::member_unreachable:
        return who + " cannot be reached";
    case EventKind::member_reachable:
        return who + " can be reached again";
    default:
        return "";
    }
}

std::string Suspicion::reason() const {
    return "nothing was received from it for " + std::to_string(silence_ms) +
           " ms, neither by its monitor nor through other members";
}

const Member *ClusterSnapshot::own() const {
    const auto found = std::find_if(members.begin(), members.end(), [this](const Member &m) { return m.node == self; });
    return found == members.end() ? nullptr : &*found;
}

const Member *ClusterSnapshot::find(const Address &address) const {
    const Member *found = nullptr;
    for (const Member &member : members) {
        if (member.node.address == address && (!found || found->gone())) {
            found = &member;
        }
    }
    return found;
}

std::vector<Suspicion> ClusterSnapshot::suspicions() const {
    std::map<uint64_t, const Member *> by_uid;
    for (const Member &member : members) {
        by_uid[member.uid()] = &member;
    }
    std::vector<Suspicion> suspicions;
    for (const Member &observer : members) {
        for (const SuspicionRecord &suspicion : observer.suspicions) {
            const auto subject = by_uid.find(suspicion.subject);
            if (subject != by_uid.end() && stands(suspicion, *subject->second)) {
                suspicions.push_back({observer.node.address, subject->second->node.address, suspicion.silence_ms});
            }
        }
    }
    return suspicions;
}

std::vector<ClusterEvent> events_leading_to(const ClusterSnapshot &snapshot) {
    std::vector<ClusterEvent> events;
    for (const Member &member : snapshot.members) {
        events.push_back({kind_of(member.status), member, std::nullopt});
        if (!member.data.empty()) {
            events.push_back(data_event(member, changed_keys({}, member.data)));
        }
    }
    for (const Member &member : snapshot.members) {
        if (snapshot.unreachable.count(member.uid()) != 0) {
            events.push_back({EventKind::member_unreachable, member, member.status});
        }
    }
    if (snapshot.leader) {
        events.push_back(leader_event(snapshot.leader));
    }
    for (const auto &[role, leader] : snapshot.role_leaders) {
        events.push_back(role_leader_event(role, leader));
    }
    return events;
}

std::optional<ClusterEvent> ConvergenceWatch::update(Nanos now, const View &view) {
    std::vector<Address> blockers;
    if (converged(view)) {
        blocked_since_.reset();
    } else {
        blocked_since_ = blocked_since_.value_or(now);
        if (now - *blocked_since_ < kPatience || now < next_tick_) {
            return std::nullopt;
        }
        next_tick_ = now + kSecond;
        for (const uint64_t uid : convergence_blockers(view)) {
            blockers.push_back(view.state.find(uid)->node.address);
        }
    }
    if (blockers == named_) {
        return std::nullopt;
    }
    named_ = blockers;
    ClusterEvent event{EventKind::convergence_blocked};
    event.blockers = std::move(blockers);
    return event;
}

}  // namespace motet
