#include "core/features/map/entries.h"

#include <gtest/gtest.h>

#include "core/features/map/parts.h"

namespace motet {
namespace {

TEST(Entries, PartsCanBeReadInPages) {
    const std::string prefix = std::string(1, kPartMark) + "a/";
    Entries entries;
    for (int i = 1000; i < 3000; ++i) {
        entries.set(prefix + std::to_string(i), {});
    }
    const Entries::Selection page = entries.parts_for({}, prefix, prefix + "1500", 100);
    ASSERT_EQ(page.size(), 100u);
    EXPECT_EQ(page.begin()->first, prefix + "1500");
    EXPECT_EQ(page.rbegin()->first, prefix + "1599");
    EXPECT_EQ(entries.parts_for({}, prefix, prefix + "2990", 100).size(), 10u);
}

TEST(Entries, PresentPartsAreThoseThatExistNow) {
    const std::string generation = Part::of_generation("a", 1);
    const std::string stays = Part::with_number(Part::of_element("a", "stays"), 1);
    const std::string goes = Part::with_number(Part::of_element("a", "goes"), 1);
    Entries entries;
    for (const std::string &name : {generation, Part::with_number(generation, 2), generation + '=', stays, goes}) {
        entries.set(name, Part::entry({}));
    }
    entries.set(goes, {});
    const Entries moved = std::move(entries);
    EXPECT_EQ(moved.present_parts(Part::at_and_below("a")),
              (Entries::Selection{{generation, moved.find(generation)}, {stays, moved.find(stays)}}));
}

}  // namespace
}  // namespace motet
