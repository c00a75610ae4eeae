// Directories that exchange updates over links which lose, repeat and reorder them.
#include "core/features/topic/directory.h"

#include <gtest/gtest.h>

#include "core/base/random.h"

namespace motet {
namespace {

Address address_of(size_t node) { return Address::parse("motet.tcp://S@host:" + std::to_string(node + 1)).value(); }

// The last directory is that of a client.
struct Directories {
    static constexpr size_t kMembers = 3;

    explicit Directories(uint64_t seed) : random(seed) {
        for (size_t node = 0; node <= kMembers; ++node) {
            all.emplace_back(node + 1, node == kMembers, kMaxSubscriptionBytes);
            set_members(node, kMembers);
        }
    }

    void set_members(size_t node, size_t without) {
        Directory::Members members;
        for (size_t other = 0; other < kMembers; ++other) {
            if (other != node && other != without) {
                members[address_of(other)] = other + 1;
            }
        }
        all[node].set_members(members);
    }

    // Returns the number of updates.
    size_t exchange(double trouble) {
        size_t count = 0;
        for (size_t node = 0; node < all.size(); ++node) {
            for (const Directory::Sending &sending : all[node].take_sendings()) {
                flying.emplace_back(node, encode_topic_update(sending.update));
                ++count;
            }
        }
        for (auto &packet : std::exchange(flying, {})) {
            const TopicUpdate update = decode_topic_update(packet.second).value();
            if (random.unit() >= trouble) {
                all[update.to - 1].receive(address_of(packet.first), update);
            }
            if (random.unit() < trouble) {
                flying.push_back(packet);
            }
        }
        return count;
    }

    void tick() {
        for (Directory &directory : all) {
            if (directory.needs_ticks()) {
                directory.tick();
            }
        }
    }

    Random random;
    std::vector<Directory> all;
    std::vector<std::pair<size_t, ByteVector>> flying;
};

TEST(Directory, CopiesConvergeAfterLosses) {
    for (uint64_t seed = 1; seed <= 40; ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Directories nodes(seed);
        Random &random = nodes.random;
        for (int step = 0; step < 100; ++step) {
            const size_t node = random.below(nodes.all.size());
            if (random.below(10) == 0) {
                nodes.set_members(node, random.below(Directories::kMembers + 1));
            }
            nodes.all[node].activate();
            ASSERT_TRUE(nodes.all[node].change({"/topics/t" + std::to_string(random.below(3)),
                                                "/user/a#" + std::to_string(1 + random.below(3)),
                                                random.below(3) ? std::optional("g") : std::nullopt}));
            nodes.exchange(0.3);
            if (step % 5 == 0) {
                nodes.tick();
            }
        }
        for (size_t node = 0; node < nodes.all.size(); ++node) {
            nodes.set_members(node, Directories::kMembers);
        }
        for (int ticks = 0; ticks < 8; ++ticks) {
            nodes.tick();
            while (nodes.exchange(0) > 0) {
            }
        }
        for (const Directory &directory : nodes.all) {
            EXPECT_EQ(directory.version_of_all_members(), directory.version());
            ASSERT_EQ(directory.peers().size(), Directories::kMembers);
            for (const auto &[address, peer] : directory.peers()) {
                EXPECT_EQ(peer.subscriptions.by_topic(), nodes.all[peer.uid - 1].own().by_topic());
            }
        }
    }
}

TEST(Directory, ChangeIsSentWithoutOtherSubscriptions) {
    Directories nodes(1);
    nodes.all[0].activate();
    ASSERT_TRUE(nodes.all[0].change({"/topics/a", "/user/a#1", ""}));
    while (nodes.exchange(0) > 0) {
    }
    EXPECT_FALSE(nodes.all[0].needs_ticks());
    EXPECT_EQ(nodes.all[1].peers().size(), 1u) << "a node that uses no topics contacts no other";
    ASSERT_TRUE(nodes.all[0].change({"/topics/b", "/user/a#1", ""}));
    EXPECT_EQ(nodes.all[0].take_sendings().at(0).update.changes.size(), 1u);
}

TEST(Directory, SubscriptionsHaveALimit) {
    Directory directory(1, false, 40);
    EXPECT_TRUE(directory.change({"/topics/a", "/user/a#1", ""}));
    EXPECT_FALSE(directory.change({"/topics/b", "/user/a#1", ""}));
    EXPECT_TRUE(directory.change({"/topics/a", "/user/a#1", std::nullopt}));
    EXPECT_TRUE(directory.change({"/topics/b", "/user/a#1", ""}));
}

TEST(TopicUpdate, SenderWithoutUidIsRejected) {
    EXPECT_TRUE(decode_topic_update(encode_topic_update({.from = 1, .to = 2, .from_client = true, .version = 1})));
    EXPECT_FALSE(decode_topic_update(encode_topic_update({.from = 0, .to = 2, .from_client = true, .version = 1})));
}

TEST(TopicUpdate, InvalidPathsAreRejected) {
    const auto is_accepted = [](const SubscriptionChange &change) {
        return decode_topic_update(encode_topic_update({.from = 1, .version = 2, .changes = {change}})).has_value();
    };
    EXPECT_TRUE(is_accepted({"/topics/orders/eu", "/user/a#1", "g"}));
    EXPECT_TRUE(is_accepted({"/services/" + std::string(245, 'n'), "/user/a#1", ""}));
    for (const char *actor : {"/user/a", "/user/*#1", "motet.tcp://S@other:1/user/a#1", "", "/user/../system/a#1"}) {
        EXPECT_FALSE(is_accepted({"/topics/a", actor, ""})) << actor;
    }
    for (const char *topic : {"/topics", "/user/a", "/topics/a;local", "/topics/*", "/topics/a#1", "/topics//a"}) {
        EXPECT_FALSE(is_accepted({topic, "/user/a#1", ""})) << topic;
    }
    EXPECT_FALSE(is_accepted({"/services/" + std::string(246, 'n'), "/user/a#1", ""}));
    EXPECT_FALSE(is_accepted({"/services/a", "/user/a#1", "g"}));
}

}  // namespace
}  // namespace motet
