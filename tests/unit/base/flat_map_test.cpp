#include "core/base/flat_map.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

namespace motet {
namespace {

TEST(FlatMapTest, AgreesWithAnOrderedMapWhileItGrowsAndEmpties) {
    std::mt19937 random(1);
    for (const unsigned keys : {1u, 7u, 100u, 20'000u}) {
        FlatMap<unsigned> flat;
        std::map<std::string, unsigned> expected;
        for (unsigned step = 0; step < 50'000; ++step) {
            const std::string key = std::to_string(random() % keys);
            const auto found = flat.find(key);
            ASSERT_EQ(found != flat.end(), expected.contains(key)) << key;
            if (found == flat.end()) {
                ASSERT_EQ(flat.add(key, step)->first, key);
                expected[key] = step;
            } else {
                ASSERT_EQ(found->second, expected[key]);
                flat.erase(found);
                expected.erase(key);
            }
        }
        ASSERT_EQ(decltype(expected)(flat.begin(), flat.end()), expected);
        for (const auto &[key, value] : expected) {
            ASSERT_TRUE(flat.find(key) != flat.end()) << key;
            flat.erase(flat.find(key));
        }
        EXPECT_TRUE(flat.empty());
    }
}

}  // namespace
}  // namespace motet
