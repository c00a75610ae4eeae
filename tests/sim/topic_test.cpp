// Topics and services on whole nodes: members and clients publish, subscribe and watch while nodes fail.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/cluster/state/available_nodes.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/message/body.h"
#include "core/local/message/scanner.h"
#include "core/remote/peer/remote_ref.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet::topic_test {

using Lines = std::vector<std::string>;

struct Reader {
    Ptr<Cell> actor;
    Lines texts;
    std::vector<size_t> listings;  // the number of actors in each
    int confirmations = 0;
    Code outcome = Code::OK;  // of its handler for a text
    bool replies = false;
    std::string sender;  // of the last text
    uint64_t trace = 0;
};

class Topics final : public TroubledCluster {
  public:
    explicit Topics(uint64_t seed, uint8_t members = 3, Settings settings = {})
        : TroubledCluster(seed, members, std::move(settings)) {
        start_all();
    }
    ~Topics() override {
        end_all();
        for (const auto &[number, client] : clients_) {
            simulation.crash(number);
        }
    }

    void start_client(uint8_t number) {
        start_other(number, {{"cluster.client.initial-contacts", Simulation::address(1, "Sim").text()}});
    }

    // Starts a node that begins to join.
    void start_member(uint8_t number) {
        start_other(number, {{"cluster.seed-nodes", Simulation::address(1, "Sim").text()}});
    }

    void start_other(uint8_t number, Settings settings) {
        settings.insert({{"system.name", "Sim"}, {"log.level", "off"}, {"cluster.downing.merge", "on"}});
        Config config;
        for (const auto &[key, value] : settings) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        clients_[number] = simulation.start(number, config).value();
    }

    Cluster &membership(uint8_t node) { return *(nodes.contains(node) ? nodes : clients_).at(node)->cluster(); }
    Status close(uint8_t node) { return (nodes.contains(node) ? nodes : clients_).at(node)->close(30 * kSecond); }
    System &system(uint8_t node) { return (nodes.contains(node) ? nodes : clients_).at(node)->system(); }
    Ref at(uint8_t node, const std::string &path) { return system(node).resolve(path).value(); }

    Reader &spawn_reader(uint8_t node, int64_t mailbox_capacity = 0) {
        Reader &reader = readers.emplace_back();
        const Ptr<Props> reads = props([&reader, this](Context &context, const Envelope &envelope) {
            if (envelope.type() == text_type) {
                reader.texts.push_back(text(envelope.payload()));
                reader.sender = envelope.sender() ? envelope.sender()->full_path() : "";
                reader.trace = context.trace().trace_low;
                return reader.replies ? context.reply(text_type, envelope.payload()) : reader.outcome;
            } else if (envelope.type() == types::listing) {
                const auto handle = msgpack::unpack(text(envelope.payload()).data(), envelope.payload().size());
                reader.listings.push_back(handle->via.map.ptr[1].val.via.array.size);
            }
            reader.confirmations += envelope.type() == types::subscribed || envelope.type() == types::unsubscribed;
            return Code::OK;
        });
        reads->mailbox_capacity = mailbox_capacity;
        reader.actor = system(node).spawn(*system(node).user_guardian(), reads, "", false).value();
        return reader;
    }

    static ByteVector request(const ActorRef &actor, const std::string &group = "") {
        const std::string path = actor.full_path();
        return encode_value([&](BodyPacker &packer) {
            packer.pack_map(3).pack("group").pack(group);
            for (const char *field : {"subscriber", "watcher"}) {
                packer.pack(field).pack_ext(path.size(), kRefExtension).pack_ext_body(path.data(), path.size());
            }
        });
    }

    void send(TypeId type, const Reader &reader, const std::string &path, const std::string &group = "") {
        const Ref topic = reader.actor->system().resolve(path).value();
        EXPECT_EQ(topic->tell(type, request(*reader.actor, group), reader.actor.get(), {}), Code::OK);
    }

