#include "core/cluster/driver/milestones.h"

#include <utility>

namespace motet {

void Milestones::when(Milestone milestone, std::function<void()> call) {
    {
        const std::lock_guard lock(mutex_);
        Point &point = points_[static_cast<size_t>(milestone)];
        if (!point.passed) {
            if (!closed_) {
                point.waiting.push_back(std::move(call));
            }
            return;
        }
    }
    call();
}

void Milestones::pass(Milestone milestone) {
    std::vector<std::function<void()>> waiting;
    {
        const std::lock_guard lock(mutex_);
        Point &point = points_[static_cast<size_t>(milestone)];
        point.passed = true;
        waiting.swap(point.waiting);
    }
    for (const auto &call : waiting) {
        call();
    }
}

void Milestones::close() {
    std::array<Point, 5> dropped;  // outside of the lock: a call may own something that ends with it
    const std::lock_guard lock(mutex_);
    closed_ = true;
    for (size_t i = 0; i < points_.size(); ++i) {
        dropped[i].waiting.swap(points_[i].waiting);
    }
}

}  // namespace motet
