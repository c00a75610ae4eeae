// Members that participate in singletons and partitions.
#pragma once

#include <gtest/gtest.h>

#include "core/sharding/placement/participation.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {

inline Member participating(Member member, Participation participation) {
    EXPECT_TRUE(participation.write_to(member.data[kPathsKey]).ok());
    return member;
}

}  // namespace motet