    // Returns at the moment of the reply.
    Reader &subscribe(uint8_t node, const std::string &path, const std::string &group = "") {
        Reader &reader = spawn_reader(node);
        send(types::subscribe, reader, path, group);
        EXPECT_TRUE(soon([&] { return reader.confirmations == 1; }));
        return reader;
    }

    // Returns the texts.
    Lines publish(uint8_t node, const std::string &path, int count) {
        Lines texts;
        for (int i = 0; i < count; ++i) {
            texts.push_back(std::to_string(++published_));
            EXPECT_EQ(at(node, path)->tell(text_type, bytes(texts.back()), nullptr, {}), Code::OK);
        }
        return texts;
    }

    // Returns the error of an ask.
    std::string failure(uint8_t node, const std::string &path, TypeId type, Bytes payload) {
        std::optional<std::string> error;
        const auto done = [&](Status status, Envelope *reply) {
            const Status result = reply ? decode_failure(reply->payload()) : std::move(status);
            error = code_name(result.code()) + (" " + result.message());
            if (reply) {
                reply->destroy();
            }
        };
        EXPECT_TRUE(Ask::send(system(node), *at(node, path), type, payload, 10 * kSecond, {}, done).ok());
        EXPECT_TRUE(soon([&] { return error.has_value(); }));
        return error.value_or("");
    }

    // Returns the code with which an ask of a text ends.
    Code ask(uint8_t node, const std::string &path) {
        std::optional<Code> code;
        const auto done = [&](const Status &status, Envelope *reply) {
            code = status.code();
            if (reply) {
                reply->destroy();
            }
        };
        EXPECT_TRUE(Ask::send(system(node), *at(node, path), text_type, {}, 10 * kSecond, {}, done).ok());
        EXPECT_TRUE(soon([&] { return code.has_value(); }));
        return code.value_or(Code::TIMEOUT);
    }

    bool soon(const std::function<bool()> &condition) {
        return simulation.scheduler.run_until(simulation.scheduler.now().mono + 60 * kSecond, condition);
    }

    uint64_t received_envelopes(uint8_t node) {
        return system(node).extensions().find<Remoting>()->counters().envelopes_in;
    }
    uint64_t dead_letters(uint8_t node) { return system(node).dead_letters().recent().size(); }

    const TypeId text_type = TypeTable::of_process().intern("test.Text").value();
    std::deque<Reader> readers;

  private:
    void furnish(uint8_t, System &) override {}

    std::map<uint8_t, Ptr<Node>> clients_;
    int published_ = 0;
};

TEST(Topics, FirstMessagesOfANodeArriveInOrder) {
    for (const uint64_t seed : sim_seeds()) {
        Topics cluster(seed);
        const Reader &here = cluster.subscribe(1, "/topics/news");
        const Reader &there = cluster.subscribe(2, "/topics/news");
        const Reader &other = cluster.subscribe(2, "/topics/news/sport");
        Lines sent;
        for (int round = 0; round < 40; ++round) {  // they pass the queue at first, and later do not
            const Lines more = cluster.publish(3, "/topics/news", 20);
            sent.insert(sent.end(), more.begin(), more.end());
            cluster.run_for(kMillisecond);
        }
        cluster.run_for(kSecond);
        EXPECT_EQ(here.texts, sent);
        EXPECT_EQ(there.texts, sent);
        EXPECT_EQ(other.texts, Lines());
    }
}

TEST(Topics, NewMemberPublishesAtOnce) {
    for (const uint64_t seed : sim_seeds()) {
        Topics cluster(seed);
        const Reader &reader = cluster.subscribe(1, "/topics/news");
        ASSERT_TRUE(cluster.nodes[3]->close(30 * kSecond).ok());
        cluster.restart(3);
        cluster.publish(3, "/topics/other", 1);
        ASSERT_TRUE(cluster.nodes[3]->cluster()->wait_up(60 * kSecond).ok());
        const Lines sent = cluster.publish(3, "/topics/news", 3);
        cluster.run_for(kSecond);
        EXPECT_EQ(reader.texts, sent);
    }
}

