#include "core/remote/transport/process_watch.h"

#include <poll.h>
#include <sys/epoll.h>
#include <utility>

namespace motet {

ProcessWatch::Hold ProcessWatch::add(const UniqueAddress &instance, Descriptor process) {
    if (process.get() < 0) {
        return nullptr;
    }
    const Address &address = instance.address;
    if (const auto known = watched_.find(address); known != watched_.end() && known->second.uid != instance.uid) {
        watched_.erase(known);
    }
    Watched &watched = watched_.try_emplace(address, loop_, instance.uid, std::move(process)).first->second;
    watched.was_unused = false;
    watched.file.on(EPOLLIN, [this, address] { check(address); });
    return watched.holders;
}

void ProcessWatch::check(const Address &address) {
    const Watched &watched = watched_.at(address);
    pollfd process = {watched.file.get(), POLLIN, 0};
    if (poll(&process, 1, 0) == 1 && (process.revents & POLLIN) != 0) {
        ended_.push_back({address, watched.uid});
        watched_.erase(address);
    }
}

std::vector<UniqueAddress> ProcessWatch::take_ended(Nanos now) {
    constexpr Nanos kSweepPause = 10 * kSecond;
    if (now >= next_sweep_) {
        next_sweep_ = now + kSweepPause;
        for (auto each = watched_.begin(); each != watched_.end();) {
            const bool unused = each->second.holders.use_count() == 1;
            each = std::exchange(each->second.was_unused, unused) && unused ? watched_.erase(each) : std::next(each);
        }
    }
    return std::exchange(ended_, {});
}

}  // namespace motet
