// Information of a node about its peers: events and reports. Also unused associations.
#include <algorithm>
#include <filesystem>
#include <zmq.hpp>

#include "core/local/message/decode.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace peers_test {

using State = Association::State;

// Records every event of remoting as "type remote inbound cause".
void note_events(LoopbackNode &node, const std::string &topic = "remoting") {
    const Ptr<Cell> actor = node.spawn("events-" + topic, [&node](Context &, const Envelope &envelope) {
        if (envelope.type() >= types::remoting_error && envelope.type() <= types::remoting_shut_down) {
            const auto text = [&](const char *name) {
                return "|" + decode_field<std::string>(envelope.payload(), name, "").value();
            };
            node.journal.add(node.system->types().name(envelope.type()) + text("local") + text("remote") +
                             text("cause"));
        }
        return Code::OK;
    });
    node.system->events().subscribe(EventStream::named(node.system->types(), topic).value().front(), *actor);
}

TEST(RemotingEvents, ALaterSubscriberGetsTheListeningAddress) {
    LoopbackNode a;
    const std::string line = "motet.remote.Listening|" + a.remoting->address().text() + "||";
    note_events(a, "motet.remote.Listening");
    EXPECT_TRUE(a.journal.wait_for_line(line));
    note_events(a, "motet.remote.ShutDown");
    a.remoting->stop(0);
    EXPECT_TRUE(
        a.journal.wait_for_line("motet.remote.ShutDown|" + a.remoting->address().text() + "||the system closes"));
    note_events(a);  // a new subscriber gets no earlier events
    EXPECT_EQ(a.journal.lines().size(), 2u);
}

TEST(Peers, ReportHasTheirCurrentState) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_echo("echo");
    EXPECT_TRUE(a.remoting->peers().value().empty());
    std::string answer;
    ASSERT_TRUE(a.ask(a.ref(b, "/user/echo"), "x", &answer).ok());
    const std::vector<PeerReport> peers = a.remoting->peers().value();
    ASSERT_EQ(peers.size(), 1u);
    EXPECT_EQ(peers[0].address, b.remoting->address());
    EXPECT_EQ(peers[0].uid, b.system->uid());
    EXPECT_EQ(peers[0].state, State::active);
    EXPECT_EQ(peers[0].phi, 0.0);
    a.remoting->stop(0);
    EXPECT_EQ(a.remoting->peers().status().code(), Code::CLOSED);
}

size_t open_sockets() {
    const std::filesystem::directory_iterator descriptors("/proc/self/fd");
    return static_cast<size_t>(std::count_if(begin(descriptors), end(descriptors), [](const auto &descriptor) {
        std::error_code closed;  // meanwhile
        return std::filesystem::read_symlink(descriptor, closed).string().starts_with("socket:");
    }));
}

// Both ends of both connections are in this process.
TEST(Peers, AsksNeedOneConnectionEachWay) {
    LoopbackNode a("S", 0, {{"remote.unix-socket", "off"}});
    LoopbackNode b;
    b.spawn_echo("echo");
    const size_t before = open_sockets();
    std::string answer;
    ASSERT_TRUE(a.ask(a.ref(b, "/user/echo"), "x", &answer).ok());
    EXPECT_EQ(open_sockets() - before, 4u);
}

TEST(Peers, AreSuspectedMoreTheLongerTheyAreSilent) {
    LoopbackNode a("S", 0, {{"remote.watch.acceptable-pause", "1h"}});
    LoopbackNode b;
    b.spawn_noting("watched");
    a.spawn_noting("watcher")->watch(*a.ref(b, "/user/watched"));
    ASSERT_TRUE(soon([&] { return b.remoting->counters().frames_in >= 8; }));
    EXPECT_LT(a.remoting->peers().value().at(0).phi, 1.0);
    LoopbackNode c("S", 0, {{"remote.watch.acceptable-pause", "200ms"}, {"remote.watch.threshold", "1000"}});
    c.spawn_noting("watcher")->watch(*c.ref(b, "/user/watched"));
    ASSERT_TRUE(soon([&] { return c.remoting->counters().frames_in >= 8; }));
    b.kill();
    EXPECT_TRUE(soon([&] { return c.remoting->peers().value().at(0).phi > 3.0; }));
}

TEST(Peers, UnusedPeerDisconnectsAndReconnects) {
    LoopbackNode a("S", 0, {{"remote.idle-timeout", "2s"}});
    LoopbackNode b("S", 0, {{"remote.idle-timeout", "2s"}});
    b.spawn_echo("echo");
    note_events(a);
    const Ref echo = a.ref(b, "/user/echo");
    std::string answer;
    for (int i = 0; i < 3; ++i) {
        ASSERT_TRUE(a.ask(echo, "x" + std::to_string(i), &answer).ok());
        EXPECT_EQ(answer, "x" + std::to_string(i));
        ASSERT_TRUE(soon([&] { return a.remoting->peers().value().at(0).state == State::idle; }));
        ASSERT_TRUE(soon([&] { return b.remoting->peers().value().at(0).state == State::idle; }));
        EXPECT_EQ(a.remoting->peers().value().at(0).uid, b.system->uid());
    }
    const std::string line = a.remoting->address().text() + "|" + b.remoting->address().text() + "|";
    EXPECT_TRUE(a.journal.wait_for_line("motet.remote.Associated|" + line));
    EXPECT_TRUE(
        a.journal.wait_for_line("motet.remote.Disassociated|" + line + "nothing was sent or received for 2000 ms"));
    EXPECT_EQ(a.remoting->counters().malformed_frames + b.remoting->counters().malformed_frames, 0u);
}

