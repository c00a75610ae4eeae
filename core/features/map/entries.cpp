#include "core/features/map/entries.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/features/map/parts.h"

namespace motet {

static constexpr size_t kMaxMapSize = size_t{256} << 20;  // of keys and values

static uint64_t sum_of(std::string_view key, const Version &version) {
    return Random::mix(stable_hash(key) ^ Random::mix(version.time ^ Random::mix(version.node)));
}

// The parts of one value share a bucket. So a comparison brings them together.
size_t Entries::bucket_of(std::string_view key) {
    return stable_hash(is_part(key) ? key.substr(0, key.find(kPartMark, 1)) : key) % kBuckets;
}

const Entry *Entries::find(std::string_view key) const {
    const Bucket &bucket = buckets_[bucket_of(key)];
    const auto found = bucket.find(key);
    return found == bucket.end() ? nullptr : &found->second;
}

Entries::Selection Entries::select(std::string_view prefix) const {
    Selection selection;
    for (auto at = present_.lower_bound(prefix);
         at != present_.end() && at->first.starts_with(prefix) && !is_part(at->first); ++at) {
        selection.insert(selection.end(), *at);
    }
    return selection;
}

Entries::Selection Entries::present_parts(std::string_view prefix) const {
    Selection selection;
    for (auto at = present_.lower_bound(prefix); at != present_.end() && at->first.starts_with(prefix); ++at) {
        selection.insert(selection.end(), *at);
    }
    return selection;
}

Entries::Selection Entries::parts_for(const Known &known, std::string_view prefix, std::string_view from,
                                      size_t most) const {
    const bool of_one_value = prefix.find(kPartMark, 1) != prefix.npos;
    const size_t first = of_one_value ? bucket_of(prefix) : 0;
    Selection selection;
    for (size_t number = first; number < (of_one_value ? first + 1 : kBuckets); ++number) {
        if (known.sums && (*known.sums)[number] == sums_[number]) {
            continue;
        }
        const Bucket &bucket = buckets_[number];
        for (auto at = bucket.lower_bound(std::max(prefix, from)); at != bucket.end() && at->first.starts_with(prefix);
             ++at) {
            const Version &version = at->second.version;
            if (at->second.removed() && known.removals && version.node == known.removals->node &&
                version <= *known.removals) {
                continue;
            }
            selection.emplace_hint(selection.end(), at->first, &at->second);
            if (selection.size() > most && selection.extract(std::prev(selection.end())).mapped() == &at->second) {
                break;  // the rest of this bucket comes even later
            }
        }
    }
    return selection;
}

Status Entries::check_readable(std::string_view prefix) const {
    if (size_ <= kMaxSelection) {
        return {};
    }
    size_t size = 0;
    for (auto at = present_.lower_bound(prefix); at != present_.end() && at->first.starts_with(prefix); ++at) {
        size += size_of(at->first, *at->second);
        if (size > kMaxSelection) {
            return Status(Code::TOO_LARGE, "its data is larger than the " + std::to_string(kMaxSelection) +
                                               " bytes that can be sent at once; use the keys below it");
        }
    }
    return {};
}

Status Entries::check_room(size_t more) const {
    if (size_ + more > kMaxMapSize) {
        return Status(Code::TOO_LARGE,
                      "the map is full: it has " + std::to_string(size_) + " bytes of " + std::to_string(kMaxMapSize));
    }
    return {};
}

void Entries::set(std::string_view key, Entry entry) {
    erase(key);
    const size_t number = bucket_of(key);
    sums_[number] += sum_of(key, entry.version);
    size_ += size_of(key, entry);
    const auto stored = buckets_[number].emplace(key, std::move(entry)).first;
    const std::optional<Part> part = Part::parse(stored->first);
    if (!stored->second.removed() &&
        !(part && (part->kind == Part::Kind::share || part->kind == Part::Kind::summary))) {
        present_.emplace(stored->first, &stored->second);
    }
}

void Entries::erase(std::string_view key) {
    const size_t number = bucket_of(key);
    const auto found = buckets_[number].find(key);
    if (found != buckets_[number].end()) {
        sums_[number] -= sum_of(key, found->second.version);
        size_ -= size_of(key, found->second);
        present_.erase(key);
        buckets_[number].erase(found);
    }
}

}  // namespace motet
