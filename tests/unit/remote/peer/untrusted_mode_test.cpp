// A node in untrusted mode: the messages from other nodes that it drops, and those that it accepts.
#include <msgpack.hpp>

#include "core/local/message/scanner.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

Trust trust(TypeTable &types, const std::map<std::string, std::string> &settings) {
    Config config;
    for (const auto &[key, value] : settings) {
        EXPECT_TRUE(config.set(key, value).ok()) << key;
    }
    return Trust(config, types, [](const Address &node) { return node.host == "here"; });
}

TEST(Trust, KeylessPeersAreClientsOnlyInUntrustedMode) {
    TypeTable types;
    EXPECT_EQ(trust(types, {}).of_unauthenticated(), Rights::member);
    EXPECT_EQ(trust(types, {{"remote.untrusted-mode", "on"}}).of_unauthenticated(), Rights::client);
}

TEST(Trust, AdmitsOpenTypesToOpenActors) {
    TypeTable types;
    const TypeId word = types.intern("test.Word").value();
    const TypeId shut = types.intern("test.ShutDown").value();
    const Trust little = trust(types, {{"remote.trusted-selection-paths", "/user/door,/user/desk,/system/cluster"},
                                       {"remote.possibly-harmful-types", "test.ShutDown"}});
    for (const char *path :
         {"/user/door", "/user/desk", "/user/a#17", "/temp/1#9", "/user/door#3", "/system/cluster"}) {
        EXPECT_TRUE(little.admits(word, path)) << path;
        EXPECT_FALSE(little.admits(shut, path)) << path;
        for (TypeId type = 1; type < types::first_user; ++type) {
            EXPECT_EQ(little.admits(type, path), rights_needed(type) == Rights::client) << path << " " << type;
        }
    }
    for (const char *path :
         {"/user/a", "/user/a#0", "/user/a#00", "/user/*", "/user/*#17", "/user/door/child", "/user", "/user/door/",
          "/", "", "/user/door/../a", "/user/door/../a#17", "/user/doo?", "nonsense", "/system/handover"}) {
        EXPECT_FALSE(little.admits(word, path)) << path;
    }
}

class OpenRooms final : public EntityProvider {
  public:
    bool is_open_to_clients(std::string_view name) const override { return name == "rooms"; }
    Opening opening_of(std::string_view, std::string_view type) const override {
        return type == "test.Word" ? Opening::open : type == "test.New" ? Opening::in_other_release : Opening::closed;
    }

    Ptr<EntityGroup> group(std::string_view) override { return nullptr; }
    bool lacks_store(const std::string &) const override { return false; }
    bool shares_entities(const Address &) const override { return true; }
    void join_by_store() override {}
};

TEST(Trust, AdmitsClientsOnlyToTheEntitiesThatTheHostHasOpened) {
    TypeTable types;
    const TypeId word = types.intern("test.Word").value();
    const auto rooms = make_counted<OpenRooms>();
    const Trust host(Config(), types, [](const Address &) { return true; }, [&rooms] { return rooms.get(); });
    const Address client = Address::tcp("S", "client", 1);
    EXPECT_TRUE(host.admits(word, "/entities/rooms/a") && host.may_name(client, "rooms/a"));
    EXPECT_TRUE(host.admits(types::client_question, "/system/receptionist"));
    EXPECT_TRUE(host.admits(types::entities_question, "/system/entities"));
    for (const char *path : {"/entities/vaults/a", "/entities/rooms/*", "/entities/rooms/..", "/entities/rooms/a/cart",
                             "/entities/rooms", "/user/rooms", "/user/rooms/$proxy-1/instance/a", "/system/entities"}) {
        EXPECT_FALSE(host.admits(word, path)) << path;
    }
    for (const std::string &path : {std::string("vaults/a"), client.text() + "/entities/vaults/a"}) {
        EXPECT_FALSE(host.may_name(client, path)) << path;
    }
    EXPECT_FALSE(host.admits(word, "/system/receptionist"));
    const TypeId closed = types.intern("test.Closed").value();
    for (const char *path : {"/entities/rooms/a", "//entities/rooms/a"}) {
        EXPECT_EQ(host.why_refused(client, word, {}, path, true), "");
        EXPECT_NE(host.why_refused(client, closed, {}, path, true).find("open_to_clients"), std::string::npos);
    }
    const TypeId of_update = types.intern("test.New").value();
    EXPECT_EQ(host.why_refused(client, of_update, {}, "/entities/rooms/a", true), Trust::kOpenInOtherRelease);
    EXPECT_NE(host.why_refused(client, of_update, {}, "/entities/rooms/a", false), Trust::kOpenInOtherRelease);
}

