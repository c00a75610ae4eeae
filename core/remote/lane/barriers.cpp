#include "core/remote/lane/barriers.h"

#include <algorithm>
#include <functional>
#include <iterator>

namespace motet {

Barriers::Actors Barriers::between(uint64_t incarnation_of_sender, std::string_view path_of_receiver) {
    return {incarnation_of_sender, path_of_receiver.empty() ? 0 : std::hash<std::string_view>()(path_of_receiver)};
}

void Barriers::add(const Actors &actors, uint64_t message) {
    last_ = message;
    for (const uint64_t actor : actors) {
        if (actor != 0) {
            messages_.emplace(actor, message);
        }
    }
}

void Barriers::remove(const Actors &actors, uint64_t message) {
    for (const uint64_t actor : actors) {
        messages_.erase({actor, message});
    }
    for (auto found = waiting_.lower_bound(message); found != waiting_.end() && found->first == message;) {
        wait(waiting_.extract(found++).mapped());
    }
}

void Barriers::clear() {
    messages_.clear();
    for (const auto &[message, barrier] : std::exchange(waiting_, {})) {
        passed_.push_back(barrier.id);
    }
}

// Messages to one receiver keep their order, so a barrier waits again at most once for each receiver.
void Barriers::wait(const Barrier &barrier) {
    uint64_t latest = 0;
    for (const uint64_t actor : barrier.actors) {
        const auto later = messages_.upper_bound({actor, barrier.last});
        if (later != messages_.begin() && std::prev(later)->first == actor) {
            latest = std::max(latest, std::prev(later)->second);
        }
    }
    if (latest == 0) {
        passed_.push_back(barrier.id);
    } else {
        waiting_.emplace(latest, barrier);
    }
}

}  // namespace motet