TEST(Topics, RequestsAndMessagesStayInOrder) {
    Topics cluster(1);
    cluster.subscribe(1, "/topics/news");
    const Reader &reader = cluster.spawn_reader(1);
    cluster.send(types::subscribe, reader, "/topics/news");
    const Lines sent = cluster.publish(1, "/topics/news", 1);
    cluster.send(types::unsubscribe, reader, "/topics/news");
    cluster.publish(1, "/topics/news", 1);
    cluster.run_for(kSecond);
    EXPECT_EQ(reader.texts, sent);
    EXPECT_EQ(reader.confirmations, 2);
}

TEST(Topics, GetListingDelaysNoMessage) {
    Topics cluster(1);
    const Reader &reader = cluster.spawn_reader(1);
    cluster.send(types::subscribe, reader, "/services/tills");
    cluster.send(types::get_listing, reader, "/services/tills");
    cluster.run_for(kSecond);
    cluster.send(types::get_listing, reader, "/services/tills");
    EXPECT_EQ(cluster.at(1, "/services/none")->tell(cluster.text_type, {}, nullptr, {}), Code::STOPPED)
        << "a queued message returns OK";
    cluster.run_for(kSecond);
    EXPECT_EQ(reader.listings, (std::vector<size_t>{1, 1}));
}

TEST(Topics, NodeGetsOneCopyWithSenderAndTrace) {
    Topics cluster(1);
    for (int i = 0; i < 10; ++i) {
        cluster.subscribe(2, "/topics/news");
    }
    const Ptr<Cell> sender = cluster.spawn_reader(1).actor;
    const uint64_t before[] = {cluster.received_envelopes(2), cluster.received_envelopes(3)};
    for (int i = 0; i < 100; ++i) {
        (void)cluster.at(1, "/topics/news")->tell(cluster.text_type, {}, sender.get(), {1, 77, 3});
    }
    cluster.run_for(100 * kMillisecond);
    EXPECT_LT(cluster.received_envelopes(2) - before[0], 120u);
    EXPECT_LT(cluster.received_envelopes(3) - before[1], 20u);
    for (int i = 0; i < 10; ++i) {
        EXPECT_EQ(cluster.readers[i].texts.size(), 100u);
        EXPECT_EQ(cluster.readers[i].sender, sender->full_path());
        EXPECT_EQ(cluster.readers[i].trace, 77u);
    }
}

TEST(Topics, OneSubscriberOfEachGroupGetsAMessage) {
    Topics cluster(1);
    for (const uint8_t node : {1, 2, 3}) {
        cluster.subscribe(node, "/topics/orders", "billing");
    }
    const Reader &shipping = cluster.subscribe(2, "/topics/orders", "shipping");
    const Reader &audit = cluster.subscribe(2, "/topics/orders");
    const Lines sent = cluster.publish(1, "/topics/orders", 30);
    cluster.run_for(kSecond);
    std::set<std::string> billed;
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(cluster.readers[i].texts.size(), 10u);
        billed.insert(cluster.readers[i].texts.begin(), cluster.readers[i].texts.end());
    }
    EXPECT_EQ(billed.size(), 30u);
    EXPECT_EQ(shipping.texts, sent);
    EXPECT_EQ(audit.texts, sent);
}

TEST(Topics, NoSubscriberIsADeadLetterOnRequest) {
    Topics cluster(1);
    cluster.subscribe(2, "/topics/news").actor->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    cluster.run_for(kSecond);
    cluster.publish(1, "/topics/news", 1);
    cluster.run_for(kSecond);
    EXPECT_EQ(cluster.dead_letters(1) + cluster.dead_letters(2), 0u);
    for (const char *path : {"/topics/news;required", "/services/tills"}) {
        EXPECT_EQ(cluster.at(1, path)->tell(cluster.text_type, {}, nullptr, {}), Code::STOPPED);
    }
    EXPECT_EQ(cluster.dead_letters(1), 2u);
    EXPECT_EQ(cluster.failure(1, "/topics/news", cluster.text_type, {}),
              "NOT_BEGUN ask to motet.tcp://Sim@10.0.0.1:2551/topics/news: no actor is subscribed to it");
}