TEST(Trust, LetsClientsNameOnlyTheirOwnActorsAndOpenOnes) {
    TypeTable types;
    const Trust little = trust(types, {{"remote.trusted-selection-paths", "/user/door"}});
    const Address client = Address::tcp("S", "client", 1);
    const std::string here = "motet.tcp://S@here:1";
    const std::string open[] = {client.text() + "/user/a",
                                client.text() + "/user/*",
                                here + "/user/door",
                                here + "/user/a#17",
                                "/user/door",
                                "not a path"};
    const std::string closed[] = {here + "/user/a",
                                  here + "/user/*",
                                  here + "/user/*#3",
                                  here + "/",
                                  "/user/a",
                                  "/user/door/../a",
                                  "motet.tcp://S@unknown:1/user/a#17"};
    const auto message = [](const std::string &path) {
        msgpack::sbuffer buffer;
        msgpack::packer<msgpack::sbuffer> packer(buffer);
        packer.pack_map(1).pack("reply-to").pack_array(1).pack_ext(path.size(), kRefExtension);
        packer.pack_ext_body(path.data(), static_cast<uint32_t>(path.size()));
        return ByteVector(buffer.data(), buffer.data() + buffer.size());
    };
    const auto json = [](const std::string &path) {
        const std::string text = R"({"reply-to": [{"$ref": ")" + path + R"("}]})";
        return ByteVector(text.begin(), text.end());
    };
    for (const std::string key : {R"(\u0024ref)", R"($\u0072ef)", R"($r\u0065f)", R"($re\u0066)"}) {
        const std::string text = "{\"" + key + R"(": "/system/log"})";
        EXPECT_FALSE(little.may_name_all(client, "test.Word+json", ByteVector(text.begin(), text.end()))) << key;
    }
    for (const std::string &path : open) {
        EXPECT_TRUE(little.may_name(client, path)) << path;
        EXPECT_TRUE(little.may_name_all(client, "test.Word", message(path))) << path;
        EXPECT_TRUE(little.may_name_all(client, "test.Word+json", json(path))) << path;
    }
    for (const std::string &path : closed) {
        EXPECT_FALSE(little.may_name(client, path)) << path;
        EXPECT_FALSE(little.may_name_all(client, "test.Word", message(path))) << path;
        EXPECT_FALSE(little.may_name_all(client, "test.Word+json", json(path))) << path;
        EXPECT_TRUE(little.may_name_all(client, "test.Word+own", message(path))) << "only the program can read it";
    }
}

TEST(Trust, AcceptsOnlyPathsThatMeanOneActor) {
    Config config;
    for (const char *path :
         {"user/a", "/", "/user/*", "/user/a#1", "/user//a", "/user/../a", "/user/a/", "/user/a b"}) {
        const Status set = config.set("remote.trusted-selection-paths", path);
        EXPECT_EQ(set.code(), Code::BAD_VALUE) << path;
    }
}

class UntrustedMode : public testing::Test {
  protected:
    LoopbackNode client{"S"};
    LoopbackNode node{"S",
                      0,
                      {{"remote.untrusted-mode", "on"},
                       {"remote.trusted-selection-paths", "/user/door"},
                       {"remote.possibly-harmful-types", "test.Harm"}}};

    // Returns a ref that the client could have got in a message, in contrast to one made from a name.
    Ref known(const Ptr<Cell> &actor) { return client.system->resolve(actor->full_path()).value(); }

    void expect_dropped(uint64_t count) {
        EXPECT_TRUE(soon([&] { return node.dead(Code::UNTRUSTED) == count; })) << node.dead(Code::UNTRUSTED);
        EXPECT_TRUE(soon([&] { return node.remoting->counters().untrusted == count; }));
    }
};

TEST_F(UntrustedMode, DropsMessagesToUntrustedNames) {
    node.spawn_noting("door");
    const Ptr<Cell> other = node.spawn_noting("other");
    client.tell(client.ref(node, "/user/other"), "by name");
    client.tell(client.ref(node, "/user/*"), "by pattern");
    client.tell(client.ref(node, "/user/door/../other"), "by a detour");
    client.tell(client.ref(node, "/user/door"), "trusted");
    EXPECT_TRUE(node.journal.wait_for_line("door: trusted"));
    expect_dropped(3);
    client.tell(known(other), "known");
    EXPECT_TRUE(node.journal.wait_for_line("other: known"));
    EXPECT_EQ(node.journal.lines(), (std::vector<std::string>{"door: trusted", "other: known"}));
    const DeadLetterBody last = node.system->dead_letters().recent().back();
    EXPECT_EQ(last.cause, Code::UNTRUSTED);
    EXPECT_EQ(last.target, node.remoting->address().text() + "/user/door/../other");
}

