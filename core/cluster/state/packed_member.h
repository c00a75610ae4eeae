// PackedMember is a member as it travels: its uid, and the rest as bytes. Nodes that know the same about a member hold
// the same bytes. So a node does not read again what it knows already, which is most of what arrives while much changes
// at once. The fingerprints of states are made of these bytes.
// Knows: the layout of a member. Must never know: packets, the meaning of a member's fields.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/status.h"
#include "core/cluster/state/member.h"

namespace motet {

struct PackedMember {
    uint64_t uid = 0;
    std::string bytes;

    Id128 digest() const;                              // over everything
    size_t size() const { return bytes.size() + 12; }  // in a packet, at most
    friend bool operator==(const PackedMember &a, const PackedMember &b) = default;
};

PackedMember pack(const Member &member);
// Errors: MALFORMED, with what is wrong.
Result<Member> unpack(const PackedMember &packed);

}  // namespace motet