TEST(Topics, FullMailboxDoesNotAffectOthers) {
    Topics cluster(1);
    const Reader &slow = cluster.spawn_reader(1, 2);
    cluster.send(types::subscribe, slow, "/topics/news");
    const Reader &fast = cluster.subscribe(1, "/topics/news");
    const Lines sent = cluster.publish(1, "/topics/news", 10);
    cluster.run_for(kSecond);
    EXPECT_EQ(fast.texts, sent);
    EXPECT_LT(slow.texts.size(), 10u);
    EXPECT_EQ(slow.texts.size() + cluster.dead_letters(1), 10u);
}

TEST(Topics, InvalidRequestsFail) {
    Topics cluster(1);
    const Ptr<Cell> actor = cluster.spawn_reader(1).actor;
    const auto code = [&](uint8_t node, const char *path, TypeId type, Bytes payload) {
        const std::string error = cluster.failure(node, path, type, payload);
        return error.substr(0, error.find(' '));
    };
    EXPECT_EQ(code(1, "/topics/a", types::subscribe, {}), "MALFORMED");
    EXPECT_EQ(code(2, "/topics/a", types::subscribe, Topics::request(*actor)), "INVALID");
    EXPECT_EQ(code(1, "/services/a", types::subscribe, Topics::request(*actor, "group")), "INVALID");
    EXPECT_EQ(code(1, "/topics/a", types::subscribe, Topics::request(*actor, std::string(256, 'g'))), "INVALID");
    ByteVector numbered = Topics::request(*actor);
    numbered[7] = 5;  // in place of the empty group
    EXPECT_EQ(code(1, "/topics/a", types::subscribe, numbered), "MALFORMED");
    EXPECT_EQ(code(1, "/topics/a", types::get_routees, {}), "UNHANDLED");
    actor->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    cluster.run_for(kSecond);
    EXPECT_EQ(code(1, "/topics/a", types::watch_listing, Topics::request(*actor)), "STOPPED");
}

TEST(Topics, InvalidPathOfAnotherNodeHasNoActor) {
    Topics cluster(1);
    const std::string path = Simulation::address(2, "Sim").text() + "/topics/news;requierd";
    EXPECT_EQ(cluster.failure(1, path, cluster.text_type, {}).find("STOPPED"), 0u);
}

TEST(Topics, AskIsRetriableOnlyIfNoSubscriberHasBegunIt) {
    Topics cluster(1);
    cluster.subscribe(1, "/topics/news").outcome = Code::FAILED;
    cluster.subscribe(2, "/topics/news");
    cluster.simulation.network.split({1}, {2});
    const Ref other = cluster.at(1, Simulation::address(2, "Sim").text() + "/user");
    SendQueue &queue = static_cast<RemoteRef &>(*other).peer().queue;
    queue.large().hold("/topics/news;local", INT64_MAX);
    cluster.simulation.scheduler.after(kSecond, [&] { queue.refuse_asks("a test"); });
    EXPECT_TRUE(cluster.failure(1, "/topics/news", cluster.text_type, {}).starts_with("FAILED"));
    EXPECT_EQ(cluster.system(1).dead_letters().counts()[Code::GATED], 1u);
}

TEST(Topics, ClientWithoutTheRightsOfAMemberIsToldThatItCannotSubscribe) {
    for (const char *trusted : {"/topics/news", "/topics/news, /system/receptionist"}) {
        Topics cluster(1, 1, {{"remote.untrusted-mode", "on"}, {"remote.trusted-selection-paths", trusted}});
        cluster.start_client(10);
        const Ptr<Cell> actor = cluster.spawn_reader(10).actor;
        for (const TypeId type : {types::subscribe, types::watch_listing, types::unsubscribe}) {
            const std::string error = cluster.failure(10, "/topics/news", type, Topics::request(*actor));
            EXPECT_TRUE(error.starts_with("UNTRUSTED") && error.contains("rights of a client")) << error;
        }
    }
}

