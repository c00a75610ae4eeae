#include "core/features/map/entries.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(Entries, PartsCanBeReadInPages) {
    const std::string prefix = std::string(1, kPartMark) + "a/";
    Entries entries;
    for (int i = 1000; i < 3000; ++i) {
        entries.set(prefix + std::to_string(i), {});
    }
    const Entries::Selection page = entries.parts(prefix, prefix + "1500", 100);
    ASSERT_EQ(page.size(), 100u);
    EXPECT_EQ(page.begin()->first, prefix + "1500");
    EXPECT_EQ(page.rbegin()->first, prefix + "1599");
    EXPECT_EQ(entries.parts(prefix, prefix + "2990", 100).size(), 10u);
}

}  // namespace
}  // namespace motet
