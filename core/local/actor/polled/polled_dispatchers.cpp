#include "core/local/actor/polled/polled_dispatchers.h"

#include <algorithm>

#include "core/local/actor/polled/polled_dispatcher.h"

namespace motet {

PolledDispatchers::PolledDispatchers() = default;

PolledDispatchers::~PolledDispatchers() = default;

Status PolledDispatchers::add(PolledDispatcher &dispatcher) {
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    all_.push_back(Ptr<PolledDispatcher>(&dispatcher));
    return {};
}

void PolledDispatchers::remove(const PolledDispatcher &dispatcher) {
    const std::lock_guard lock(mutex_);
    std::erase_if(all_, [&](const Ptr<PolledDispatcher> &kept) { return kept.get() == &dispatcher; });
}

void PolledDispatchers::cancel_disallowed(bool is_first) {
    std::vector<Ptr<PolledDispatcher>> all;
    {
        const std::lock_guard lock(mutex_);
        all = all_;
    }
    for (const Ptr<PolledDispatcher> &dispatcher : all) {
        dispatcher->cancel_disallowed(is_first);
    }
}

std::optional<Nanos> PolledDispatchers::stall_time(Nanos now) {
    std::optional<Nanos> longest;
    const std::lock_guard lock(mutex_);
    for (const Ptr<PolledDispatcher> &dispatcher : all_) {
        longest = std::max(longest.value_or(0), dispatcher->stall_time(now));
    }
    return longest;
}

void PolledDispatchers::close() {
    std::vector<Ptr<PolledDispatcher>> all;
    {
        const std::lock_guard lock(mutex_);
        closed_ = true;
        all.swap(all_);
    }
    for (const Ptr<PolledDispatcher> &dispatcher : all) {
        dispatcher->close();
    }
}

}  // namespace motet