TEST(Topics, ClientWithoutTheRightsOfAMemberUsesOnlyTrustedTopics) {
    Topics cluster(
        1, 1,
        {{"remote.untrusted-mode", "on"}, {"remote.trusted-selection-paths", "/topics/news, /system/receptionist"}});
    Reader &reader = cluster.subscribe(1, "/topics/news");
    reader.outcome = Code::FAILED;
    cluster.start_client(10);
    EXPECT_TRUE(cluster.failure(10, "/topics/news", cluster.text_type, {}).starts_with("FAILED"));
    EXPECT_EQ(reader.texts.size(), 1u);
    EXPECT_TRUE(cluster.failure(10, "/topics/other", cluster.text_type, {}).starts_with("UNTRUSTED"));
    EXPECT_TRUE(cluster.failure(10, "/topics/other", types::get_listing, {}).starts_with("UNTRUSTED"));
}

TEST(Topics, ClientsPublishAndSubscribe) {
    Topics cluster(1);
    const Reader &member = cluster.subscribe(2, "/topics/news");
    cluster.start_client(10);
    const Reader &client = cluster.subscribe(10, "/topics/news");
    cluster.run_for(60 * kSecond);
    cluster.start_client(11);
    const Lines sent = cluster.publish(11, "/topics/news", 5);  // before it knows a member
    cluster.run_for(5 * kSecond);
    EXPECT_EQ(member.texts, sent);
    EXPECT_EQ(client.texts, sent);

    const Reader &watcher = cluster.spawn_reader(3);
    cluster.send(types::watch_listing, watcher, "/topics/news");
    cluster.run_for(kSecond);
    cluster.simulation.crash(10);
    cluster.run_for(15 * kSecond);
    EXPECT_EQ(watcher.listings, (std::vector<size_t>{2, 1}));
}

TEST(Topics, ClientThatClosesAtOnceStillPublishes) {
    Topics cluster(1);
    const Reader &reader = cluster.subscribe(2, "/topics/news");
    cluster.start_client(10);
    const Lines sent = cluster.publish(10, "/topics/news", 5);
    EXPECT_TRUE(cluster.close(10).ok());
    cluster.run_for(kSecond);
    EXPECT_EQ(reader.texts, sent);
}

TEST(Topics, ClientWithoutAClusterClosesWithDeadLetters) {
    Topics cluster(1);
    cluster.simulation.crash(1);
    cluster.start_client(10);
    cluster.publish(10, "/topics/news", 5);
    EXPECT_TRUE(cluster.close(10).ok());
    EXPECT_EQ(cluster.system(10).dead_letters().counts()[Code::CLOSED], 5u);
}

// The actors stop after the node has left the cluster.
TEST(Topics, ActorOfAClosingMemberPublishesUntilItsEnd) {
    Topics cluster(1);
    const Reader &reader = cluster.subscribe(2, "/topics/news");
    const Reader &till = cluster.subscribe(2, "/services/tills");
    Lines sent;
    const Ptr<Props> says_goodbye = props([&](Context &, const Envelope &envelope) {
        if (envelope.type() == types::post_stop) {
            sent = {cluster.publish(3, "/topics/news", 1).at(0), cluster.publish(3, "/services/tills", 1).at(0)};
        }
        return Code::OK;
    });
    ASSERT_TRUE(cluster.system(3).spawn(*cluster.system(3).user_guardian(), says_goodbye, "last").ok());
    EXPECT_TRUE(cluster.close(3).ok());
    cluster.run_for(kSecond);
    ASSERT_EQ(sent.size(), 2u);
    EXPECT_EQ(reader.texts, Lines{sent[0]});
    EXPECT_EQ(till.texts, Lines{sent[1]});
}

