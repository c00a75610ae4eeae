#include "core/features/topic/subscriptions.h"

namespace motet {

size_t SubscriptionChange::size() const {
    constexpr size_t kHeaders = 10;  // of an array and three texts
    return kHeaders + topic.size() + actor.size() + (group ? group->size() : 0);
}

bool Subscriptions::apply(const SubscriptionChange &change, size_t max_size) {
    const Groups &before = of(change.topic);
    const auto old = before.find(change.actor);
    const size_t freed = old == before.end() ? 0 : SubscriptionChange{change.topic, change.actor, old->second}.size();
    const size_t size = size_ - freed + (change.group ? change.size() : 0);
    if (size > max_size) {
        return false;
    }
    Groups &groups = topics_[change.topic];
    if (change.group) {
        groups[change.actor] = *change.group;
    } else {
        groups.erase(change.actor);
    }
    if (groups.empty()) {
        topics_.erase(change.topic);
    }
    size_ = size;
    return true;
}

const Subscriptions::Groups &Subscriptions::of(const std::string &topic) const {
    static const Groups none;
    const auto found = topics_.find(topic);
    return found == topics_.end() ? none : found->second;
}

std::vector<SubscriptionChange> Subscriptions::as_changes() const {
    std::vector<SubscriptionChange> changes;
    for (const auto &[topic, groups] : topics_) {
        for (const auto &[actor, group] : groups) {
            changes.push_back({topic, actor, group});
        }
    }
    return changes;
}

}  // namespace motet
