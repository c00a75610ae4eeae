#include "core/cluster/state/tombstones.h"

#include <algorithm>
#include <utility>

namespace motet {

const MemberVersion *Tombstones::find(uint64_t uid) const {
    const auto found = tombstones_.find(uid);
    return found == tombstones_.end() ? nullptr : found->second.version.get();
}

std::optional<Removal> Tombstones::removal(uint64_t uid) const {
    const auto found = tombstones_.find(uid);
    return found == tombstones_.end() ? std::nullopt : std::optional(found->second.removal);
}

void Tombstones::add(const MemberRef &version, Removal removal, ChangeLog &changes, bool is_recent) {
    if (tombstones_.size() >= kMaxTombstones) {
        const auto older = [](const auto &a, const auto &b) { return a.second.removal.at < b.second.removal.at; };
        const auto oldest = std::min_element(tombstones_.begin(), tombstones_.end(), older);
        changes.forget(oldest->second.change);
        tombstones_.erase(oldest);
    }
    tombstones_[version->uid()] = {version, removal, is_recent ? changes.add(version, 0) : 0};
}

void Tombstones::retire(Nanos now, ChangeLog &changes) {
    for (auto &[uid, tombstone] : tombstones_) {
        if (tombstone.change != 0 && now - tombstone.removal.at > kRemovalIsRecent) {
            changes.forget(std::exchange(tombstone.change, 0));
        }
    }
}

}  // namespace motet
