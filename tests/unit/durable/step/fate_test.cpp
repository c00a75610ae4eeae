#include "core/durable/step/fate.h"

#include <gtest/gtest.h>

namespace motet::durable {

// This is the table of docs/posts.md, with the last attempt in a row of its own.
TEST(Fate, FollowsFromTheCauseAndTheListener) {
    using enum Fate;
    constexpr Listener kColumns[] = {Listener::caller, Listener::failed, Listener::none, Listener::schedule};
    const struct {
        Cause cause;
        std::vector<bool> is_last;
        Fate fates[4];
    } kRows[] = {
        {Cause::refusal, {false, true}, {ends, ends, is_parked, ends}},
        {Cause::error, {false}, {is_withdrawn, is_repeated, is_repeated, is_repeated}},
        {Cause::error, {true}, {is_withdrawn, ends, is_parked, is_parked}},
        {Cause::release, {false, true}, {is_withdrawn, awaits_release, awaits_release, awaits_release}},
        {Cause::interruption, {false, true}, {runs_again, runs_again, runs_again, runs_again}},
    };
    for (const auto &row : kRows) {
        for (size_t column = 0; column < std::size(kColumns); ++column) {
            for (const bool is_last : row.is_last) {
                EXPECT_EQ(fate_of(row.cause, kColumns[column], is_last), row.fates[column])
                    << "row " << &row - kRows << ", column " << column << ", last " << is_last;
            }
        }
    }
}

}  // namespace motet::durable
