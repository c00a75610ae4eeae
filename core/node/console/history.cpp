#include "core/node/console/history.h"

#include <algorithm>
#include <array>

namespace motet::console {

std::string subject_of(const Problem &problem) {
    const std::string kind = std::string(traits_of(problem.kind).name) + " ";
    switch (traits_of(problem.kind).equal) {
    case ProblemTraits::by_group:
        return kind + problem.actor.group;
    case ProblemTraits::by_type:
        return kind + problem.type;
    case ProblemTraits::by_subject:
        return kind + (problem.subject.empty() ? problem.actor.text() : problem.subject);
    case ProblemTraits::by_kind:
        break;
    }
    return kind;
}

void ProblemHistory::update(const std::vector<Problem> &problems, Now now) {
    constexpr size_t kLongestText = 600;
    std::erase_if(episodes_, [now](const Episode &each) { return now.mono - each.last.mono >= kKept; });
    for (Episode &each : episodes_) {
        each.lasts = false;
    }
    for (const Problem &problem : problems) {
        Problem kept{problem.kind, problem.text.substr(0, kLongestText), problem.actor, 0, problem.type};
        kept.subject = problem.subject;
        std::string subject = subject_of(kept);
        const auto same = std::ranges::find_if(episodes_, [&](const Episode &each) {
            return each.subject == subject && now.mono - each.last.mono <= kLongestPause;
        });
        if (same == episodes_.end()) {
            episodes_.push_back({std::move(subject), std::move(kept), now, now});
        } else {
            *same = {std::move(subject), std::move(kept), same->first, now};
        }
    }
    make_room();
}

// The kind that takes the most room gives way, so that a flood of effects does not push out their cause. Its first
// episode stays as long as it can, because that says when the trouble began.
void ProblemHistory::make_room() {
    for (;;) {
        std::array<size_t, std::size(kProblemKinds)> of_kind = {};
        size_t all = 0;
        for (const Episode &each : episodes_) {
            const auto &[path, group, key] = each.problem.actor;
            const size_t bytes = sizeof each + each.subject.size() + each.problem.text.size() + path.size() +
                                 group.size() + key.size() + each.problem.type.size();
            of_kind[static_cast<size_t>(each.problem.kind)] += bytes;
            all += bytes;
        }
        if (all <= kMostBytes) {
            return;
        }
        const auto largest = static_cast<ProblemKind>(std::ranges::max_element(of_kind) - of_kind.begin());
        const auto is_of_it = [largest](const Episode &each) { return each.problem.kind == largest; };
        const auto first = std::ranges::find_if(episodes_, is_of_it);
        auto dropped = first;
        for (auto each = first + 1; each != episodes_.end(); ++each) {
            dropped = is_of_it(*each) && (dropped == first || each->last.mono < dropped->last.mono) ? each : dropped;
        }
        episodes_.erase(dropped);
    }
}

}  // namespace motet::console
