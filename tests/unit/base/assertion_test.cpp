#include "core/base/assertion.h"

#include <gtest/gtest.h>

#include "core/base/status.h"

namespace motet {
namespace {

// So it also fails if a preset of the tests loses its assertions.
TEST(AssertionDeathTest, FalseConditionEndsTheProcessAndNamesItsPlace) {
    GTEST_FLAG_SET(death_test_style, "threadsafe");
    Result<int> failed = Status(Code::FAILED);
    EXPECT_DEATH((void)failed.value(), "status.h:[0-9]+: an assertion of Motet has failed: ok\\(\\)");
}

}  // namespace
}  // namespace motet