TEST(Topics, EarlySubscriberIsKnownWhenItsNodeIsUp) {
    for (const uint64_t seed : sim_seeds()) {
        for (const bool joins_later : {false, true}) {
            Topics cluster(seed);
            cluster.publish(2, "/topics/news", 1);
            cluster.run_for(kSecond);
            joins_later ? cluster.start_other(10, {}) : cluster.start_member(10);
            const Reader &reader = cluster.spawn_reader(10);
            cluster.send(types::subscribe, reader, "/topics/news");
            if (joins_later) {
                ASSERT_TRUE(cluster.soon([&] { return reader.confirmations == 1; }));
                ASSERT_TRUE(cluster.membership(10).join(Simulation::address(1, "Sim")).ok());
            }
            cluster.simulation.network.delay(10, 2, 300 * kMillisecond);
            ASSERT_TRUE(cluster.membership(10).wait_up(60 * kSecond).ok());
            const Lines sent = cluster.publish(2, "/topics/news", 3);
            cluster.run_for(kSecond);
            EXPECT_EQ(reader.texts, sent) << "seed " << seed;
        }
    }
}

TEST(Topics, MessagesOfAJoiningNodeWaitUntilItIsUp) {
    for (const bool closes_at_once : {false, true}) {
        Topics cluster(1);
        const Reader &reader = cluster.subscribe(2, "/topics/news");
        cluster.subscribe(3, "/services/tills").replies = true;
        cluster.start_member(10);
        const Lines sent = cluster.publish(10, "/topics/news", 5);
        EXPECT_EQ(closes_at_once ? cluster.close(10).code() : cluster.ask(10, "/services/tills"), Code::OK);
        cluster.run_for(kSecond);
        EXPECT_EQ(reader.texts, sent);
    }
}

TEST(Topics, NodeThatNeverJoinsClosesWithDeadLetters) {
    Topics cluster(1);
    cluster.start_other(10, {{"cluster.seed-nodes", Simulation::address(99, "Sim").text()}});
    cluster.publish(10, "/topics/news", 5);
    EXPECT_TRUE(cluster.close(10).ok());
    EXPECT_EQ(cluster.system(10).dead_letters().counts()[Code::CLOSED], 5u);
}

TEST(Topics, FirstUseInALastHandlerIsAccepted) {
    Topics cluster(1);
    Lines sent;
    const Ptr<Props> last = props([&](Context &, const Envelope &envelope) {
        sent = envelope.type() == types::post_stop ? cluster.publish(3, "/topics/news", 1) : sent;
        return Code::OK;
    });
    ASSERT_TRUE(cluster.system(3).spawn(*cluster.system(3).user_guardian(), last, "last").ok());
    EXPECT_TRUE(cluster.close(3).ok());
    EXPECT_EQ(sent.size(), 1u);
    EXPECT_EQ(cluster.dead_letters(3), 0u);
}

// Flap damping delays the events of the later returns by several seconds.
TEST(Topics, ReturningNodeMissesNothing) {
    Topics cluster(1, 3, {{"cluster.downing.stable-after", "60s"}});
    const Reader &reader = cluster.subscribe(3, "/topics/news");
    const Reader &far = cluster.subscribe(3, "/services/tills");
    const Reader &near = cluster.subscribe(2, "/services/tills");
    const Reader &watcher = cluster.spawn_reader(1);
    cluster.send(types::watch_listing, watcher, "/services/tills");
    Lines sent;
    const auto publish = [&] { sent.push_back(cluster.publish(1, "/topics/news", 1).at(0)); };
    for (size_t round = 1; round <= 4; ++round) {
        cluster.simulation.network.split({3}, {1, 2});
        ASSERT_TRUE(cluster.soon([&] { return !watcher.listings.empty() && watcher.listings.back() == 1; }));
        publish();
        cluster.publish(1, "/services/tills", 2);
        cluster.simulation.network.mend_all();
        ASSERT_TRUE(cluster.soon([&] { return watcher.listings.back() == 2; }));
        EXPECT_EQ(cluster.membership(1).snapshot().unreachable.size(), round == 1 ? 0u : 1u);
        publish();
        cluster.publish(1, "/services/tills", 2);
        cluster.run_for(20 * kSecond);
        EXPECT_EQ(reader.texts, sent);
        EXPECT_EQ(std::pair(near.texts.size(), far.texts.size()), std::pair(3 * round, round));
    }
}

