// Nodes that encrypt their connections and identify each other by their keys.
#include <filesystem>
#include <zmq.hpp>

#include "tests/unit/remote/keys/key_files.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

class Curve : public testing::Test {
  protected:
    std::map<std::string, std::string> with(const std::string &name,
                                            std::map<std::string, std::string> more = {}) const {
        more.merge(files.settings(name));
        return more;
    }

    // Returns why a node with these settings cannot start.
    static Status refusal(const std::map<std::string, std::string> &settings) {
        Config config;
        EXPECT_TRUE(config.set("log.level", "off").ok());
        for (const auto &[key, value] : settings) {
            EXPECT_TRUE(config.set(key, value).ok()) << key;
        }
        const Ptr<System> system = System::start(config).value();
        const Result<Ptr<Remoting>> started = Remoting::open(*system, Remoting::zmq_transport(*system));
        EXPECT_FALSE(started.ok());
        EXPECT_TRUE(system->close(60 * kSecond).ok());
        return Status(started.status().code(), started.status().message());
    }

    static std::string place(const LoopbackNode &node) { return "127.0.0.1:" + std::to_string(node.port()); }

    const KeyFiles files;
};

TEST_F(Curve, NodesWithOwnKeysUseEveryLane) {
    files.write("peers", files.make("one") + " 127.0.0.1\n" + files.make("two") + " localhost\n");
    LoopbackNode a("S", 0, with("one"));
    LoopbackNode b("S", 0, with("two", {{"remote.host", "localhost"}}));
    a.spawn_echo("echo");
    b.spawn_echo("echo");
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "secret", &answer).ok());
    EXPECT_EQ(answer, "secret");
    EXPECT_TRUE(b.ask(b.ref(a, "/user/echo"), "too", &answer).ok());
    const Ptr<Cell> watched = b.spawn_noting("watched");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref remote = a.ref(b, "/user/watched");
    watcher->watch(*remote);
    watched->deliver_system(new SystemMessage{SystemKind::stop, {}});
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote->path()));
}

TEST_F(Curve, NodesMayShareOneKey) {
    files.write("peers", files.make("all") + " *\n");
    LoopbackNode a("S", 0, with("all"));
    LoopbackNode b("S", 0, with("all"));
    b.spawn_echo("echo");
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "hi", &answer).ok());
}

TEST_F(Curve, UnlistedKeyIsRefused) {
    const std::string good = files.make("good");
    files.write("peers", good + " *\n");
    files.write("wide", good + " *\n" + files.make("bad") + " 127.0.0.9\n");
    LoopbackNode b("S", 0, with("good"));
    b.spawn_noting("actor");
    LoopbackNode stranger("S", 0,
                          {{"remote.curve.enabled", "on"},
                           {"remote.curve.key-file", files.path("bad")},
                           {"remote.curve.authorized-keys-file", files.path("wide")},
                           {"remote.handshake-timeout", "8s"}});
    const Ptr<Cell> events = stranger.spawn_noting("events");
    stranger.system->events().subscribe({types::associated, types::remoting_shut_down}, *events);
    EXPECT_EQ(stranger.tell(stranger.ref(b, "/user/actor"), "let me in"), Code::OK);
    EXPECT_TRUE(soon([&] { return b.remoting->counters().refused_connections > 0; }));
    EXPECT_TRUE(stranger.journal.wait_for_line("events: signal motet.remote.AssociationError"));
    EXPECT_TRUE(soon([&] { return stranger.dead(Code::GATED) == 1; }));
    EXPECT_EQ(b.remoting->counters().frames_in, 0u);
    EXPECT_TRUE(b.journal.lines().empty());
}

TEST_F(Curve, PeerWithoutEncryptionIsRefused) {
    files.write("peers", files.make("good") + " *\n");
    LoopbackNode b("S", 0, with("good"));
    LoopbackNode plain("S", 0, {{"remote.handshake-timeout", "3s"}});
    const Ref actor = plain.ref(b, "/user/actor");
    uint64_t sent = 0;
    ASSERT_TRUE(soon([&] {  // a connection may be reset before the reason arrives; then the next one delivers it
        if (plain.dead(Code::GATED) == sent) {
            plain.tell(actor, "hi");
            ++sent;
        }
        return !plain.refusals.lines().empty();
    }));
    const std::string reason = plain.refusals.lines().front();
    EXPECT_NE(reason.find("is not a node with the same remote.curve.enabled"), std::string::npos) << reason;
    EXPECT_TRUE(soon([&] { return plain.dead(Code::GATED) == sent; }));
    b.tell(b.ref(plain, "/user/actor"), "hi");
    zmq::context_t context;
    zmq::socket_t stranger(context, zmq::socket_type::dealer);
    stranger.set(zmq::sockopt::linger, 0);
    stranger.connect("tcp://" + place(b));
    stranger.send(zmq::str_buffer("garbage"), zmq::send_flags::none);
    LoopbackNode a("S", 0, with("good"));
    b.spawn_echo("echo");
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "hi", &answer).ok());
    EXPECT_EQ(b.remoting->counters().malformed_frames, 0u);
}

