#include "core/entity/report/data_faults.h"

#include <gtest/gtest.h>

namespace motet::durable {

class RefusingTable : public testing::Test {
  protected:
    // Each second has so many steps. Returns the text of the problem at the end, if there is one.
    std::string run(int seconds, int refused, int written, int keys = 10, Code code = Code::REFUSAL) {
        std::vector<Problem> problems;
        while (seconds-- > 0) {
            for (int i = 0; i < refused; ++i) {
                faults.note_rejected(table, std::to_string(rejections++ % keys), {code, "no partition"}, now);
            }
            for (int i = 0; i < written && faults.has_rejections(); ++i) {
                faults.note_written(table);
            }
            problems.clear();
            faults.add_problems(now += kSecond, problems);
        }
        return problems.empty() ? "" : problems[0].text;
    }

    const store::Table table{"/user/chats", "lines", "rows_chats_lines", store::Table::Kind::list};
    DataFaults faults;
    Nanos now = kSecond;
    int rejections = 0;
};

TEST_F(RefusingTable, IsAProblemThoughHalfOfItsStepsAreStored) {
    EXPECT_EQ(run(4, 1, 1), "");
    EXPECT_EQ(run(1, 1, 1),
              "the table rows_chats_lines has refused 5 of its last 10 steps, last for chats/4: no partition");
    EXPECT_NE(run(600, 1, 1), "");
    EXPECT_EQ(run(30, 0, 2), "");
    EXPECT_EQ(run(30, 0, 0), "");
    EXPECT_FALSE(faults.has_rejections());
}

TEST_F(RefusingTable, IsJudgedOnlyByItsLastMinute) {
    EXPECT_EQ(run(3600, 1, 9), "");
    EXPECT_NE(run(45, 5, 5), "");
}

TEST_F(RefusingTable, NeedsMoreRefusalsIfTheyAreOfOneKey) {
    EXPECT_EQ(run(19, 1, 0, 1), "");
    EXPECT_NE(run(1, 1, 0, 1), "");
}

TEST_F(RefusingTable, IsAProblemAtOnceIfItCannotBeUsedUntilAStepIsStored) {
    EXPECT_TRUE(run(1, 1, 0, 1, Code::INVALID).starts_with("the table rows_chats_lines cannot be used"));
    EXPECT_EQ(run(1, 0, 1), "");
}

}  // namespace motet::durable
