#include "core/remote/peer/post_quota.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

constexpr Nanos kQuotaHour = 3600 * kSecond;
constexpr size_t kQuarterOfQuota = 1024 - PostQuota::kBytesPerPost;

// Returns how many posts of a size the quota takes at one time.
int posts_taken(PostQuota &quota, ClientId client, size_t size, Nanos now) {
    int taken = 0;
    while (taken < 1000 && quota.charge(client, size, now).ok()) {
        ++taken;
    }
    return taken;
}

TEST(PostQuota, RefillsEvenlyAndSavesAtMostOneHour) {
    PostQuota quota(4096);
    EXPECT_EQ(posts_taken(quota, 1, kQuarterOfQuota, 0), 4);
    EXPECT_EQ(posts_taken(quota, 1, kQuarterOfQuota, kQuotaHour / 4 - 1), 0);
    EXPECT_EQ(posts_taken(quota, 1, kQuarterOfQuota, kQuotaHour / 2), 2);
    EXPECT_EQ(posts_taken(quota, 1, kQuarterOfQuota, 100 * kQuotaHour), 4);
}

TEST(PostQuota, CountsEmptyPostsAndEachClientAlone) {
    PostQuota quota(4096);
    EXPECT_EQ(posts_taken(quota, 1, 0, 0), 16);
    EXPECT_EQ(posts_taken(quota, 3, 0, 0), 16);
}

TEST(PostQuota, SaysWhenARefusedPostWillFit) {
    PostQuota quota(4096);
    EXPECT_EQ(quota.charge(1, 4096, 0).code(), Code::TOO_LARGE);
    EXPECT_EQ(posts_taken(quota, 1, kQuarterOfQuota, 0), 4);
    const Status refusal = quota.charge(1, kQuarterOfQuota, kSecond);
    EXPECT_EQ(refusal.code(), Code::QUEUE_FULL);
    EXPECT_EQ(refusal.message(), "the client has used up its quota: this post counts as 1024 bytes, and a client may "
                                 "post 4096 in an hour (remote.clients.post-bytes-per-hour); try again in 899000 ms");
    EXPECT_TRUE(quota.charge(1, kQuarterOfQuota, 900 * kSecond).ok());
}

}  // namespace
}  // namespace motet
