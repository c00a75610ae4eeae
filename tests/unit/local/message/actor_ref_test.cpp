#include "core/local/message/actor_ref.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(WithoutProxies, NamesAnEntityAndItsDescendantsByTheKey) {
    EXPECT_EQ(without_proxies("/user/rooms/$proxy-6/instance/a"), "rooms/a");
    EXPECT_EQ(without_proxies("motet.tcp://s@host:1/user/rooms/$proxy-6/instance/a/cart#7"), "rooms/a/cart#7");
}

TEST(WithoutProxies, NamesTheActorsOfTheEngineByTheirHost) {
    EXPECT_EQ(without_proxies("/user/rooms/$proxy-6"), "/user/rooms");
    EXPECT_EQ(without_proxies("/user/rooms/$proxy-6/instance#3"), "/user/rooms");
    EXPECT_EQ(without_proxies("motet.tcp://s@host:1/user/$entities-rooms/$proxy-6"), "motet.tcp://s@host:1/user/rooms");
}

// A dead letter can have any text of a peer as its target.
TEST(WithoutProxies, KeepsAllOtherTexts) {
    for (const char *path : {"", "rooms/a", "/user/workers/6/instance", "$proxy-6", "/$proxy-6", "a/$proxy-6/b/c",
                             "/user/a$proxy-6/b/c"}) {
        EXPECT_EQ(without_proxies(path), path);
    }
}

}  // namespace
}  // namespace motet