TEST_F(Curve, AKeyOfAnotherAddressIsRefused) {
    files.write("peers", files.make("one") + " 127.0.0.1\n" + files.make("two") + " 127.0.0.2\n");
    LoopbackNode a("S", 0, with("one"));
    LoopbackNode liar("S", 0, with("two"));  // at 127.0.0.1, with the key of 127.0.0.2
    liar.tell(liar.ref(a, "/user/actor"), "hi");
    const std::string reason = liar.refusals.wait_for(1).at(0);
    EXPECT_NE(reason.find(" is not the one that the table of members or remote.curve.authorized-keys-file of "),
              std::string::npos)
        << reason;
    EXPECT_GE(a.remoting->counters().refused_hellos, 1u);
    // It does not get messages either, because another key is expected there.
    a.tell(a.ref(liar, "/user/actor"), "hi");
    EXPECT_TRUE(soon([&] { return a.remoting->counters().frames_out == 0; }));
}

TEST_F(Curve, TheListNamesMembersAndClients) {
    files.write("peers", files.make("first") + " 127.0.0.1\n" + files.make("second") + " 127.0.0.1\n" +
                             files.make("one") + " client\n" + files.make("two") + " client\n");
    LoopbackNode first("S", 0, with("first", {{"remote.untrusted-mode", "on"}}));
    LoopbackNode second("S", 0, with("second"));
    LoopbackNode one("S", 0, with("one", {{"remote.host", "localhost"}}));
    LoopbackNode two("S", 0, with("two", {{"remote.host", "localhost"}}));
    const Ptr<Cell> actor = first.spawn_echo("actor");
    first.tell(first.ref(two, "/user/actor"), "too early: until it calls, another client is expected there");
    for (LoopbackNode *const node : {&one, &two, &second}) {
        const Ref known = node->system->resolve(actor->full_path()).value();
        std::string answer;
        EXPECT_TRUE(node->ask(known, "hi", &answer).ok()) << "the answer needs the key of the one who asked";
        if (node != &second) {
            known->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
            EXPECT_TRUE(node->ask(known, "still there", &answer).ok());
        }
    }
    EXPECT_EQ(first.dead(Code::UNTRUSTED), 2u);
    second.ref(first, "/user/actor")->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    EXPECT_TRUE(soon([&] { return actor->stopped(); }));
}

TEST_F(Curve, ChangedListIsReloaded) {
    const std::string one = files.make("one");
    const std::string two = files.make("two");
    files.write("peers", one + " 127.0.0.1\n");
    files.write("both", one + " 127.0.0.1\n" + two + " localhost\n");
    LoopbackNode a("S", 0, with("one"));
    LoopbackNode b("S", 0,
                   {{"remote.host", "localhost"},
                    {"remote.curve.enabled", "on"},
                    {"remote.curve.key-file", files.path("two")},
                    {"remote.curve.authorized-keys-file", files.path("both")},
                    {"remote.handshake-timeout", "2s"}});
    a.spawn_noting("actor");
    const Ref actor = b.ref(a, "/user/actor");
    ASSERT_TRUE(soon([&] {
        b.tell(actor, "too early");
        return a.remoting->counters().refused_connections > 0;
    }));

    // A malformed list changes nothing. A correct one lets the other node connect.
    files.write("peers", "nonsense\n");
    files.write("peers", one + " 127.0.0.1\n" + two + " localhost\n");
    ASSERT_TRUE(soon([&] {
        b.tell(actor, "in");
        return !a.journal.lines().empty();
    }));
    // Thousands of messages have waited. One that arrives after the removal would end the connection too early.
    b.tell(actor, "all in");
    ASSERT_TRUE(a.journal.wait_for_line("actor: all in"));

    // After its removal from the list, its messages are no longer accepted, although its connections still exist.
    const Ptr<Cell> events = a.spawn_noting("events");
    a.system->events().subscribe({types::associated, types::remoting_shut_down}, *events);
    files.write("peers", one + " 127.0.0.1\n");
    ASSERT_TRUE(a.journal.wait_for_line("events: signal motet.remote.Disassociated"));
    const size_t heard = a.journal.lines().size();
    const Remoting::Counters before = a.remoting->counters();
    ASSERT_TRUE(soon([&] {
        b.tell(actor, "out");
        return a.remoting->counters().refused_connections > before.refused_connections;
    }));
    EXPECT_GT(a.remoting->counters().frames_in, before.frames_in);
    EXPECT_EQ(a.journal.lines().size(), heard);
}

