// Partitions on simulated nodes: actors inside them, families, and nodes that only send.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/inner_message.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/message/body.h"
#include "core/node/modules.h"
#include "core/node/simulate/simulation.h"
#include "core/sharding/directory/entity_directory.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"
#include "tests/unit/sharding/placement/share_request.h"

namespace motet {
namespace {

// Each actor of a partition has the child "cart", which has the child "items". All of them answer with their paths.
class CartCluster final : public TroubledCluster {
  public:
    static constexpr uint8_t kNodes = 3;

    explicit CartCluster(uint64_t seed, Settings settings = {}) : TroubledCluster(seed, kNodes, std::move(settings)) {
        start_all();
    }
    ~CartCluster() override { end_all(); }

    Result<Ptr<Cell>> spawn(uint8_t number, const std::string &name, Properties properties, bool has_handler = true) {
        const bool has_entities = properties.contains("entities");
        properties.insert({has_entities ? "entities.partitions" : "partitions", "12"});
        if (!has_entities) {
            properties.insert({"partitions.key", "customer"});
        }
        hosts_ = has_entities;
        const Ptr<Props> made = has_handler ? level({"cart", "items"}) : make_counted<Props>();
        for (const auto &[key, value] : properties) {
            EXPECT_TRUE(set_property(*made, key, value).ok()) << key;
        }
        System &system = nodes[number]->system();
        return system.spawn(*system.user_guardian(), Ptr<const Props>(made), name);
    }

    static ByteVector envelope(int key, const std::string &path) {
        return encode_value([&](BodyPacker &packer) {
            packer.pack_map(4).pack("key").pack(key).pack("path").pack(path).pack("type").pack("test.Locate");
            pack_value(packer.pack("payload"), Bytes());
        });
    }

    // Returns the text of the reply, or of the failure.
    std::string ask(ActorRef &target, TypeId type, const ByteVector &body) {
        std::optional<std::string> outcome;
        const AskDone done = [&outcome](Status status, Envelope *reply) {
            outcome = reply ? std::string(reply->payload().begin(), reply->payload().end()) : status.message();
            if (reply) {
                reply->destroy();
            }
        };
        EXPECT_TRUE(Ask::send(target.system(), target, type, body, 60 * kSecond, {}, done).ok());
        simulation.scheduler.run_until(simulation.scheduler.now().mono + 61 * kSecond, [&] { return !!outcome; });
        return outcome.value();
    }

    // Returns the receiver for the envelopes of a key. spawned: the result of spawn().
    Ref receiver(Cell &spawned, int key) const {
        return hosts_ ? EntityRef::make(spawned.system(), spawned.name(), std::to_string(key)).value() : Ref(&spawned);
    }

    std::string locate(Cell &target, int key, const std::string &path = "cart") {
        return ask(*receiver(target, key), types::child_envelope, envelope(key, path));
    }
    std::string node_of(Cell &target, int key) { return node_in(locate(target, key)).value_or(Address()).text(); }

    size_t handled = 0;
    std::vector<std::string> last_hops;
    bool items_wait = false;  // the last level takes no messages

  private:
    Ptr<Props> level(const std::vector<std::string> &below) {
        const Ptr<Props> made = props([this, below](Context &context, const Envelope &message) {
            if (message.type() == types::pre_start && !below.empty()) {
                const Ptr<const Props> child(level({below.begin() + 1, below.end()}));
                return context.system().spawn(context.self(), child, below[0]).status().code();
            }
            if (message.type() >= types::first_user) {
                ++handled;
                last_hops = message.hops().first;
                const std::string path = context.self().path();
                if (message.sender()) {
                    (void)context.reply(message.type(), {reinterpret_cast<const uint8_t *>(path.data()), path.size()});
                }
            }
            return Code::OK;
        });
        if (below.empty()) {
            made->input_gate = open_while([this] { return !items_wait; });
        }
        return made;
    }

    void furnish(uint8_t, System &system) override { (void)system.types().intern("test.Locate"); }

