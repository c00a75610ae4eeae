#include "core/base/machine.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

namespace motet {
namespace {

TEST(Machine, ErrorNamesTheMissingResource) {
    EXPECT_TRUE(check_free(10, 2).ok());
    rlimit before{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
    const rlimit few{64, before.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
    const Status status = check_free(100, 0);
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
    EXPECT_EQ(status.code(), Code::TRANSPORT);
    EXPECT_NE(status.message().find("100 are needed"), std::string::npos) << status.message();
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // these use more address space than memory
TEST(Machine, MemoryLimitReducesAvailableMemory) {
    const std::size_t all = memory_limit();
    const std::size_t less = all - 4096;
    rlimit before{};
    ASSERT_EQ(getrlimit(RLIMIT_AS, &before), 0);
    const rlimit limit{less, before.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_AS, &limit), 0);
    const std::size_t limited = memory_limit();
    ASSERT_EQ(setrlimit(RLIMIT_AS, &before), 0);
    EXPECT_EQ(limited, less);
}
#endif

}  // namespace
}  // namespace motet