// The numbers for names on the old connections have no meaning for the new instance.
TEST(Peers, SilentlyRestartedPeerGetsNextMessage) {
    LoopbackNode a("S", 0, {{"remote.idle-timeout", "1s"}});
    auto b = std::make_unique<LoopbackNode>("S", 0, std::map<std::string, std::string>{{"remote.idle-timeout", "1s"}});
    const uint16_t port = b->port();
    b->spawn_noting("actor");
    const Ref actor = a.ref(*b, "/user/actor");
    a.tell(actor, "one");
    ASSERT_TRUE(b->journal.wait_for_line("actor: one"));
    ASSERT_TRUE(soon([&] { return a.remoting->peers().value().at(0).state == State::idle; }));
    ASSERT_TRUE(soon([&] { return b->remoting->peers().value().at(0).state == State::idle; }));
    b = nullptr;
    b = std::make_unique<LoopbackNode>("S", port);
    b->spawn_noting("actor");
    a.tell(actor, "two");
    EXPECT_TRUE(b->journal.wait_for_line("actor: two"));
}

TEST(Peers, EndedPeerIsForgotten) {
    LoopbackNode a;
    a.spawn_echo("echo");
    for (int i = 0; i < 5; ++i) {
        LoopbackNode b;
        std::string answer;
        ASSERT_TRUE(b.ask(b.ref(a, "/user/echo"), "x", &answer).ok());
        const Ptr<Cell> actor = b.spawn_noting("actor");
        EXPECT_EQ(b.tell(b.ref(a, "/user/echo"), "y", actor.get()), Code::OK);
        ASSERT_TRUE(b.journal.wait_for_line("actor: y"));
    }
    EXPECT_TRUE(soon([&] { return a.remoting->counters().peers == 0; })) << a.remoting->counters().peers;
}

// The machine may have run for longer than the timeout. That must not affect a new association.
TEST(Peers, NewPeerIsNotIdle) {
    LoopbackNode a("S", 0, {{"remote.idle-timeout", "60s"}});
    a.spawn_noting("actor");
    note_events(a);
    for (int i = 0; i < 10; ++i) {
        LoopbackNode b;
        b.tell(b.ref(a, "/user/actor"), std::to_string(i));
        ASSERT_TRUE(a.journal.wait_for_line("actor: " + std::to_string(i)));
        for (const std::string &line : a.journal.lines()) {
            EXPECT_EQ(line.find("nothing was sent or received"), std::string::npos) << line;
        }
    }
}

TEST(Peers, WatchedPeerIsNotIdle) {
    LoopbackNode a("S", 0, {{"remote.idle-timeout", "6s"}});
    LoopbackNode b("S", 0, {{"remote.idle-timeout", "6s"}});
    b.spawn_noting("watched");
    note_events(a);
    a.spawn_noting("watcher")->watch(*a.ref(b, "/user/watched"));
    ASSERT_TRUE(soon([&] { return b.remoting->counters().frames_in >= 160; }));  // 8 s of heartbeats
    EXPECT_EQ(a.remoting->peers().value().at(0).state, State::active);
    for (const std::string &line : a.journal.lines()) {
        EXPECT_EQ(line.find("Disassociated"), std::string::npos) << line;
    }
}

TEST(RemotingEvents, EveryEventHasItsCause) {
    LoopbackNode a;
    note_events(a);
    const std::string own = a.remoting->address().text();
    {
        LoopbackNode b;
        b.spawn_noting("actor");
        a.tell(a.ref(b, "/user/actor"), "hi");
        ASSERT_TRUE(b.journal.wait_for_line("actor: hi"));
        EXPECT_TRUE(
            a.journal.wait_for_line("motet.remote.Associated|" + own + "|" + b.remoting->address().text() + "|"));
        a.remoting->node_lost(b.remoting->address(), 0, "it has to go");
        EXPECT_TRUE(a.journal.wait_for_line("motet.remote.Quarantined|" + own + "|" + b.remoting->address().text() +
                                            "|it has to go"));
        // The other node reports it when it sends to this node again.
        note_events(b);
        b.tell(b.ref(a, "/user/x"), "hi");
        EXPECT_TRUE(soon([&] {
            const std::vector<std::string> lines = b.journal.lines();
            return std::any_of(lines.begin(), lines.end(), [&](const std::string &line) {
                return line.starts_with("motet.remote.ThisSystemQuarantined|" + b.remoting->address().text() + "|" +
                                        own + "|");
            });
        }));
    }
    zmq::context_t context;
    zmq::socket_t stranger(context, zmq::socket_type::dealer);
    stranger.set(zmq::sockopt::linger, 0);
    stranger.connect("tcp://127.0.0.1:" + std::to_string(a.port()));
    stranger.send(zmq::str_buffer("rubbish"), zmq::send_flags::none);
    EXPECT_TRUE(a.journal.wait_for_line("motet.remote.Error|" + own +
                                        "||an unknown sender has sent: frame: shorter than a header"));
}

}  // namespace peers_test
}  // namespace motet
