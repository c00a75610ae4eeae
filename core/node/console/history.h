// ProblemHistory keeps the problems that one node has had in the last hour, for an operator who comes afterwards. It
// is pure.
#pragma once

#include <string>
#include <vector>

#include "core/local/actor/monitor/report.h"

namespace motet::console {

// Returns what equal problems have in common. Their texts differ between nodes and moments.
std::string subject_of(const Problem &problem);

class ProblemHistory {
  public:
    static constexpr Nanos kKept = 3600 * kSecond;
    static constexpr Nanos kLongestPause = 30 * kSecond;  // of a problem that counts as the same episode
    static constexpr size_t kMostBytes = size_t{24} * 1024;

    struct Episode {
        std::string subject;
        Problem problem;  // as it was last seen, without a stack
        Now first;
        Now last;
        bool lasts = true;
    };

    // Takes all problems that the node has now.
    void update(const std::vector<Problem> &problems, Now now);

    const std::vector<Episode> &episodes() const { return episodes_; }  // in the order in which they began

  private:
    void make_room();

    std::vector<Episode> episodes_;
};

}  // namespace motet::console