    bool hosts_ = false;
};

bool has_part(const std::string &text, const std::string &part) { return text.find(part) != std::string::npos; }

TEST(PartitionParts, PathAndKeyReachAnActorInside) {
    CartCluster cluster(1);
    std::vector<Ptr<Cell>> shops;
    for (uint8_t number = 1; number <= CartCluster::kNodes; ++number) {
        shops.push_back(cluster.spawn(number, "shop", {{"entities", "on"}}).value());
    }
    cluster.run_for(10 * kSecond);
    for (int key = 0; key < 10; ++key) {
        const std::string path = cluster.locate(*shops[0], key, "cart/items");
        EXPECT_TRUE(path.ends_with("/instance/" + std::to_string(key) + "/cart/items")) << path;
        EXPECT_EQ(cluster.locate(*shops[1], key) + "/items", path);
    }
    EXPECT_PRED2(has_part, cluster.locate(*shops[2], 1, "cart/basket"), "it has no child \"basket\"");
    EXPECT_PRED2(has_part, cluster.locate(*shops[2], 1, "../2"), "it has no child \"..\"");
}

TEST(PartitionParts, MessageForAnEntityPassesIdleProxiesWithoutAHop) {
    CartCluster cluster(1);
    const Ptr<Cell> host = cluster.spawn(1, "shop", {{"entities", "on"}}).value();
    cluster.run_for(10 * kSecond);
    const auto hops_from = [&](uint8_t number) {
        System &system = cluster.nodes[number]->system();
        const Ref entity = EntityRef::make(system, "shop", "a").value();
        for (int round = 0; round < 2; ++round) {  // the first message waits until its way is known
            (void)cluster.ask(*entity, system.types().intern("test.Locate").value(), {});
            cluster.run_for(kSecond);
        }
        return cluster.last_hops;
    };
    EXPECT_EQ(hops_from(1), std::vector<std::string>{"shop/a"});
    EXPECT_EQ(hops_from(2), (std::vector<std::string>{"shop/a", cluster.nodes[2]->system().address().text()}));
}

TEST(PartitionParts, NameWithoutAHostIsForgottenAndCanStillGetOne) {
    CartCluster cluster(1);
    cluster.run_for(10 * kSecond);
    System &system = cluster.nodes[2]->system();
    const Ref entity = EntityRef::make(system, "shop", "a").value();
    const TypeId locate = system.types().intern("test.Locate").value();
    EXPECT_PRED2(has_part, cluster.ask(*entity, locate, {}), "no member hosts \"shop\"");
    cluster.run_for(kSecond);
    EXPECT_TRUE(EntityDirectory::of(system).take_entries().empty());
    const Ptr<Cell> host = cluster.spawn(1, "shop", {{"entities", "on"}}).value();
    EXPECT_PRED2(has_part, cluster.ask(*entity, locate, {}), "/instance/a");
}

TEST(PartitionParts, ErrorsAndDeadLettersOfAnEntityShowNoProxy) {
    CartCluster cluster(1);
    const Ptr<Cell> host = cluster.spawn(1, "shop", {{"entities", "on"}}).value();
    cluster.run_for(10 * kSecond);
    System &sender = cluster.nodes[2]->system();
    const Ref entity = EntityRef::make(sender, "shop", "7").value();
    std::string texts = cluster.ask(*entity, types::child_envelope, CartCluster::envelope(7, "cart/basket"));
    cluster.items_wait = true;
    texts += cluster.ask(*entity, types::child_envelope, CartCluster::envelope(7, "cart/items"));
    EXPECT_PRED2(has_part, texts, "ask to shop/7/cart: it has no child");
    EXPECT_PRED2(has_part, texts, "its message is at shop/7 on ");

    host->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    texts += cluster.ask(*entity, types::child_envelope, CartCluster::envelope(7, "cart"));
    size_t letters = 0;
    for (System *system : {&host->system(), &sender}) {
        for (const DeadLetterBody &letter : system->dead_letters().recent()) {
            ++letters;
            texts += ' ' + letter.target + ' ' + letter.sender;
            for (const std::string &hop : letter.hops.first) {
                texts += ' ' + hop;
            }
        }
    }
    EXPECT_GE(letters, 2u);
    for (const char *word : {"singleton", "proxy", "/instance", "$entities"}) {
        EXPECT_FALSE(has_part(texts, word)) << texts;
    }
}

TEST(PartitionParts, ChildrenLoseNoMessageInAMove) {
    for (const Properties &properties : {Properties{{"entities", "on"}}, Properties()}) {
        CartCluster cluster(1);
        const Ptr<Cell> first = cluster.spawn(1, "shop", properties).value();
        cluster.run_for(10 * kSecond);
        cluster.items_wait = true;
        size_t told = 0;
        for (int round = 0; round < 100; ++round) {
            for (int key = 0; key < 20; ++key, ++told) {
                (void)cluster.receiver(*first, key)
                    ->tell(types::child_envelope, CartCluster::envelope(key, "cart/items"), nullptr, {});
            }
            if (round == 10) {
                ASSERT_TRUE(cluster.spawn(2, "shop", properties).ok());
            }
            cluster.items_wait = round < 60;
            cluster.run_for(100 * kMillisecond);
        }
        cluster.run_for(20 * kSecond);
        EXPECT_EQ(cluster.handled, told);
        std::set<std::string> used;
        for (int key = 0; key < 20; ++key) {
            used.insert(cluster.node_of(*first, key));
        }
        EXPECT_EQ(used.size(), 2u);
    }
}

TEST(PartitionParts, SecondPoisonPillWaitsForTheChildrenToo) {
    CartCluster cluster(1);
    const Ptr<Cell> shop = cluster.spawn(1, "shop", {}).value();
    cluster.run_for(10 * kSecond);
    const Ref found = shop->system().resolve(cluster.locate(*shop, 1)).value();
    Cell *cart = Cell::from(found.get());
    ASSERT_NE(cart, nullptr);
    cluster.handled = 0;
    cluster.items_wait = true;
    (void)cart->tell(types::child_envelope, CartCluster::envelope(1, "items"), nullptr, {});
    hand_over(*cart, StopAfter::messages);
    hand_over(*cart, StopAfter::messages);
    cluster.run_for(kSecond);
    EXPECT_FALSE(cart->stopped());
    cluster.items_wait = false;
    cluster.run_for(5 * kSecond);
    EXPECT_EQ(cluster.handled, 1u);
    EXPECT_TRUE(cart->stopped());
}

TEST(PartitionParts, GuardianPassesOnNoEnvelope) {
    CartCluster cluster(1);
    const Ptr<Cell> shop = cluster.spawn(1, "shop", {}).value();
    EXPECT_FALSE(has_part(cluster.locate(*shop->system().user_guardian(), 1, "missing"), "it has no child"));
}

TEST(PartitionParts, NodeWithoutAHandlerOnlySends) {
    CartCluster cluster(1);
    cluster.spawn(1, "shop", {}).value()->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    cluster.run_for(10 * kSecond);
    const Ptr<Cell> sender = cluster.spawn(1, "shop", {}, false).value();
    ASSERT_TRUE(cluster.spawn(2, "shop", {}).ok());
    cluster.run_for(10 * kSecond);
    for (int key = 0; key < 30; ++key) {
        EXPECT_EQ(cluster.node_of(*sender, key), Simulation::address(2, "Sim").text());
    }
}

TEST(PartitionParts, WarnsOnceIfNoMemberCanRunThem) {
    CartCluster cluster(1, {{"log.category.partition", "warning"}});
    const auto log_after_messages = [&](const char *name, const Properties &properties, bool has_handler) {
        const Ptr<Cell> partitions = cluster.spawn(1, name, properties, has_handler).value();
        testing::internal::CaptureStderr();
        for (int key = 0; key < 30; ++key) {
            (void)partitions->tell(types::child_envelope, CartCluster::envelope(key, "cart"), nullptr, {});
        }
        cluster.run_for(60 * kSecond);
        const std::string log = testing::internal::GetCapturedStderr();
        EXPECT_EQ(log.find("have waited"), log.rfind("have waited")) << log;
        return log;
    };
    EXPECT_EQ(log_after_messages("shop", {}, true), "");
    EXPECT_PRED2(has_part, log_after_messages("sends", {}, false), "has spawned /user/sends with a handler");
    EXPECT_PRED2(has_part, log_after_messages("gpu", {{"partitions.role", "gpu"}}, true), "has the role \"gpu\"");
    EXPECT_PRED2(has_part, log_after_messages("a", {{"partitions.family", "/user/a, /user/b"}}, true),
                 "has spawned /user/a and /user/b");
}

TEST(PartitionParts, FamilyIsPlacedTogether) {
    for (const char *const strategy : {"balanced", "stable"}) {
        CartCluster cluster(1);
        const Properties family = {{"partitions.family", "/user/accounts, /user/orders"},
                                   {"partitions.strategy", strategy}};
        const Ptr<Cell> accounts = cluster.spawn(1, "accounts", family).value();
        const Ptr<Cell> orders = cluster.spawn(1, "orders", family).value();
        ASSERT_TRUE(cluster.spawn(2, "accounts", family).ok() && cluster.spawn(2, "orders", family).ok());
        ASSERT_TRUE(cluster.spawn(3, "accounts", family).ok());  // but not the orders
        (void)accounts->tell(types::set_partition_share, share_request(0, "0-2"), nullptr, {});
        cluster.run_for(20 * kSecond);
        std::set<std::string> used;
        for (int key = 0; key < 60; ++key) {
            used.insert(cluster.node_of(*accounts, key));
            EXPECT_EQ(cluster.node_of(*orders, key), cluster.node_of(*accounts, key)) << key;
        }
        EXPECT_EQ(used, (std::set{Simulation::address(1, "Sim").text(), Simulation::address(2, "Sim").text()}));
        EXPECT_PRED2(has_part, cluster.ask(*orders, types::set_partition_share, share_request(5, "")),
                     "the share of /user/accounts counts");
    }
}

TEST(PartitionParts, FamilyRejectsWhatWouldSeparateIt) {
    CartCluster cluster(1);
    const Properties::value_type family = {"partitions.family", "/user/accounts, /user/orders"};
    const auto refusal = [&](const char *name, const Properties &properties) {
        return cluster.spawn(1, name, properties).status().message();
    };
    ASSERT_TRUE(cluster.spawn(1, "accounts", {family}).ok());
    EXPECT_PRED2(has_part, refusal("orders", {}), "must be equal in a family");
    EXPECT_PRED2(has_part, refusal("orders", {family, {"partitions", "5"}}), "/user/accounts has 12 partitions");
    EXPECT_PRED2(has_part, refusal("orders", {family, {"partitions.strategy", "stable"}}), "strategy stable");
    EXPECT_PRED2(has_part, refusal("orders", {family, {"partitions.weight", "5"}}), "set it there");
    EXPECT_PRED2(has_part, refusal("other", {family}), "add /user/other");
    EXPECT_EQ(set_property(*make_counted<Props>(), "partitions.family", "orders").code(), Code::BAD_VALUE);
    EXPECT_EQ(set_property(*make_counted<Props>(), "partitions.strategy", "best").code(), Code::BAD_VALUE);
}

TEST(PartitionParts, AskForAShareGetsItOrTheReason) {
    CartCluster cluster(1);
    const Ptr<Cell> shop = cluster.spawn(1, "shop", {}).value();
    const ByteVector valid = share_request(5, "1");
    EXPECT_EQ(cluster.ask(*shop, types::set_partition_share, valid), std::string(valid.begin(), valid.end()));
    const ByteVector only_weight = encode_value([](BodyPacker &packer) { packer.pack_map(1).pack("weight").pack(5); });
    const ByteVector whole = share_request(5, "");
    EXPECT_EQ(cluster.ask(*shop, types::set_partition_share, only_weight), std::string(whole.begin(), whole.end()));
    EXPECT_EQ(cluster.ask(*shop, types::set_partition_share, share_request(5, "12")),
              "ask to " + shop->path() + ": partitions.preferred: there is no partition 12; use 0 to 11");
}

struct WrapperKeys {
    static constexpr std::string_view names[] = {"type", "payload"};
};

TEST(InnerMessage, IsNeverOfAProtocolBetweenNodes) {
    Simulation simulation(1);
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    const auto unwrap = [&node](std::string_view type) {
        const uint8_t empty_map[] = {0x80};
        const ByteVector body = encode_body<WrapperKeys>(type, Bytes(empty_map));
        Envelope *wrapper = Envelope::certain(types::broadcast, body, nullptr, {});
        Envelope *inner = nullptr;
        const Code code = make_inner(*wrapper, type, empty_map, node->system(), inner);
        if (inner != nullptr) {
            inner->destroy();
        }
        wrapper->destroy();
        return code;
    };
    EXPECT_EQ(unwrap("motet.PoisonPill"), Code::OK);
    EXPECT_EQ(unwrap("motet.cluster.Packet"), Code::MALFORMED);
    EXPECT_EQ(unwrap("motet.map.Exchange"), Code::MALFORMED);
}

}  // namespace
}  // namespace motet
