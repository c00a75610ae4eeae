#include "core/cluster/state/members.h"

#include <algorithm>
#include <utility>

namespace motet {

Result<MemberRef> MemberVersions::read(const PackedMember &packed) {
    if (MemberRef known = find(packed)) {
        return known;
    }
    Result<Member> member = unpack(packed);
    if (!member.ok()) {
        return std::move(member.status());
    }
    return write(member.value());
}

MemberRef MemberVersions::write(const Member &member) {
    PackedMember packed = pack(member);
    if (MemberRef known = find(packed)) {
        return known;
    }
    if (by_digest_.size() >= most_) {
        std::erase_if(by_digest_, [](const auto &entry) { return entry.second.use_count() == 1; });
        most_ = by_digest_.size() + kUnused;
    }
    auto version = std::make_shared<const MemberVersion>(member, std::move(packed));
    by_digest_.insert_or_assign(version->digest.low, version);
    return version;
}

MemberRef MemberVersions::find(const PackedMember &packed) const {
    const auto found = by_digest_.find(packed.digest().low);
    return found != by_digest_.end() && found->second->packed == packed ? found->second : nullptr;
}

const MemberVersion *Members::find(uint64_t uid) const {
    const size_t place = place_of(uid);
    return is_at(place, uid) ? versions_[place].get() : nullptr;
}

// Uids are random, so the value of a uid predicts its position among the others. The search begins there.
size_t Members::place_of(uint64_t uid) const {
    constexpr size_t kNear = 16;
    const double share = static_cast<double>(uid) * 0x1p-64;
    size_t from = std::min(static_cast<size_t>(share * static_cast<double>(size())), size());
    size_t to = from;
    for (size_t step = kNear; from > 0 && uids_[from - 1] >= uid; step *= 2) {
        to = from - 1;
        from -= std::min(from, step);
    }
    for (size_t step = kNear; to < size() && uids_[to] < uid; step *= 2) {
        from = to + 1;
        to = std::min(to + step, size());
    }
    const auto begin = uids_.begin();
    return static_cast<size_t>(
        std::lower_bound(begin + static_cast<ptrdiff_t>(from), begin + static_cast<ptrdiff_t>(to), uid) - begin);
}

void Members::put(MemberRef version) {
    const uint64_t uid = version->uid();
    const size_t place = place_of(uid);
    if (is_at(place, uid)) {
        versions_[place] = std::move(version);
    } else {
        uids_.insert(uids_.begin() + static_cast<ptrdiff_t>(place), uid);
        versions_.insert(versions_.begin() + static_cast<ptrdiff_t>(place), std::move(version));
    }
}

void Members::erase(uint64_t uid) {
    const size_t place = place_of(uid);
    if (is_at(place, uid)) {
        uids_.erase(uids_.begin() + static_cast<ptrdiff_t>(place));
        versions_.erase(versions_.begin() + static_cast<ptrdiff_t>(place));
    }
}

}  // namespace motet
