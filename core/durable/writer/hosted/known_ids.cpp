#include "core/durable/writer/hosted/known_ids.h"

#include <algorithm>

#include "core/store/rules.h"

namespace motet::durable {

const std::string *KnownIds::next_page(const std::string &key) const {
    const auto found = keys_.find(key);
    return found != keys_.end() && found->second.stage == OfKey::Stage::lacks_stored ? &found->second.listed : nullptr;
}

// The page of a load can come after later ones.
void KnownIds::add_page(const std::string &key, const store::ListedIds &page, std::string_view absent) {
    if (!next_page(key)) {
        return;
    }
    OfKey &ids = keys_.at(key);
    if (page.last.empty()) {
        ids = {OfKey::Stage::complete, std::move(ids.hashes)};
    } else {
        ids.listed = std::max(ids.listed, page.last);
        ids.absent = absent;
    }
    for (const uint32_t hash : page.hashes) {
        insert(ids, hash);
    }
}

bool KnownIds::add(const std::string &key, const std::string &once) {
    const auto found = keys_.find(key);
    return found != keys_.end() && insert(found->second, store::hash_of_id(once)) &&
           (found->second.stage == OfKey::Stage::complete || once == found->second.absent);
}

// Returns whether the hash is new. It moves only the few after the last full run, so a long list does not slow it.
bool KnownIds::insert(OfKey &ids, uint32_t hash) {
    constexpr int64_t kOfRun = 1024, kMaxOfNode = int64_t{8} << 20;
    if (total_ >= kMaxOfNode) {
        give_up(ids);
    }
    std::vector<uint32_t> &all = ids.hashes;
    const auto rest = all.end() - std::ssize(all) % kOfRun, place = std::lower_bound(rest, all.end(), hash);
    if (ids.stage == OfKey::Stage::too_many || (place != all.end() && *place == hash) ||
        std::binary_search(all.begin(), rest, hash)) {
        return false;
    }
    all.insert(place, hash);
    if (std::ssize(all) % kOfRun == 0) {
        std::inplace_merge(all.begin(), all.end() - kOfRun, all.end());
    }
    ++total_;
    return true;
}

void KnownIds::give_up(OfKey &ids) {
    total_ -= std::ssize(ids.hashes);
    ids = {OfKey::Stage::too_many, {}};
}

void KnownIds::forget(const std::string &key) {
    if (const auto found = keys_.find(key); found != keys_.end()) {
        give_up(found->second);
        keys_.erase(found);
    }
}

void KnownIds::clear() {
    for (auto &[key, ids] : keys_) {
        give_up(ids);
    }
    keys_.clear();
}

}  // namespace motet::durable
