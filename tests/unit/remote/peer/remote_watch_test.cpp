// Death watch between whole nodes.
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

TEST(RemoteWatch, StoppedActorNotifiesWatcher) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> watched = b.spawn_noting("watched");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref remote = a.ref(b, "/user/watched");
    watcher->watch(*remote);
    // System messages are sent first. So an answer to a later message shows that the other node knows the watch.
    ASSERT_TRUE(soon([&] { return b.remoting->counters().frames_in >= 2; }));
    watched->deliver_system(new SystemMessage{SystemKind::stop, {}});
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote->path()));
}

TEST(RemoteWatch, TerminatedFollowsTheLastMessage) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ptr<Cell> talker = b.spawn("talker", [&](Context &context, const Envelope &envelope) {
        if (envelope.type() == b.word) {
            for (int i = 0; i < 2000; ++i) {
                EXPECT_EQ(context.reply(b.word, bytes(std::string(200, 'x'))), Code::OK);
            }
            context.self().deliver_system(new SystemMessage{SystemKind::stop, {}});
        }
        return Code::OK;
    });
    const Ref remote = a.ref(b, "/user/talker");
    watcher->watch(*remote);
    a.tell(remote, "go", watcher.get());
    const std::vector<std::string> lines = a.journal.wait_for(2001);
    ASSERT_EQ(lines.size(), 2001u);
    EXPECT_EQ(lines[2000], "watcher: terminated " + remote->path());
}

TEST(RemoteWatch, MissingActorNotifiesWatcher) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref remote = a.ref(b, "/user/nobody");
    watcher->watch(*remote);
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote->path()));
}

TEST(RemoteWatch, IsEndedByUnwatch) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> first = b.spawn_noting("first");
    const Ptr<Cell> second = b.spawn_noting("second");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref remote_first = a.ref(b, "/user/first");
    const Ref remote_second = a.ref(b, "/user/second");
    watcher->watch(*remote_first);
    watcher->watch(*remote_second);
    watcher->unwatch(*remote_first);
    first->deliver_system(new SystemMessage{SystemKind::stop, {}});
    second->deliver_system(new SystemMessage{SystemKind::stop, {}});
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote_second->path()));
    for (const std::string &line : a.journal.lines()) {
        EXPECT_NE(line, "watcher: terminated " + remote_first->path());
    }
}

TEST(RemoteWatch, WatchersOfOneNodeAreLimited) {
    LoopbackNode a;
    LoopbackNode b("S", 0, {{"remote.watch.max-watchers", "2"}});
    const Ptr<Cell> watched = b.spawn_noting("watched");
    const Ref there = a.ref(b, "/user/watched");
    const auto spawn_watcher = [&](const std::string &name) {
        return a.spawn(name, [&a](Context &, const Envelope &envelope) {
            if (envelope.type() == types::terminated) {
                const Bytes body = envelope.payload();
                a.journal.add(std::ranges::equal(body, encode_terminated(true, false))   ? "stopped"
                              : std::ranges::equal(body, encode_terminated(false, true)) ? "no contact"
                                                                                         : "other");
            }
            return Code::OK;
        });
    };
    const Ptr<Cell> restless = spawn_watcher("restless");
    for (int i = 0; i < 5; ++i) {
        restless->watch(*there);
        restless->unwatch(*there);
    }
    for (const std::string name : {"one", "two", "three"}) {
        spawn_watcher(name)->watch(*there);
    }
    EXPECT_TRUE(a.journal.wait_for_line("no contact"));
    watched->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    EXPECT_EQ(a.journal.wait_for(3), (std::vector<std::string>{"no contact", "stopped", "stopped"}));
}

TEST(RemoteWatch, KilledOrMissingNodeNotifiesWatcher) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_noting("watched");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref remote = a.ref(b, "/user/watched");
    watcher->watch(*remote);
    const Ref nowhere = a.system->resolve("motet.tcp://S@127.0.0.1:1/user/x").value();
    watcher->watch(*nowhere);
    ASSERT_TRUE(soon([&] { return b.remoting->counters().frames_in >= 3; }));
    b.kill();
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote->path()));
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + nowhere->path()));
}

TEST(RemoteWatch, NodeLostByClusterNotifiesWatcher) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_noting("watched");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    a.remoting->set_member({b.remoting->address(), b.system->uid()}, true);
    const Ref remote = a.ref(b, "/user/watched");
    watcher->watch(*remote);
    ASSERT_TRUE(soon([&] { return b.remoting->counters().frames_in >= 2; }));
    EXPECT_EQ(a.remoting->peers().value().at(0).phi, 0.0);
    a.remoting->node_lost(b.remoting->address(), b.system->uid(), "removed");
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote->path()));
    EXPECT_TRUE(soon([&] { return a.tell(remote, "late") == Code::QUARANTINED; }));
    EXPECT_GE(a.dead(Code::QUARANTINED), 1u);
}

// Watches more actors than the limit of unacknowledged messages. Some are watched by a path without a uid.
TEST(RemoteWatch, RestartedNodeNotifiesAllWatchers) {
    constexpr int kWatched = 200;
    LoopbackNode a("S", 0, {{"remote.system-message-buffer", "50"}});
    auto b = std::make_unique<LoopbackNode>();
    const uint16_t port = b->port();
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const auto name = [](int i) { return "watched-" + std::to_string(i); };
    for (int i = 0; i < kWatched; ++i) {
        const Ptr<Cell> watched = b->spawn_noting(name(i));
        const std::string incarnation = i % 2 == 0 ? "" : "#" + std::to_string(watched->incarnation());
        watcher->watch(*a.ref(*b, "/user/" + name(i) + incarnation));
        if (i % 20 == 19) {  // a reply shows that the earlier messages have arrived
            const Ptr<Cell> brief = b->spawn_noting("brief");
            const Ref remote = a.ref(*b, "/user/brief#" + std::to_string(brief->incarnation()));
            watcher->watch(*remote);
            brief->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
            ASSERT_EQ(a.journal.wait_for(static_cast<size_t>(i / 20 + 1)).size(), static_cast<size_t>(i / 20 + 1));
        }
    }
    const size_t before = a.journal.lines().size();
    b->kill();
    b = std::make_unique<LoopbackNode>("S", port);
    for (int i = 0; i < kWatched; ++i) {
        b->spawn_noting(name(i));
    }
    const Ref again = a.ref(*b, "/user/" + name(0));
    ASSERT_TRUE(soon([&] { return a.tell(again, "hello") == Code::OK && !b->journal.lines().empty(); }));
    EXPECT_EQ(a.journal.wait_for(before + kWatched).size(), before + kWatched);
    EXPECT_EQ(a.remoting->peers().value().at(0).state, Association::State::active);
}

}  // namespace
}  // namespace motet
