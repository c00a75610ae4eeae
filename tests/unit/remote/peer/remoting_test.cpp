// Whole nodes that send each other messages.
#include "tests/unit/remote/peer/loopback_node.h"
#include "tests/unit/remote/peer/port_forwarder.h"

namespace motet {
namespace {

TEST(Remoting, TellsAndRepliesInOrder) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_echo("echo");
    const Ptr<Cell> noting = a.spawn_noting("noting");
    const Ref echo = a.ref(b, "/user/echo");
    EXPECT_EQ(echo->path(), b.remoting->address().text() + "/user/echo");
    for (int i = 0; i < 1000; ++i) {
        EXPECT_EQ(a.tell(echo, std::to_string(i), noting.get()), Code::OK);
    }
    const std::vector<std::string> lines = a.journal.wait_for(1000);
    ASSERT_EQ(lines.size(), 1000u);
    for (int i = 0; i < 1000; ++i) {
        EXPECT_EQ(lines[static_cast<size_t>(i)], "noting: " + std::to_string(i));
    }
}

TEST(Remoting, SendsManyEnvelopesInOneFrame) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_noting("noting");
    const Ref noting = a.ref(b, "/user/noting");
    size_t sent = 0;
    EXPECT_TRUE(soon([&] {  // a slow thread may send messages one by one for a while
        const uint64_t before = a.remoting->counters().frames_out;
        for (int i = 0; i < 1000; ++i) {
            EXPECT_EQ(a.tell(noting, "x"), Code::OK);
        }
        sent += 1000;
        return b.journal.wait_for(sent).size() == sent && a.remoting->counters().frames_out - before < 1000;
    }));
}

TEST(Remoting, AnswersAsksAndCarriesTraces) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_echo("echo");
    std::string answer;
    const Status status = a.ask(a.ref(b, "/user/echo"), "question", &answer);
    EXPECT_TRUE(status.ok()) << status.message();
    EXPECT_EQ(answer, "question");

    Random random(1);
    const TraceContext trace = TraceContext::root(random, true);
    std::promise<TraceContext> seen;
    b.spawn("traced", [&](Context &, const Envelope &envelope) {
        if (envelope.type() == b.word) {
            seen.set_value(envelope.trace());
        }
        return Code::OK;
    });
    a.ref(b, "/user/traced")->deliver(Envelope::make(a.word, {}, nullptr, trace));
    EXPECT_EQ(seen.get_future().get().trace_low, trace.trace_low);
}

TEST(Remoting, ReachesSelectionsAndThirdParties) {
    LoopbackNode a;
    LoopbackNode b;
    LoopbackNode c;
    b.spawn_noting("worker-1");
    b.spawn_noting("worker-2");
    b.spawn_noting("other");
    EXPECT_EQ(a.tell(a.ref(b, "/user/worker-*"), "hi"), Code::OK);
    EXPECT_TRUE(b.journal.wait_for_line("worker-1: hi"));
    EXPECT_TRUE(b.journal.wait_for_line("worker-2: hi"));

    // b replies to a sender on c that it knows only through a.
    b.spawn_echo("echo");
    const Ptr<Cell> far = c.spawn_noting("far");
    const Ref far_seen_by_a = a.system->resolve(far->full_path()).value();
    EXPECT_EQ(a.tell(a.ref(b, "/user/echo"), "for c", far_seen_by_a.get()), Code::OK);
    EXPECT_TRUE(c.journal.wait_for_line("far: for c"));
}

TEST(Remoting, DeadLetterNamesItsHops) {
    LoopbackNode a;
    LoopbackNode b;
    const Ref gone = a.ref(b, "/user/gone");
    const Ptr<Cell> forwarder = a.spawn("forwarder", [&a, gone](Context &context, const Envelope &envelope) {
        return envelope.type() == a.word ? context.forward(*gone) : Code::OK;
    });
    EXPECT_EQ(a.tell(forwarder, "by way of the forwarder"), Code::OK);
    ASSERT_TRUE(soon([&] { return b.dead(Code::STOPPED) == 1; }));
    EXPECT_EQ(a.tell(gone, "straight"), Code::OK);
    ASSERT_TRUE(soon([&] { return b.dead(Code::STOPPED) == 2; }));
    const std::deque<DeadLetterBody> letters = b.system->dead_letters().recent();
    const std::string node = a.remoting->address().text();
    EXPECT_EQ(letters[0].hops.first, (std::vector<std::string>{forwarder->path(), node}));
    EXPECT_EQ(letters[0].hops.all, 2);
    EXPECT_EQ(letters[1].hops.first, std::vector<std::string>{node});
}