TEST(Topics, MessageForALostSubscriberIsADeadLetter) {
    Topics cluster(1);
    cluster.subscribe(3, "/topics/news");
    cluster.publish(1, "/topics/other", 1);
    cluster.run_for(kSecond);
    cluster.simulation.crash(3);
    ASSERT_TRUE(cluster.soon([&] { return !cluster.membership(1).snapshot().unreachable.empty(); }));
    (void)cluster.at(1, "/topics/news")->tell(cluster.text_type, {}, nullptr, {});
    cluster.run_for(60 * kSecond);
    EXPECT_EQ(cluster.dead_letters(1), 1u);
}

TEST(Topics, MessageForUnknownSubscribersIsADeadLetter) {
    Topics cluster(1, 3, {{"cluster.downing.stable-after", "120s"}});
    const Reader &near = cluster.subscribe(2, "/topics/news");
    cluster.simulation.network.split({3}, {1, 2});
    cluster.start_member(4);
    cluster.simulation.network.split({3}, {4});
    cluster.publish(4, "/topics/news", 2);
    ASSERT_TRUE(cluster.soon([&] { return near.texts.size() == 2; }));
    ASSERT_EQ(cluster.dead_letters(4), 2u);
    const DeadLetterBody letter = cluster.system(4).dead_letters().recent().back();
    EXPECT_EQ(letter.cause, Code::UNREACHABLE);
    EXPECT_EQ(letter.target, Simulation::address(3, "Sim").text() + "/topics/news");

    cluster.simulation.network.mend_all();
    cluster.run_for(30 * kSecond);
    cluster.publish(4, "/topics/news", 1);
    ASSERT_TRUE(cluster.soon([&] { return near.texts.size() == 3; }));
    EXPECT_EQ(cluster.dead_letters(4), 2u);
}

TEST(Topics, AskFailsOnlyIfAllCopiesFail) {
    for (const uint8_t asker : {1, 2, 10}) {
        for (const uint8_t healthy : {1, 2}) {
            SCOPED_TRACE(testing::Message() << "from " << +asker << " to " << +healthy);
            Topics cluster(1);
            cluster.start_client(10);
            for (const uint8_t node : {1, 2, 3}) {
                cluster.subscribe(node, "/topics/quotes").outcome = Code::UNHANDLED;
                cluster.subscribe(node, "/topics/quotes", "group").outcome = Code::UNHANDLED;
            }
            Reader &reader = cluster.subscribe(healthy, "/topics/quotes");
            reader.outcome = Code::UNHANDLED;
            EXPECT_EQ(cluster.ask(asker, "/topics/quotes"), Code::UNHANDLED);
            reader.replies = true;
            EXPECT_EQ(cluster.ask(asker, "/topics/quotes"), Code::OK);
            cluster.simulation.crash(3);
            for (int i = 0; i < 10 && asker != 10; ++i) {  // a client may have published through that node
                EXPECT_EQ(cluster.ask(asker, "/topics/quotes"), Code::OK);
                cluster.run_for(kSecond);
            }
        }
    }
}

TEST(Topics, ChangesInAnyOrderReachTheRightActors) {
    Topics cluster(1);
    std::map<const Reader *, std::string> groups;
    for (int i = 0; i < 12; ++i) {
        cluster.spawn_reader(cluster.any());
    }
    for (int step = 0; step < 200; ++step) {
        const Reader &changed = cluster.readers[cluster.random.below(12)];
        groups[&changed] = std::array{"", "", "a", "b", "none"}[cluster.random.below(5)];
        cluster.send(groups[&changed] == "none" ? types::unsubscribe : types::subscribe, changed, "/topics/news",
                     groups[&changed]);
        cluster.run_for(50 * kMillisecond);
        cluster.publish(cluster.any(), "/topics/news", 1);
        cluster.run_for(50 * kMillisecond);
        std::map<std::string, size_t> expected;
        std::map<std::string, size_t> received;
        for (Reader &reader : cluster.readers) {
            const std::string &group = groups.try_emplace(&reader, "none").first->second;
            expected[group] = group == "none" ? 0 : group.empty() ? expected[group] + 1 : 1;
            received[group] += std::exchange(reader.texts, {}).size();
        }
        ASSERT_EQ(received, expected) << "step " << step;
    }
}

