#include "core/cluster/membership/event_reporter.h"

namespace motet {

bool EventReporter::report(Now now) {
    bool is_up = false;
    const auto has_row = [table = node_.table()](uint64_t uid) { return table && table->content().find(uid); };
    for (ClusterEvent &event : events_.forget_ended(node_.state(), has_row)) {
        node_.want(EmitEvent{std::move(event)});
    }
    const std::set<uint64_t> unreachable = damp(now);
    for (ClusterEvent &event : events_.update(node_.view(), unreachable)) {
        is_up = is_up || (event.kind == ClusterEvent::Kind::member_up && event.member.node == node_.self());
        node_.want(EmitEvent{std::move(event)});
    }
    if (events_.reserved_data_changed()) {
        node_.want(NotifyModules{});
    }
    return is_up;
}

EventSource EventReporter::hand_over() {
    for (ClusterEvent &event : events_.begin_again(node_.self().uid)) {
        node_.want(EmitEvent{std::move(event)});
    }
    return events_;
}

// Returns the members to report as unreachable.
std::set<uint64_t> EventReporter::damp(Now now) {
    std::vector<FlapDamping::Hold> holds;
    std::set<uint64_t> unreachable = damping_.update(now.mono, node_.state(), node_.unreachable(), holds);
    for (const FlapDamping::Hold &hold : holds) {
        node_.log(LogLevel::warning, node_.state().find(hold.uid)->node.address.text() + " has returned " +
                                         std::to_string(hold.returns) +
                                         " times in a row: it is reported as reachable when it has been so for " +
                                         std::to_string(hold.duration / kMillisecond) + " ms");
    }
    return unreachable;
}

void EventReporter::report_convergence(Now now) {
    if (std::optional<ClusterEvent> blocked = convergence_.update(now.mono, node_.view())) {
        node_.want(EmitEvent{std::move(*blocked)});
    }
}

}  // namespace motet
