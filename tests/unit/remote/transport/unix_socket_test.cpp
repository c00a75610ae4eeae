// Nodes of one machine move their frames to a Unix socket. tests/hostile/unix_test.py takes each step by hand.
#include <cinttypes>
#include <fstream>

#include "core/local/actor/ask/future.h"
#include "core/remote/transport/unix_wire.h"
#include "tests/soon.h"
#include "tests/unit/remote/keys/key_files.h"
#include "tests/unit/remote/peer/loopback_node.h"
#include "tests/unit/remote/peer/port_forwarder.h"

namespace motet {
namespace {

// Returns how many sockets have the name of a node: its listener, and one for each connection.
int unix_sockets_of(const LoopbackNode &node) {
    char name[32];
    std::snprintf(name, sizeof name, "@motet-%016" PRIx64, node.system->uid());
    std::ifstream table("/proc/net/unix");
    int count = 0;
    for (std::string line; std::getline(table, line);) {
        count += line.ends_with(name) ? 1 : 0;
    }
    return count;
}

// Asks until the frames in both directions have moved.
void move_to_unix(LoopbackNode &from, LoopbackNode &to) {
    to.spawn_echo("echo");
    const auto ask = [&] {
        std::string answer;
        EXPECT_TRUE(from.ask(from.ref(to, "/user/echo"), "hi", &answer).ok());
    };
    ask();
    ASSERT_TRUE(soon([&] { return unix_sockets_of(to) > 1 && unix_sockets_of(from) > 1; }));
    for (int i = 0; i < 10; ++i) {  // the admission takes a few turns of each node
        ask();
    }
}

TEST(UnixSocket, FramesNoLongerUseTcp) {
    PortForwarder between;
    const uint16_t inside = PortForwarder::free_port();
    between.lead_to(inside);
    LoopbackNode a;
    LoopbackNode b("S", between.port, {{"remote.bind-port", std::to_string(inside)}});
    move_to_unix(a, b);
    between.swallow();
    const std::string much(10'000, 'm');  // for the lane that has moved
    for (int i = 0; i < 5; ++i) {
        std::string answer;
        ASSERT_TRUE(a.ask(a.ref(b, "/user/echo"), much, &answer).ok());
        EXPECT_EQ(answer, much);
    }
    b.spawn_noting("all");
    const Ref all = a.ref(b, "/user/all");
    std::vector<std::string> sent;
    for (int i = 0; i < 300; ++i) {  // more than the socket takes at once
        ASSERT_EQ(a.tell(all, sent.emplace_back("all: " + std::to_string(i) + much).substr(5)), Code::OK);
    }
    EXPECT_TRUE(b.journal.wait_for(sent.size()) == sent);
}

TEST(UnixSocket, OrderHoldsWhileThePathChanges) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_noting("all");
    const Ref all = a.ref(b, "/user/all");
    std::vector<std::string> sent;
    const auto send_some = [&] {
        for (int i = 0; i < 20; ++i) {
            EXPECT_EQ(a.tell(all, sent.emplace_back("all: " + std::to_string(sent.size())).substr(5)), Code::OK);
        }
    };
    ASSERT_TRUE(soon([&] {
        send_some();
        return unix_sockets_of(b) > 1;
    }));
    for (int i = 0; i < 100; ++i) {
        send_some();
    }
    EXPECT_EQ(b.journal.wait_for(sent.size()), sent);
    EXPECT_EQ(b.remoting->counters().stale_frames, 0u);
}

TEST(UnixSocket, SettingKeepsFramesOnZeroMq) {
    LoopbackNode a;
    LoopbackNode b("S", 0, {{"remote.unix-socket", "off"}});
    b.spawn_echo("echo");
    for (int i = 0; i < 20; ++i) {
        std::string answer;
        EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "hi", &answer).ok());
    }
    EXPECT_EQ(unix_sockets_of(a), 1);
    EXPECT_EQ(unix_sockets_of(b), 0);
    EXPECT_EQ(b.remoting->counters().malformed_frames, 0u);
}

TEST(UnixSocket, ConnectionsEndWithTheirPeer) {
    const KeyFiles files;
    files.write("peers", files.make("key") + " *\n");
    LoopbackNode a("S", 0, files.settings("key"));
    LoopbackNode b("S", 0, files.settings("key"));
    move_to_unix(a, b);
    b.kill();
    EXPECT_TRUE(soon([&] { return unix_sockets_of(a) == 1; }));
}

TEST(UnixSocket, SplitterJoinsFramesOfAnyPieces) {
    const std::string stream("\3\0\0\0one\0\0\0\0\5\0\0\0three\6\0\0\0", 24);
    for (size_t piece = 1; piece <= stream.size(); ++piece) {
        FrameSplitter splitter(5);
        std::vector<std::string> frames;
        bool continues = true;
        for (size_t at = 0; at < stream.size(); at += piece) {
            ASSERT_TRUE(continues);
            continues = splitter.feed(bytes(std::string_view(stream).substr(at, piece)),
                                      [&](Bytes frame) { frames.push_back(text(frame)); });
        }
        EXPECT_FALSE(continues) << "the last frame is too large";
        EXPECT_EQ(frames, (std::vector<std::string>{"one", "", "three"}));
    }
}

TEST(RemoteAsk, WaitingThreadsGetTheirAnswers) {
    for (const char *setting : {"on", "off"}) {
        LoopbackNode a("S", 0, {{"remote.unix-socket", setting}});
        LoopbackNode b;
        b.spawn_echo("echo");
        const Ref echo = a.ref(b, "/user/echo");
        std::vector<std::thread> threads;
        for (int number = 0; number < 3; ++number) {
            threads.emplace_back([&, number] {
                for (int i = 0; i < 300; ++i) {
                    const std::string word = std::to_string(number) + " " + std::to_string(i);
                    const Ptr<Future> future = Future::ask(*echo, a.word, bytes(word), 60 * kSecond, {}).value();
                    ASSERT_TRUE(future->wait().ok());
                    EXPECT_EQ(text(future->reply()->payload()), word);
                }
            });
        }
        for (std::thread &thread : threads) {
            thread.join();
        }
    }
}

TEST(RemoteAsk, WaitEndsWithoutAnAnswer) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_noting("silent");
    const Ptr<Future> future = Future::ask(*a.ref(b, "/user/silent"), a.word, bytes("?"), 3600 * kSecond, {}).value();
    EXPECT_EQ(future->wait_for(20 * kMillisecond).code(), Code::TIMEOUT);
    std::thread closer([&] {
        b.journal.wait_for(1);
        a.close();
    });
    EXPECT_EQ(future->wait().code(), Code::CLOSED);
    closer.join();
}

TEST(RemoteAsk, AsksLeaveWhileTheirHandlerBlocks) {
    constexpr size_t kRounds = 20;
    constexpr size_t kAtOnce = 10;
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_noting("silent");
    const Ref silent = a.ref(b, "/user/silent");
    const Ptr<Cell> asker = a.spawn("asker", [&](Context &, const Envelope &envelope) {
        for (size_t round = 1; envelope.type() == a.word && round <= kRounds; ++round) {
            for (size_t i = 0; i < kAtOnce; ++i) {
                EXPECT_TRUE(Future::ask(*silent, a.word, bytes("?"), 3600 * kSecond, {}).ok());
            }
            a.journal.add(std::to_string(b.journal.wait_for(round * kAtOnce).size()));
        }
        return Code::OK;
    });
    a.tell(asker, "begin");
    EXPECT_EQ(a.journal.wait_for(kRounds).back(), std::to_string(kRounds * kAtOnce));
}

}  // namespace
}  // namespace motet
