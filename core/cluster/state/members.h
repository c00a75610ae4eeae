// Members are what a node knows about all members, in the order of their uids. Its knowledge of one member is a
// version. A version never changes, and is only replaced by a later one. So all parts that know the same can share it,
// and in a simulation thousands of nodes.
#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "core/cluster/state/packed_member.h"

namespace motet {

struct MemberVersion : Member {
    MemberVersion(Member member, PackedMember bytes)
        : Member(std::move(member)), packed(std::move(bytes)), digest(packed.digest()) {}

    const PackedMember packed;  // the same member in its wire format
    const Id128 digest;
};
using MemberRef = std::shared_ptr<const MemberVersion>;

// The versions in use, and some earlier ones. So a late update of a member, which many nodes send, is parsed once.
class MemberVersions {
  public:
    // Errors: MALFORMED, with what is wrong.
    Result<MemberRef> read(const PackedMember &packed);
    MemberRef write(const Member &member);

  private:
    MemberRef find(const PackedMember &packed) const;

    static constexpr size_t kUnused = 1024;  // the most versions that are kept beside those in use
    std::unordered_map<uint64_t, MemberRef> by_digest_;
    size_t most_ = kUnused;
};

class Members {
  public:
    const MemberVersion *find(uint64_t uid) const;
    bool contains(uint64_t uid) const { return find(uid) != nullptr; }
    const std::vector<uint64_t> &uids() const { return uids_; }  // ascending

    auto begin() const { return versions_.begin(); }
    auto end() const { return versions_.end(); }
    size_t size() const { return uids_.size(); }
    bool empty() const { return uids_.empty(); }

    // Returns the position that a uid has, or would have.
    size_t place_of(uint64_t uid) const;
    bool is_at(size_t place, uint64_t uid) const { return place < size() && uids_[place] == uid; }

    void put(MemberRef version);  // replaces the version of that uid, if there is one
    void erase(uint64_t uid);

  private:
    std::vector<uint64_t> uids_;
    std::vector<MemberRef> versions_;
};

}  // namespace motet
