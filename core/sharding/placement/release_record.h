// An older release ignores the fields that a newer one has added. So in an update, a partition that has run on some
// release must not return to an older one. Members publish what Allocation needs for that rule.
#pragma once

#include <cstdint>
#include <string>

#include "core/sharding/placement/participation.h"

namespace motet {

// What a member has published about its release of one durable path. It is a third record beside its Participation.
struct ReleaseRecord {
    static constexpr uint32_t kAll = 4095;

    uint32_t number = 0;  // see store::Release; 0: the path is not durable, or the store has not answered yet
    // The largest part of the partitions that this member has seen assigned to this release or a newer one, from 0 to
    // kAll. These are the partitions with the lowest numbers.
    uint32_t reach = 0;

    static ReleaseRecord of(const Member &member, uint32_t path);
    // Writes it into the value of kPathsKey. Errors: TOO_LARGE.
    Status write_to(std::string &value, uint32_t path) const;

    bool operator==(const ReleaseRecord &) const = default;
};

}  // namespace motet