TEST(Remoting, IdentifyFindsRemoteActorOrNone) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> actor = b.spawn_noting("present");
    const auto identify = [&](const std::string &path) {
        std::promise<std::string> found;
        const Result<Ptr<Ask>> asked = Ask::send(
            *a.system, *a.ref(b, path), types::identify, {}, 60 * kSecond, {}, [&](Status status, Envelope *envelope) {
                found.set_value(!status.ok()         ? status.message()
                                : envelope->sender() ? envelope->sender()->full_path()
                                                     : "none");
                if (envelope) {
                    envelope->destroy();
                }
            });
        EXPECT_TRUE(asked.ok());
        return found.get_future().get();
    };
    EXPECT_EQ(identify("/user/present"), actor->full_path());
    EXPECT_EQ(identify("/user/absent"), "none");
}

TEST(Remoting, NeverTouchesTheNetworkForItsOwnAddress) {
    LoopbackNode a;
    a.spawn_noting("here");
    EXPECT_EQ(a.tell(a.ref(a, "/user/here"), "hi"), Code::OK);
    const std::string by_other_name = "motet.tcp://S@localhost:" + std::to_string(a.port()) + "/user/here";
    EXPECT_EQ(a.tell(a.system->resolve(by_other_name).value(), "again"), Code::OK);
    EXPECT_EQ(a.journal.wait_for(2), (std::vector<std::string>{"here: hi", "here: again"}));
    EXPECT_EQ(a.remoting->counters().frames_out, 0u);
}

TEST(Remoting, RestartedNodeIsReachedAtOnce) {
    LoopbackNode a;
    auto b = std::make_unique<LoopbackNode>();
    const uint16_t port = b->port();
    b->spawn_echo("echo");
    const Ref echo = a.ref(*b, "/user/echo");
    std::string answer;
    ASSERT_TRUE(a.ask(echo, "first", &answer).ok());
    b->kill();
    b = std::make_unique<LoopbackNode>("S", port);
    b->spawn_echo("echo");
    // The new instance sends first, which ends the gated state.
    a.spawn_echo("echo");
    ASSERT_TRUE(b->ask(b->ref(a, "/user/echo"), "hello", &answer).ok());
    EXPECT_TRUE(a.ask(echo, "second", &answer).ok());
    EXPECT_EQ(answer, "second");
}

TEST(Remoting, FindsANewInstanceAfterTheReconnectBackoff) {
    LoopbackNode a;
    auto b = std::make_unique<LoopbackNode>();
    const uint16_t port = b->port();
    b->spawn_noting("actor");
    const Ref actor = a.ref(*b, "/user/actor");
    a.tell(actor, "first");
    ASSERT_TRUE(b->journal.wait_for_line("actor: first"));
    b->kill();
    EXPECT_TRUE(soon([&] { return a.tell(actor, "while it is gone") == Code::GATED; }));
    b = std::make_unique<LoopbackNode>("S", port);
    b->spawn_noting("actor");
    EXPECT_TRUE(soon([&] { return a.tell(actor, "second") == Code::OK; }));
    EXPECT_TRUE(b->journal.wait_for_line("actor: second"));
}

TEST(Remoting, NeverMistakesANewActorForAnOldOne) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> old = b.spawn_noting("actor");
    const Ref remote = a.system->resolve(old->full_path()).value();
    a.tell(remote, "old");
    ASSERT_TRUE(b.journal.wait_for_line("actor: old"));
    old->deliver_system(new SystemMessage{SystemKind::stop, {}});
    ASSERT_TRUE(soon([&] { return b.system->user_guardian()->children().find("actor") != old; }));
    b.spawn_noting("actor");
    a.tell(remote, "for the old one");
    a.tell(a.ref(b, "/user/actor"), "for any");
    EXPECT_TRUE(b.journal.wait_for_line("actor: for any"));
    EXPECT_EQ(b.dead(Code::STOPPED), 1u);
}

TEST(Remoting, NameReachesTheCurrentIncarnation) {
    LoopbackNode a;
    LoopbackNode b;
    const Ref whoever = a.ref(b, "/user/actor");
    a.tell(whoever, "before there is one");
    ASSERT_TRUE(soon([&] { return b.dead(Code::STOPPED) == 1; }));
    for (int life = 1; life <= 3; ++life) {
        const Ptr<Cell> actor = b.spawn_noting("actor");
        a.tell(whoever, std::to_string(life));
        ASSERT_TRUE(b.journal.wait_for_line("actor: " + std::to_string(life)));
        actor->deliver_system(new SystemMessage{SystemKind::stop, {}});
        ASSERT_TRUE(soon([&] { return b.system->user_guardian()->children().find("actor") != actor; }));
    }
    a.tell(whoever, "after the last");
    EXPECT_TRUE(soon([&] { return b.dead(Code::STOPPED) == 2; }));
}