TEST_F(Curve, PeerThatLearnsLateOfANewKeyLosesNoMessage) {
    const std::string one = files.make("one") + " 127.0.0.1\n";
    const std::string old_key = files.make("two") + " localhost\n";
    const std::string new_key = files.make("next") + " localhost\n";
    files.write("peers", one + old_key);
    files.write("all", one + old_key + new_key);
    LoopbackNode a("S", 0, with("one", {{"remote.handshake-timeout", "60s"}}));
    LoopbackNode b("S", 0,
                   with("two", {{"remote.host", "localhost"},
                                {"remote.curve.authorized-keys-file", files.path("all")},
                                {"remote.handshake-timeout", "60s"}}));
    a.spawn_noting("actor");
    b.spawn_noting("actor");
    const auto exchange = [&](const char *text) {
        EXPECT_EQ(a.tell(a.ref(b, "/user/actor"), text), Code::OK);
        EXPECT_EQ(b.tell(b.ref(a, "/user/actor"), text), Code::OK);
    };
    exchange("before");
    ASSERT_TRUE(a.journal.wait_for_line("actor: before") && b.journal.wait_for_line("actor: before"));

    std::filesystem::rename(files.path("next"), files.path("two"));
    ASSERT_TRUE(b.remoting->reload_keys().ok());
    exchange("between");
    ASSERT_TRUE(soon([&] { return !b.refusals.lines().empty(); }));
    files.write("peers", one + new_key);
    ASSERT_TRUE(a.remoting->reload_keys().ok());
    EXPECT_TRUE(a.journal.wait_for_line("actor: between") && b.journal.wait_for_line("actor: between"));
    EXPECT_EQ(a.dead(Code::GATED) + b.dead(Code::GATED), 0u);
}

TEST_F(Curve, ValidListAppliesDespiteInvalidOwnKey) {
    const std::string one = files.make("one");
    files.write("peers", one + " 127.0.0.1\n");
    LoopbackNode a("S", 0, with("one"));
    a.spawn_noting("actor");
    chmod(files.path("one").c_str(), 0644);
    files.write("peers", one + " 127.0.0.1\n" + files.make("two") + " localhost\n");
    EXPECT_EQ(a.remoting->reload_keys().code(), Code::BAD_VALUE);
    LoopbackNode b("S", 0, with("two", {{"remote.host", "localhost"}, {"remote.handshake-timeout", "2s"}}));
    ASSERT_TRUE(soon([&] {
        b.tell(b.ref(a, "/user/actor"), "in");
        return !a.journal.lines().empty();
    }));
}

TEST_F(Curve, InvalidSettingsFailAtStart) {
    const std::string key = files.make("node");
    files.write("peers", key + " *\n");
    EXPECT_EQ(refusal({{"remote.curve.enabled", "on"}}).message(),
              "remote.curve.key-file: encryption needs this file; see docs/security.md");
    EXPECT_EQ(refusal({{"remote.curve.key-file", files.path("node")}}).message(),
              "remote.curve.authorized-keys-file: encryption needs this file; see docs/security.md");
    std::map<std::string, std::string> settings = files.settings("node");
    settings["remote.curve.key-file"] = files.path("absent");
    EXPECT_EQ(refusal(settings).message(),
              "remote.curve.key-file: cannot read \"" + files.path("absent") + "\": No such file or directory");
    settings = files.settings("node");
    settings["remote.curve.authorized-keys-file"] = "";
    EXPECT_EQ(refusal(settings).message(),
              "remote.curve.authorized-keys-file: encryption needs this file; see docs/security.md");
    chmod(files.path("node").c_str(), 0644);
    const Status open = refusal(files.settings("node"));
    EXPECT_EQ(open.code(), Code::BAD_VALUE);
    EXPECT_EQ(open.message(), "remote.curve.key-file: \"" + files.path("node") +
                                  "\" can be read by others than its owner (its mode is 0644); run: chmod 600 " +
                                  files.path("node"));
}

}  // namespace
}  // namespace motet
