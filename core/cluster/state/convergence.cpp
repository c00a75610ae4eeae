#include "core/cluster/state/convergence.h"

#include <algorithm>

namespace motet {

namespace {

bool conditions_met(const View &view, const UpConditions &conditions) {
    const Members &members = view.state.members();
    if (members.size() < conditions.min_members) {
        return false;
    }
    return std::all_of(
        conditions.min_members_by_role.begin(), conditions.min_members_by_role.end(), [&](const auto &wanted) {
            const auto has = [&](const MemberRef &member) { return member->has_role(wanted.first); };
            return static_cast<size_t>(std::count_if(members.begin(), members.end(), has)) >= wanted.second;
        });
}

// The others wait for no such member: it has sent a leave notice, or another process has its address.
bool has_ended(const View &view, const Member &member) {
    return view.departed.count(member.uid()) != 0 || view.state.living_at(member.node.address, member.uid());
}

Member with_status(const Member &member, MemberStatus status) {
    Member next = member;
    next.status = status;
    return next;
}

// Calls visit for each member that keeps the cluster from converging, until one call returns false. Returns whether all
// returned true.
template <typename Visit> bool each_blocker(const View &view, Visit visit) {
    const State &state = view.state;
    const auto pass = [&](uint64_t uid, bool reachable) {
        const Member *member = state.find(uid);
        if (!member || member->status >= MemberStatus::exiting || view.departed.count(uid) != 0) {
            return true;
        }
        const bool must_see = state.any_full() ? member->full() : member->arriving();
        return (reachable && !must_see) || visit(uid);
    };
    const auto &unreachable = view.unreachable;
    return state.each_unaware([&](uint64_t uid) { return pass(uid, view.reachable(uid)); }) &&
           std::all_of(unreachable.begin(), unreachable.end(),
                       [&](uint64_t uid) { return !state.has_seen(uid) || pass(uid, false); });
}

}  // namespace

std::vector<uint64_t> convergence_blockers(const View &view) {
    std::vector<uint64_t> blockers;
    each_blocker(view, [&blockers](uint64_t uid) {
        blockers.push_back(uid);
        return true;
    });
    std::sort(blockers.begin(), blockers.end());
    return blockers;
}

bool converged(const View &view) {
    return each_blocker(view, [](uint64_t) { return false; });
}

bool is_ending(const Members &members) {
    return std::any_of(members.begin(), members.end(), [](const MemberRef &member) { return member->ending(); });
}

std::optional<uint64_t> leader_of(const View &view, std::string_view role) {
    std::optional<uint64_t> first_other;
    for (const Member *member : view.state.by_address()) {
        const bool is_here =
            !member->gone() && view.reachable(member->uid()) && view.departed.count(member->uid()) == 0;
        if (!is_here || (!role.empty() && !member->has_role(role))) {
            continue;
        }
        if (member->full()) {
            return member->uid();
        }
        first_other = first_other.value_or(member->uid());
        if (!view.state.any_full()) {
            break;
        }
    }
    return first_other;
}

std::vector<Member> leader_actions(const View &view, const UpConditions &conditions) {
    const Members &members = view.state.members();
    const bool may_rise = conditions_met(view, conditions);
    const uint32_t elders = view.state.last_up_number();
    uint32_t youngest = elders;
    const bool ending = is_ending(members);
    std::vector<Member> actions;
    for (const Member *member : view.state.by_address()) {
        if (member->arriving() && may_rise && !ending && view.state.has_seen(member->uid())) {
            actions.push_back(with_status(*member, MemberStatus::up));
            actions.back().up_number = ++youngest;
            actions.back().elders = elders;
        } else if (member->status == MemberStatus::preparing_for_shutdown) {
            actions.push_back(with_status(*member, MemberStatus::ready_for_shutdown));
        } else if (member->status == MemberStatus::leaving) {
            actions.push_back(with_status(*member, MemberStatus::exiting));
        } else if (member->uid() != view.self &&
                   (member->gone() || (member->status == MemberStatus::exiting && has_ended(view, *member)))) {
            actions.push_back(with_status(*member, MemberStatus::removed));
        } else if (member->status == MemberStatus::exiting && !view.reachable(member->uid())) {
            actions.push_back(with_status(*member, MemberStatus::down));  // so that all know before it is removed
        }
    }
    return actions;
}

std::vector<Member> weakly_up_actions(const View &view, const UpConditions &conditions) {
    std::vector<Member> actions;
    if (!conditions_met(view, conditions) || is_ending(view.state.members())) {
        return actions;
    }
    for (const Member *member : view.state.by_address()) {
        if (member->status == MemberStatus::joining && view.reachable(member->uid())) {
            actions.push_back(with_status(*member, MemberStatus::weakly_up));
        }
    }
    return actions;
}

}  // namespace motet
