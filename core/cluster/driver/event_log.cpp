#include "core/cluster/driver/event_log.h"

#include <utility>

#include "core/cluster/state/reachability.h"

namespace motet {

std::optional<WriteLog> EventLog::line_for(const ClusterEvent &event, const State &state, Nanos now) {
    std::string text = in_words(event);
    const bool is_up = event.kind == ClusterEvent::Kind::member_up;
    if (text.empty() || event.member.uid() == state.self()) {
        return is_up ? std::optional(WriteLog{LogLevel::info, text}) : std::nullopt;
    }
    const Member *own = state.own();
    const bool is_older =
        is_up && !event.previous && own && (own->up_number == 0 || event.member.up_number < own->up_number);
    const bool unreachable = event.kind == ClusterEvent::Kind::member_unreachable;
    const bool bad = unreachable || event.kind == ClusterEvent::Kind::member_downed;
    const std::optional<std::string> addition = (bad        ? problem_lines_
                                                 : is_older ? older_member_lines_
                                                            : routine_lines_)
                                                    .admit(now);
    if (!addition) {
        return std::nullopt;
    }
    if (unreachable) {
        const char *separator = " for ";
        for (const uint64_t observer : unrefuted_suspecters_of(event.member.uid(), state)) {
            text += std::exchange(separator, ", ") + state.find(observer)->node.address.text();
        }
    }
    return WriteLog{bad ? LogLevel::warning : LogLevel::info, text + *addition};
}

}  // namespace motet
