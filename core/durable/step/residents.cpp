#include "core/durable/step/residents.h"

#include <algorithm>
#include <utility>

namespace motet::durable {

// The size is rounded, so that a save of about the same size takes no lock either.
void Residents::use(Mark &mark, size_t bytes) {
    constexpr size_t kOfEntity = 1700, kGrain = 64;
    constexpr int64_t kGenerations = 32;  // within the limit
    const auto size = static_cast<uint32_t>(kOfEntity + (bytes + kGrain / 2) / kGrain * kGrain);
    if (mark.bytes == size && mark.generation == present_.load(std::memory_order_relaxed)) {
        return;
    }
    const std::lock_guard lock(mutex_);
    int64_t &of_present = bytes_[present_];
    of_present += size;
    total_ += size;
    replace(mark, present_, size);
    if (of_present > limit_ / kGenerations) {
        ++present_;
        choose_surplus();
    }
}

void Residents::remove(Mark &mark) {
    const std::lock_guard lock(mutex_);
    replace(mark, 0, 0);
}

void Residents::review() {
    const std::lock_guard lock(mutex_);
    choose_surplus();
}

void Residents::replace(Mark &mark, uint32_t generation, uint32_t bytes) {
    const uint32_t before = std::exchange(mark.bytes, bytes);
    total_ -= before;
    if (const auto found = bytes_.find(mark.generation.exchange(generation));
        found != bytes_.end() && (found->second -= before) == 0) {
        bytes_.erase(found);
    }
}

// The entities that were used last always stay, even if one of them alone exceeds the limit.
void Residents::choose_surplus() {
    int64_t excess = total_ - limit_;
    for (auto each = bytes_.begin(); excess > 0 && std::next(each) != bytes_.end(); ++each) {
        excess -= each->second;
        last_surplus_ = std::max(last_surplus_.load(), each->first);
        has_news_ = true;
    }
}

}  // namespace motet::durable