TEST_F(UntrustedMode, DropsHarmfulTypesEvenForTrustedTargets) {
    const Ptr<Cell> door = node.spawn_noting("door");
    const TypeId harm = client.system->types().intern("test.Harm").value();
    for (const Ref &target : {known(door), client.ref(node, "/user/door")}) {
        for (const TypeId type : {types::poison_pill, types::kill, types::broadcast, harm}) {
            target->deliver(Envelope::make(type, {}, nullptr, {}));
        }
    }
    client.tell(known(door), "still there");
    EXPECT_TRUE(node.journal.wait_for_line("door: still there"));
    expect_dropped(8);
    EXPECT_EQ(node.journal.lines().size(), 1u);
    // Untrusted mode does not affect messages within the node.
    door->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    EXPECT_TRUE(node.journal.wait_for_line("door: signal motet.PostStop"));
}

TEST_F(UntrustedMode, DropsAndAcknowledgesSystemMessages) {
    const Ptr<Cell> door = node.spawn_noting("door");
    const Ptr<Cell> watcher = client.spawn_noting("watcher");
    const Ref known_door = known(door);
    watcher->watch(*known_door);
    expect_dropped(1);
    door->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    EXPECT_TRUE(node.journal.wait_for_line("door: signal motet.PostStop"));
    // The second message arrives after the first one. So the first one has had no effect by then.
    const Ref other = client.ref(node, "/user/other");
    watcher->watch(*other);
    expect_dropped(2);
    EXPECT_TRUE(client.journal.lines().empty());
}

TEST_F(UntrustedMode, DropsMessagesWithALocalSender) {
    const Ptr<Cell> door = node.spawn_echo("door");
    node.spawn_noting("other");
    const TypeId word = client.system->types().intern("test.Word").value();
    for (const Ref &sender : {client.ref(node, "/user/other"), known(door)}) {
        known(door)->deliver(Envelope::make(word, {}, sender.get(), {}));
    }
    expect_dropped(2);
    EXPECT_TRUE(node.journal.lines().empty());
}

TEST_F(UntrustedMode, ClientCannotMakeTheNodeCallOtherAddresses) {
    const Ptr<Cell> door = node.spawn_echo("door");
    const TypeId word = client.system->types().intern("test.Word").value();
    const Ref sender = client.system->resolve("motet.tcp://S@127.0.0.1:1/user/a#17").value();
    known(door)->deliver(Envelope::make(word, {}, sender.get(), {}));
    expect_dropped(1);
    EXPECT_EQ(node.remoting->counters().peers, 1u);
}

TEST(Remoting, DroppedMessageKeepsNoTypeNameOfAPeer) {
    LoopbackNode node("S", 0, {{"remote.handshake-timeout", "100ms"}});
    TypeTable &types = node.system->types();
    const TypeId type = types.learn("stranger.Forwarded").value();
    node.system->resolve("motet.tcp://S@127.0.0.1:1/user/a").value()->deliver(Envelope::make(type, {}, nullptr, {}));
    ASSERT_TRUE(soon([&] { return node.dead(Code::GATED) == 1; }));
    EXPECT_FALSE(types.find("stranger.Forwarded").has_value());
    types.release(type);
}

TEST_F(UntrustedMode, ReceivesTerminatedForItsOwnWatches) {
    const Ptr<Cell> theirs = client.spawn_noting("theirs");
    const Ptr<Cell> watcher = node.spawn_noting("watcher");
    watcher->watch(*node.system->resolve(theirs->full_path()).value());
    theirs->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    EXPECT_TRUE(node.journal.wait_for_line("watcher: terminated " + theirs->path()));
}

TEST_F(UntrustedMode, AsksWorkInBothDirections) {
    node.spawn_echo("door");
    client.spawn_echo("echo");
    std::string answer;
    EXPECT_TRUE(client.ask(client.ref(node, "/user/door"), "hello", &answer).ok());
    EXPECT_EQ(answer, "hello");
    EXPECT_TRUE(node.ask(node.ref(client, "/user/echo"), "and back", &answer).ok());
    EXPECT_EQ(answer, "and back");
    EXPECT_EQ(node.dead(Code::UNTRUSTED), 0u);
}

TEST_F(UntrustedMode, IdentifyFindsNoActorAtUntrustedPaths) {
    node.spawn_noting("other");
    const Ptr<Cell> asker = client.spawn_noting("asker");
    client.ref(node, "/user/other")->deliver(Envelope::make(types::identify, {}, asker.get(), {}));
    EXPECT_TRUE(client.journal.wait_for_line("asker: signal motet.ActorIdentity"));
    expect_dropped(1);
}

}  // namespace
}  // namespace motet
