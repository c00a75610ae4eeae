#include "core/cluster/membership/table_copy.h"

#include <gtest/gtest.h>

namespace motet {

class TableCopyTest : public testing::Test {
  protected:
    TableCopyTest() { copy.follow(0, table, 2); }

    bool removes_at(Nanos now) const {
        TableRound round{.settle = true, .remove = {{1, table.rows[0].beat}}};
        const bool is_spared = copy.restrain(now, table, round) != nullptr;
        EXPECT_TRUE(round.remove.empty() == is_spared && round.settle != is_spared);
        return !is_spared;
    }

    TableContent table{.era = "new", .rows = {{.uid = 1, .beat = 7}, {.uid = 2}}};
    TableCopy copy;
};

TEST_F(TableCopyTest, SparesAMemberThatAnswersButNeverRenews) {
    EXPECT_TRUE(removes_at(4 * kSecond));
    copy.heard(kSecond, 1);
    EXPECT_FALSE(removes_at(4 * kSecond));
    EXPECT_TRUE(removes_at(12 * kSecond));
    copy.heard(40 * kSecond, 1);
    EXPECT_FALSE(removes_at(4000 * kSecond));
    ++table.rows[0].beat;
    EXPECT_TRUE(removes_at(41 * kSecond));
}

TEST_F(TableCopyTest, SparesNoRowInASettledEra) {
    copy.heard(kSecond, 1);
    table.settled = true;
    EXPECT_TRUE(removes_at(4 * kSecond));
}

}  // namespace motet
