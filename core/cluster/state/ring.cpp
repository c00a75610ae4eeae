#include "core/cluster/state/ring.h"

namespace motet {

std::vector<uint64_t> subjects_of(uint64_t self, const Members &members, const std::set<uint64_t> &unfit,
                                  size_t observers) {
    std::vector<uint64_t> subjects;
    if (!members.contains(self)) {
        return subjects;
    }
    size_t closer_watchers = 0;
    for (auto at = members.begin() + static_cast<ptrdiff_t>(members.place_of(self)); closer_watchers < observers;) {
        const Member &member = **(at = std::prev(at == members.begin() ? members.end() : at));
        if (member.uid() == self) {
            break;
        }
        subjects.push_back(member.uid());
        // The suspicions of leaving members do not count.
        if (member.status < MemberStatus::leaving && unfit.count(member.uid()) == 0) {
            ++closer_watchers;
        }
    }
    return subjects;
}

}  // namespace motet
