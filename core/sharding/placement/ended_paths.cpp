#include "core/sharding/placement/ended_paths.h"

#include <algorithm>
#include <format>

#include "core/sharding/placement/release_record.h"
#include "core/sharding/placement/store_agreement.h"

namespace motet {

namespace {

// Returns false if the record is still needed, because a member has an actor there.
bool forget_path(Cluster &cluster, const std::string &path) {
    const Participation ended = Participation::in(path, Participation::kEnded);
    if (cluster.inspect([&](const Membership &machine, Now) { return ended.oldest_participant(machine.state()); })) {
        return false;
    }
    const auto erase = [&](std::string &value) {
        if (ended.layout_in(value).value_or(Participation::kEnded) == Participation::kEnded) {  // not spawned again
            ended.erase_from(value);
            (void)StoreRecord().write_to(value, ended.path);
            (void)ReleaseRecord().write_to(value, ended.path);
        }
        return Status();
    };
    return cluster.update_reserved_data(kPathsKey, erase).ok();
}

}  // namespace

void EndedPaths::add(std::string path) {
    const std::scoped_lock lock(mutex_);
    std::erase(paths_, path);
    paths_.push_back(std::move(path));
}

void EndedPaths::remove(const std::string &path) {
    const std::scoped_lock lock(mutex_);
    std::erase(paths_, path);
}

Status EndedPaths::make_room(Cluster &cluster, const std::string &path, size_t others) {
    constexpr size_t kMostKept = 100;
    std::deque<std::string> ended;
    {
        const std::scoped_lock lock(mutex_);
        ended = paths_;
    }
    std::erase(ended, path);
    size_t kept = ended.size();
    for (const std::string &each : ended) {
        if ((kept > kMostKept || others + kept >= kMaxPaths) && forget_path(cluster, each)) {
            --kept;
            remove(each);
        }
    }
    if (others + kept < kMaxPaths) {
        return {};
    }
    return {Code::TOO_LARGE,
            std::format("this node has {} classes, singletons and partitions, which is the limit{}", kMaxPaths,
                        kept > 0 ? "; those that have ended here count until all other nodes have stopped them" : "")};
}

}  // namespace motet