TEST(Remoting, OversizedMessageIsADeadLetter) {
    LoopbackNode a("S", 0, {{"remote.max-frame-size", "8KiB"}, {"remote.max-message-size", "8100"}});
    LoopbackNode b;
    b.spawn_noting("actor");
    const Ref actor = a.ref(b, "/user/actor");
    EXPECT_EQ(a.tell(actor, std::string(8192, 'x')), Code::TOO_LARGE);
    EXPECT_EQ(a.tell(actor, std::string(9000, 'x')), Code::TOO_LARGE);
    EXPECT_EQ(a.dead(Code::TOO_LARGE), 2u);
    EXPECT_EQ(a.tell(actor, std::string(8000, 'x')), Code::OK);
    EXPECT_TRUE(b.journal.wait_for_line("actor: " + std::string(8000, 'x')));
}

TEST(Remoting, FullQueueReportsEveryRefusedMessage) {
    LoopbackNode a("S", 0, {{"remote.queue-size", "64KiB"}});
    const Ref nowhere = a.system->resolve("motet.tcp://S@127.0.0.1:1/user/x").value();
    int taken = 0;
    Code code = Code::OK;
    while ((code = a.tell(nowhere, std::string(1000, 'x'))) == Code::OK) {
        ASSERT_LT(++taken, 100);
    }
    EXPECT_EQ(code, Code::QUEUE_FULL);
    a.remoting->node_lost(Address::tcp("S", "127.0.0.1", 1), 0, "test");
    a.remoting->stop(0);
    EXPECT_EQ(a.dead(Code::CLOSED), static_cast<uint64_t>(taken));
    EXPECT_EQ(a.dead(Code::QUEUE_FULL), 1u);
    EXPECT_EQ(a.tell(nowhere, "late"), Code::CLOSED);
}

using Settings = std::map<std::string, std::string>;

// Two nodes, and a gateway between the first and the second.
struct Divided {
    explicit Divided(const Settings &settings_of_a = {})
        : a("S", 0, settings_of_a),
          b("S", between.port, {{"remote.bind-port", behind(between)}, {"remote.unix-socket", "off"}}) {}

    static std::string behind(PortForwarder &gateway) {
        const uint16_t port = PortForwarder::free_port();
        gateway.lead_to(port);
        return std::to_string(port);
    }

    PortForwarder between;
    LoopbackNode a;
    LoopbackNode b;
};