TEST(Services, SubscriberOnALostNodeIsPassedOver) {
    Topics cluster(1);
    const Reader &living = cluster.subscribe(2, "/services/tills");
    const Ref lost = cluster.at(1, cluster.subscribe(3, "/services/tills").actor->path());
    cluster.publish(1, "/services/tills", 2);
    cluster.run_for(kSecond);
    cluster.simulation.crash(3);
    ASSERT_TRUE(cluster.soon([&] { return lost->is_cut_off(); }));
    ASSERT_EQ(AvailableNodes::of(cluster.system(1)).all().size(), 3u);
    cluster.publish(1, "/services/tills", 10);
    cluster.run_for(kSecond);
    EXPECT_EQ(living.texts.size(), 11u);
}

TEST(Topics, IdleMembersExchangeNothing) {
    Topics used(1);
    Topics unused(1);
    for (const uint8_t node : {1, 2, 3}) {
        used.subscribe(node, "/topics/news");
    }
    const auto per_minute = [](Topics &cluster) {
        const uint64_t before = cluster.received_envelopes(1);
        cluster.run_for(60 * kSecond);
        return cluster.received_envelopes(1) - before;
    };
    EXPECT_LE(per_minute(used), per_minute(unused) + 10);
    EXPECT_FALSE(unused.system(1).guardians().system()->children().find("topics"));
}

TEST(Services, WatcherFollowsActorsAndNodes) {
    Topics cluster(1);
    const Reader &watcher = cluster.spawn_reader(1);
    cluster.send(types::watch_listing, watcher, "/services/tills");
    cluster.run_for(kSecond);
    const Reader &stops = cluster.subscribe(1, "/services/tills");
    const Reader &stays = cluster.subscribe(2, "/services/tills");
    const Reader &crashes = cluster.subscribe(3, "/services/tills");
    cluster.publish(1, "/services/tills", 3);
    cluster.run_for(kSecond);
    EXPECT_EQ(std::tuple(stops.texts.size(), stays.texts.size(), crashes.texts.size()), std::tuple(1u, 1u, 1u));
    stops.actor->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    cluster.simulation.crash(3);
    cluster.run_for(30 * kSecond);
    EXPECT_EQ(watcher.listings, (std::vector<size_t>{0, 1, 2, 3, 2, 1}));
    cluster.publish(1, "/services/tills", 3);
    cluster.run_for(kSecond);
    EXPECT_EQ(stays.texts.size(), 4u);
}

// Each instance of a node subscribes once, at any time. At the end, every node reaches exactly those that still run.
TEST(Topics, SubscriptionsConvergeAfterTroubles) {
    for (const uint64_t seed : sim_seeds(1.0 / 3)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Topics cluster(seed, 4);
        std::map<uint64_t, const Reader *> by_uid;
        const auto subscribe_new = [&] {
            for (const auto &[number, node] : cluster.nodes) {
                if (const Reader *&reader = by_uid[node->system().uid()]; !reader) {
                    reader = &cluster.spawn_reader(number);
                    cluster.send(types::subscribe, *reader, "/topics/news");
                    cluster.send(types::watch_listing, *reader, "/topics/news");
                }
            }
        };
        for (int round = 0; round < 6; ++round) {
            subscribe_new();
            cluster.trouble();
        }
        cluster.calm_down();
        subscribe_new();
        cluster.run_for(5 * kSecond);
        Lines sent;
        for (const uint8_t number : {1, 2, 3, 4}) {
            sent.push_back(cluster.publish(number, "/topics/news", 1)[0]);
            cluster.run_for(kSecond);
        }
        for (const auto &[number, node] : cluster.nodes) {
            const Reader &reader = *by_uid[node->system().uid()];
            EXPECT_EQ(reader.texts, sent);
            EXPECT_EQ(reader.listings.back(), 4u);
            EXPECT_EQ(reader.confirmations, 1);
        }
    }
}

}  // namespace motet::topic_test
