#include "core/sharding/placement/families.h"

#include <algorithm>

namespace motet {

static bool is_in_family(const std::string &path, const PartitionSettings &settings) {
    return std::find(settings.family.begin(), settings.family.end(), path) != settings.family.end();
}

static std::string describe_for_family(const PartitionSettings &settings) {
    return std::to_string(settings.count) + " partitions" + settings.describe_placement();
}

Status Families::check(const std::string &path, const PartitionSettings &settings) const {
    if (!settings.family.empty() && !is_in_family(path, settings)) {
        return {Code::BAD_VALUE, "partitions.family does not contain its own path; add " + path};
    }
    if (Status share = check_share(path, settings.family, settings.share); !share.ok()) {
        return share;
    }
    const std::string own = describe_for_family(settings);
    const std::lock_guard lock(mutex_);
    for (const auto &[other_path, other] : spawned_) {
        const bool related = is_in_family(other_path, settings) || is_in_family(path, other.settings);
        if (related && !other.actor->stopped() && describe_for_family(other.settings) != own) {
            return {Code::BAD_VALUE, "it has " + own + ", but " + other_path + " has " +
                                         describe_for_family(other.settings) + "; these must be equal in a family"};
        }
    }
    return {};
}

Status Families::check_share(const std::string &path, const std::vector<std::string> &family, const Share &share) {
    if (family.empty() || family[0] == path || share == Share()) {
        return {};
    }
    return {Code::BAD_VALUE, "partitions.weight and partitions.preferred: the share of " + family[0] +
                                 " counts for the whole family; set it there"};
}

void Families::add(const std::string &path, const PartitionSettings &settings, Ptr<Cell> actor) {
    const std::lock_guard lock(mutex_);
    std::erase_if(spawned_, [](const auto &one) { return one.second.actor->stopped(); });
    if (!closed_) {
        spawned_[path] = {settings, std::move(actor)};
    }
}

void Families::close() {
    std::map<std::string, Spawned> released;  // destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    closed_ = true;
    released.swap(spawned_);
}

}  // namespace motet
