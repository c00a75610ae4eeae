#include "core/local/message/hop.h"

#include <gtest/gtest.h>

#include "core/local/message/message.h"

namespace motet {
namespace {

TEST(HopTest, ADirectMessageHasNone) {
    Envelope *envelope = Envelope::make(64, {}, nullptr, {});
    EXPECT_FALSE(envelope->passed_on());
    EXPECT_TRUE(envelope->hops().first.empty());
    envelope->destroy();
}

TEST(HopTest, FirstHopsAreKeptAndAllAreCounted) {
    const Ptr<const Hop> first = make_counted<Hop>("/first");
    Envelope *envelope = Envelope::make(64, {}, nullptr, {});
    envelope->pass(first);
    for (int i = 1; i < 70'000; ++i) {
        envelope->pass(make_counted<Hop>("/" + std::to_string(i)));
    }
    const Hops hops = envelope->hops();
    ASSERT_EQ(hops.first.size(), Hops::kKept);
    EXPECT_EQ(hops.first.front(), "/first");
    EXPECT_EQ(hops.first.back(), "/7");
    EXPECT_EQ(hops.all, INT16_MAX) << "the largest number stands for more";
    envelope->destroy();
    EXPECT_EQ(first->before(), nullptr) << "who passes on is not changed by it";
}

TEST(HopTest, CopyKeepsHopsAndAddsItsOwn) {
    Envelope *envelope = Envelope::make(64, {}, nullptr, {});
    envelope->pass(make_counted<Hop>("/a"));
    Envelope *left = envelope->copy(), *right = envelope->copy();
    left->pass(make_counted<Hop>("/left"));
    right->pass(make_counted<Hop>("/right"));
    envelope->destroy();
    EXPECT_EQ(left->hops().first, (std::vector<std::string>{"/a", "/left"}));
    EXPECT_EQ(right->hops().first, (std::vector<std::string>{"/a", "/right"}));
    left->destroy();
    right->destroy();
}

Hops read_hops(std::string_view text) {
    Envelope *envelope = Envelope::make(64, {}, nullptr, {});
    envelope->read_hops(text);
    const Hops hops = envelope->hops();
    envelope->destroy();
    return hops;
}

TEST(HopTest, TextIsReadAsItWasWritten) {
    const Hops hops{{"/a", "/b"}, 7};
    Envelope *envelope = Envelope::make(64, {}, nullptr, {});
    envelope->set_hops(hops);
    EXPECT_EQ(envelope->write_hops(100), "7 /a /b");
    EXPECT_EQ(envelope->write_hops(6), "7 /a") << "what does not fit is only counted";
    envelope->destroy();
    const Hops read = read_hops("7 /a /b");
    EXPECT_EQ(read.first, hops.first);
    EXPECT_EQ(read.all, 7);
}

TEST(HopTest, InvalidTextIsHarmless) {
    for (const char *text : {"", "x", "-1 /a", "70000 /a", " 1 /a", "99999999999999999999"}) {
        EXPECT_EQ(read_hops(text).all, 0) << text;
    }
    EXPECT_EQ(read_hops("1 /a /b").first.size(), 1u);
    EXPECT_EQ(read_hops("2/a").first.size(), 0u);
    std::string many = "60000";
    for (int i = 0; i < 1000; ++i) {
        many += " /x";
    }
    EXPECT_EQ(read_hops(many).first.size(), Hops::kKept);
}

}  // namespace
}  // namespace motet
