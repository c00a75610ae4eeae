// A program refuses the states that one with a higher durable.version has saved. So a partition that has run on a
// member with some version must not move to one with a lower version. Members publish what Allocation needs for that
// rule.
#pragma once

#include <cstdint>
#include <string>

#include "core/entity/placement/participation.h"

namespace motet {

// What a member has published about its durable.version for one path. It is a third record beside its Participation,
// unless the version is 0.
struct VersionRecord {
    static constexpr uint32_t kAll = 4095;

    uint32_t version = 0;
    // The largest part of the partitions that this member has seen assigned to this version or a higher one, from 0 to
    // kAll. These are the partitions with the lowest numbers.
    uint32_t reach = 0;

    static VersionRecord of(const Member &member, uint32_t path);
    // Writes it into the value of kPathsKey. Errors: TOO_LARGE.
    Status write_to(std::string &value, uint32_t path) const;

    bool operator==(const VersionRecord &) const = default;
};

}  // namespace motet
