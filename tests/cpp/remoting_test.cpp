// Several nodes in one process, in the C++ binding: actors created on other nodes, information about peers, and
// backpressure.
#include "support.h"

#include <cstdio>
#include <unistd.h>

namespace {

motet::Config connected() { return quiet().set("remote.enabled", "on").set("cluster.enabled", "off"); }

TEST(CppRemoting, CreatesActorsOnOtherNodes) {
    motet::System here(connected());
    motet::System there(connected());
    there.register_actor("test.Worker", motet::actor([](motet::Context &context, const Ping &) {
                             const std::vector<std::uint8_t> with = context.arguments();
                             context.reply(Text{std::string(with.begin(), with.end())});
                         }));
    motet::Props worker = motet::Props::of_type("test.Worker", {'h', 'i'});
    const motet::Ref ref = here.spawn(motet::on_node(std::move(worker), there.address()), "worker");
    EXPECT_EQ(ref.ask<Text>(Ping{}, patience).get(), Text{"hi"});
    EXPECT_EQ(ref.path().rfind(here.address() + "/user/worker", 0), 0u);
    here.close(patience);
    there.close(patience);
}

TEST(CppRemoting, TellsOfPeersAndWritable) {
    motet::System here(connected());
    motet::System there(connected());
    auto [texts, props] = collector<Text>();
    const motet::Ref far = here.ref(there.spawn(props).path());
    EXPECT_EQ(far.wait_writable(100, std::chrono::duration_cast<std::chrono::milliseconds>(patience)), motet::Code::ok);
    auto [notices, waiting] = collector<motet::Writable>();
    EXPECT_EQ(far.notify_writable(100, here.spawn(waiting)), motet::Code::ok);
    EXPECT_EQ(notices->take(1)[0].code, motet::Code::ok);
    far.tell(Text{"x"});
    EXPECT_EQ(texts->take(1)[0], Text{"x"});
    const std::vector<motet::Peer> peers = here.peers();
    ASSERT_EQ(peers.size(), 1u);
    EXPECT_EQ(peers[0].address, there.address());
    EXPECT_EQ(peers[0].state, "active");
    here.close(patience);
    there.close(patience);
}

TEST(CppRemoting, AskEndsWhenItsAnswerIsTooLarge) {
    for (const auto &[own, others] : {std::pair{"128MiB", "1MiB"}, {"1MiB", "128MiB"}}) {
        motet::System here(connected().set("remote.max-message-size", own));
        motet::System there(connected().set("remote.max-message-size", others));
        there.spawn(motet::actor([](motet::Context &context, const Ping &) {
                        (void)context.reply(Text{std::string(2'000'000, 'x')});
                    }),
                    "large");
        try {
            (void)here.ref(there.address() + "/user/large").ask<Text>(Ping{}, patience).get();
            FAIL() << "answered";
        } catch (const motet::Error &error) {
            EXPECT_EQ(error.code(), motet::Code::too_large) << error.what();
        }
        here.close(patience);
        there.close(patience);
    }
}

TEST(CppRemoting, AskEndsWhenNoNodeListens) {
    motet::System here(connected());
    motet::System there(connected());
    const std::string address = there.address();
    there.close(patience);
    for (const char *question : {"the first", "while it is looked for"}) {
        try {
            (void)here.ref(address + "/user/gone").ask<Text>(Text{question}, 1h).get();
            FAIL() << "answered";
        } catch (const motet::Error &error) {
            EXPECT_EQ(error.code(), motet::Code::gated) << error.what();
            EXPECT_NE(std::string(error.what()).find("no node answers at " + address), std::string::npos)
                << error.what();
        }
    }
    here.close(patience);
}

TEST(CppRemoting, TellsOfEvents) {
    motet::System here(connected());
    motet::System there(connected());
    auto [listening, first] = collector<motet::remoting::Listening>();
    here.events().subscribe<motet::remoting::Listening>(here.spawn(first));
    EXPECT_EQ(listening->take(1)[0].local, here.address());
    auto [associated, second] = collector<motet::remoting::Associated>();
    here.events().subscribe<motet::remoting::Associated>(here.spawn(second));
    auto [ended, third] = collector<motet::remoting::Disassociated>();
    here.events().subscribe<motet::remoting::Disassociated>(here.spawn(third));
    here.ref(there.address() + "/user/nobody").tell(Ping{});
    EXPECT_EQ(associated->take(1)[0].remote, there.address());
    const std::string gone = there.address();
    there.close(patience);
    EXPECT_EQ(ended->take(1)[0].remote, gone);
    here.close(patience);
}

TEST(CppRemoting, CreatesAndReloadsKeys) {
    const std::string secret = testing::TempDir() + "motet-node-" + std::to_string(getpid()) + ".key";
    motet::create_keys(secret);
    EXPECT_PRED2(contains, error_of([&] { motet::create_keys(secret); }), "ALREADY_EXISTS");
    EXPECT_PRED2(contains, error_of([] { motet::System(connected()).reload_keys(); }), "remote.curve.enabled");
    EXPECT_EQ(std::remove(secret.c_str()), 0);
    EXPECT_EQ(std::remove((secret + ".pub").c_str()), 0);
}

}  // namespace