TEST(Remoting, BrokenConnectionLosesNoMessage) {
    Divided nodes;
    auto &[between, a, b] = nodes;
    const Ptr<Cell> events = a.spawn_noting("events");
    a.system->events().subscribe({types::disassociated, types::disassociated}, *events);
    b.spawn_noting("little");
    b.spawn_noting("much");
    const Ref little = a.ref(b, "/user/little");
    const Ref large = a.ref(b, "/user/much");
    std::vector<std::string> of_little = {"little: first"};
    std::vector<std::string> of_much;
    a.tell(little, "first");
    b.journal.wait_for(1);
    between.swallow();
    for (int i = 0; i < 5; ++i) {
        a.tell(little, of_little.emplace_back("little: " + std::to_string(i)).substr(8));
        a.tell(large, of_much.emplace_back("much: " + std::string(300'000, static_cast<char>('a' + i))).substr(6));
    }
    const auto peer = [&sender = a] { return sender.remoting->peers().value().at(0); };
    ASSERT_TRUE(soon([&] { return peer().queued == 0; }));
    between.cut();
    std::vector<std::string> lines = b.journal.wait_for(11);
    std::stable_partition(lines.begin(), lines.end(), [](const std::string &line) { return line[0] == 'l'; });
    of_little.insert(of_little.end(), of_much.begin(), of_much.end());
    EXPECT_EQ(lines, of_little);
    EXPECT_EQ(b.dead(Code::TRANSPORT), 0u);
    EXPECT_TRUE(a.journal.lines().empty());
}

TEST(Remoting, SecondBreakSoonAfterTheFirstLosesNoMessage) {
    Divided nodes(Settings{{"remote.reconnect-backoff", "1h"}});
    auto &[between, a, b] = nodes;
    b.spawn_noting("actor");
    const Ref actor = a.ref(b, "/user/actor");
    a.tell(actor, "first");
    b.journal.wait_for(1);
    for (const std::string word : {"second", "third"}) {
        between.swallow();
        EXPECT_EQ(a.tell(actor, word), Code::OK);
        ASSERT_TRUE(soon([&sender = a] { return sender.remoting->peers().value().at(0).queued == 0; }));
        between.cut();
        ASSERT_TRUE(b.journal.wait_for_line("actor: " + word));
    }
    EXPECT_EQ(b.journal.lines().size(), 3u);
}

TEST(Remoting, EndedAssociationCountsEveryLostMessage) {
    Divided nodes(Settings{{"remote.handshake-timeout", "10s"}});  // the first handshake must fit too
    auto &[between, a, b] = nodes;
    const std::string much(100'000, 'x');
    b.spawn_noting("little");
    b.spawn_noting("much");
    const Ref little = a.ref(b, "/user/little");
    const Ref large = a.ref(b, "/user/much");
    a.tell(little, "first");
    a.tell(large, much);
    b.journal.wait_for(2);
    between.swallow();
    for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(a.tell(little, "lost"), Code::OK);
        EXPECT_EQ(a.tell(large, much), Code::OK);
    }
    const auto peer = [&sender = a] { return sender.remoting->peers().value().at(0); };
    ASSERT_TRUE(soon([&] { return peer().queued == 0; }));
    between.cut_off();
    ASSERT_TRUE(soon([&] { return peer().state == Association::State::idle; }));
    EXPECT_EQ(b.dead(Code::TRANSPORT), 0u);
    EXPECT_GE(a.dead(Code::UNREACHABLE), 10u) << "the first two may not have been acknowledged either";
    between.cut();
    EXPECT_EQ(a.tell(little, "last"), Code::OK);
    EXPECT_TRUE(b.journal.wait_for_line("little: last"));
    EXPECT_TRUE(soon([&receiver = b] { return receiver.dead(Code::TRANSPORT) == 10; })) << "of both lanes";
    EXPECT_EQ(a.tell(large, much + "!"), Code::OK);
    EXPECT_TRUE(b.journal.wait_for_line("much: " + much + "!"));
    EXPECT_EQ(b.dead(Code::TRANSPORT), 10u);
    EXPECT_EQ(b.journal.lines().size(), 4u);
}

TEST(Remoting, ConnectsAgainIfItsMessagesDoNotArrive) {
    Divided nodes(Settings{{"remote.watch.acceptable-pause", "1h"}});
    auto &[between, a, b] = nodes;
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ptr<Cell> events = a.spawn_noting("events");
    a.system->events().subscribe({types::disassociated, types::disassociated}, *events);
    b.spawn_noting("actor");
    for (const char *nobody : {"/user/first", "/user/second"}) {
        const Ref there = a.ref(b, nobody);
        watcher->watch(*there);
        ASSERT_TRUE(a.journal.wait_for_line("watcher: terminated " + there->path()));
        a.tell(a.ref(b, "/user/actor"), nobody);
        ASSERT_TRUE(b.journal.wait_for_line("actor: " + std::string(nobody)));
        between.clog();  // blocks the existing connections
    }
    EXPECT_EQ(a.journal.lines().size(), 2u);
    EXPECT_EQ(b.journal.lines().size(), 2u);
}

TEST(Remoting, ConnectsAgainIfTheMessagesOfOneLaneDoNotArrive) {
    Divided nodes;
    auto &[between, a, b] = nodes;
    const std::string much(100'000, 'x');
    b.spawn_noting("little");
    b.spawn_noting("much");
    a.tell(a.ref(b, "/user/little"), "first");
    ASSERT_TRUE(b.journal.wait_for_line("little: first"));
    a.tell(a.ref(b, "/user/much"), much);
    ASSERT_TRUE(b.journal.wait_for_line("much: " + much));
    between.clog(1);  // the peer still answers on the ordinary lane
    a.tell(a.ref(b, "/user/much"), much + "!");
    EXPECT_TRUE(b.journal.wait_for_line("much: " + much + "!"));
    EXPECT_EQ(b.journal.lines().size(), 3u);
}

TEST(Remoting, SendsShutdownNotice) {
    LoopbackNode a;
    auto b = std::make_unique<LoopbackNode>();
    const Ptr<Cell> events = a.spawn_noting("events");
    a.system->events().subscribe({types::associated, types::remoting_shut_down}, *events);
    b->spawn_noting("actor");
    a.tell(a.ref(*b, "/user/actor"), "hi");
    ASSERT_TRUE(b->journal.wait_for_line("actor: hi"));
    b.reset();
    EXPECT_TRUE(a.journal.wait_for_line("events: signal motet.remote.Disassociated"));
}

TEST(Remoting, InvalidSettingErrorNamesTheValue) {
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok());
    ASSERT_TRUE(config.set("remote.host", "0.0.0.0").ok());
    const Ptr<System> system = System::start(config).value();
    const Result<Ptr<Remoting>> started = Remoting::open(*system, Remoting::zmq_transport(*system));
    ASSERT_FALSE(started.ok());
    EXPECT_EQ(started.status().code(), Code::BAD_VALUE);
    EXPECT_EQ(started.status().message().rfind("remote.host: \"0.0.0.0\" is not an address", 0), 0u);
    EXPECT_TRUE(system->close(60 * kSecond).ok());
}

}  // namespace
}  // namespace motet
