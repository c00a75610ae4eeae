// The fields of entities that are not durable, on simulated nodes that join, close, crash and lose contact.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include <ranges>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/node/modules.h"
#include "core/node/simulate/simulation.h"
#include "core/sharding/instance/kept_fields.h"
#include "tests/sim/seeds.h"

namespace motet {
namespace moving_fields_test {

// What a counter does after it has added 1.
enum class Act : uint8_t { nothing, fail, grow, stop, linger, linger_and_stop };

// What the test knows about a key, from all its instances.
struct History {
    int64_t total = 0;       // of its latest instance
    int64_t inherited = -1;  // by that one
    size_t inherited_size = 0;
    int starts = 0;
    int resets = 0;  // starts with another total than the previous instance had
    int64_t told = 0;
    uint8_t node = 0;  // 0: it is not live
};

struct Page {
    std::vector<std::string> keys;
    std::string next_page_token;

    static constexpr std::string_view names[] = {"keys", "next_page_token"};
    auto fields(auto use) { return use(keys, next_page_token); }
};

struct PageRequestKeys {
    static constexpr std::string_view names[] = {"prefix", "page_token", "limit"};
};

// Node 1 only sends. All others host the counters.
class Counters {
  public:
    using Settings = std::map<std::string, std::string>;
    static constexpr size_t kGrowth = 3'000'000;

    explicit Counters(uint64_t seed, Settings settings = {}, Settings properties = {})
        : random(Random::keyed(seed, 5)), simulation(seed), settings_(std::move(settings)),
          properties_(std::move(properties)) {
        settings_.insert({{"system.name", "Sim"}, {"log.level", "off"}});
        if (!settings_.contains("cluster.url")) {
            settings_["cluster.seed-nodes"] = Simulation::address(1, "Sim").text();
        }
        properties_.insert(
            {{"entities", "on"}, {"entities.partitions", "16"}, {"class", "counters"}, {"durable", "off"}});
        for (const uint8_t number : {1, 2}) {
            start(number);
            run_for(5 * kSecond);
        }
    }
    ~Counters() {
        for (const auto &[number, node] : nodes) {
            simulation.crash(number);
        }
    }

    void start(uint8_t number) {
        Config config;
        for (const auto &[key, value] : settings_) {
            EXPECT_TRUE(config.set(key, value).ok()) << key;
        }
        nodes[number] = simulation.start(number, config).value();
        System &system = nodes[number]->system();
        add_ = system.types().intern("test.Add").value();
        const auto props = make_counted<Props>();
        props->make_behavior = [this, number](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<Counter>(*this, number));
        };
        for (const auto &[key, value] : properties_) {
            EXPECT_TRUE(set_property(*props, key, value).ok()) << key;
        }
        EXPECT_TRUE(number == 1 || system.spawn(*system.user_guardian(), Ptr<const Props>(props), "counters").ok());
    }

    void begin_to_close(uint8_t number) {
        EXPECT_TRUE(nodes[number]->begin_shut_down(ShutdownReason::actor_system_terminate, {}, 120 * kSecond).ok());
    }

    // Moves all keys from node 2 to node 3.
    void replace_host() {
        start(3);
        run_for(10 * kSecond);
        begin_to_close(2);
        EXPECT_TRUE(soon([&] { return nodes[2]->closed(); }));
        run_for(10 * kSecond);
    }

    void set_isolated(uint8_t node, bool is_isolated) {
        simulation.table.set_blocked(node, is_isolated);
        simulation.network.mend_all();
        for (const auto &[other, ignored] : nodes) {
            if (is_isolated && other != node) {
                simulation.network.cut(node, other);
                simulation.network.cut(other, node);
            }
        }
    }

    Ref entity(const std::string &key) { return EntityRef::make(nodes[1]->system(), "counters", key).value(); }

    // A counter that lingers keeps its ask open for some seconds, and so becomes a straggler.
    void add(const std::string &key, Act act = Act::nothing, uint8_t seconds = 0) {
        const uint8_t payload[] = {0x92, static_cast<uint8_t>(act), seconds};
        keys[key].told += act == Act::fail ? 0 : 1;
        if (seconds == 0) {
            EXPECT_EQ(entity(key)->tell(add_, payload, nullptr, {}), Code::OK);
            return;
        }
        const auto done = [](const Status &, Envelope *reply) { reply ? reply->destroy() : void(); };
        EXPECT_TRUE(Ask::send(nodes[1]->system(), *entity(key), add_, payload, 300 * kSecond, {}, done).ok());
    }

    void add_to_each(int count, Act act = Act::nothing) {
        for (int key = 0; key < count; ++key) {
            add(std::to_string(key), act);
        }
        run_for(2 * kSecond);
    }

    std::vector<std::string> list(const std::string &prefix = "", int limit = 0) {
        std::vector<std::string> all;
        Page page{};
        do {
            const ByteVector request = encode_body<PageRequestKeys>(prefix, page.next_page_token, limit);
            bool is_done = false;
            const auto done = [&](const Status &status, Envelope *reply) {
                EXPECT_TRUE(status.ok()) << status.message();
                page = reply ? decode<Page>(reply->payload()).value() : Page();
                reply ? reply->destroy() : void();
                is_done = true;
            };
            EXPECT_TRUE(
                Ask::send(nodes[1]->system(), *entity("a"), types::list_keys, request, 100 * kSecond, {}, done).ok());
            EXPECT_TRUE(soon([&] { return is_done; }));
            EXPECT_TRUE(page.next_page_token.empty() || std::ssize(page.keys) == (limit ? limit : 1000));
            std::ranges::copy(page.keys, std::back_inserter(all));
        } while (!page.next_page_token.empty());
        return all;
    }

    void run_for(Nanos time) { simulation.scheduler.run_for(time); }
    Nanos some(Nanos most) { return static_cast<Nanos>(random.below(static_cast<uint64_t>(most))); }
    bool soon(const std::function<bool()> &condition) {
        return simulation.scheduler.run_until(simulation.scheduler.now().mono + 200 * kSecond, condition);
    }

    Random random;
    Simulation simulation;
    std::map<uint8_t, Ptr<Node>> nodes;
    std::map<std::string, History> keys;
    std::function<void(uint8_t node)> on_stop = [](uint8_t) {};

  private:
    // Treats its fields as a binding does. They are the digits of its total, followed by any number of spaces.
    class Counter final : public Behavior {
      public:
        Counter(Counters &all, uint8_t node) : all_(all), node_(node) {}

        Code receive(Context &context, const Envelope &envelope) override {
            History &history = all_.keys[unescape_name(context.self().name())];
            if (is_last_hook(envelope.type())) {
                leave_fields(context.self(), std::to_string(total_) + std::string(spaces_, ' '));
                history.node = history.node == node_ ? 0 : history.node;
                all_.on_stop(node_);
            } else if (is_lifecycle_signal(envelope.type())) {
                begin(take_left_fields(context.self()), history);
            } else if (envelope.type() == types::check) {
                count(context, history, is_stopping_);
                (void)askers_.front()->tell(all_.add_, {}, nullptr, {});
                askers_.erase(askers_.begin());
            } else {
                return add(context, envelope, history);
            }
            return Code::OK;
        }

      private:
        void begin(const std::string &fields, History &history) {
            total_ = fields.empty() ? 0 : std::stoll(fields);
            spaces_ = static_cast<size_t>(std::ranges::count(fields, ' '));
            history.resets += total_ != history.total ? 1 : 0;
            history.total = history.inherited = total_;
            history.inherited_size = spaces_;
            history.node = node_;
            ++history.starts;
        }

        Code add(Context &context, const Envelope &envelope, History &history) {
            const auto act = static_cast<Act>(envelope.payload()[1]);
            if (act == Act::linger || act == Act::linger_and_stop) {
                askers_.push_back(hold(envelope.sender()));
                is_stopping_ = act == Act::linger_and_stop;
                const Nanos delay = envelope.payload()[2] * kSecond;
                return context.self().timers().start(++timers_, {.delay = delay}, types::check, {}, {}).code();
            }
            if (act != Act::fail) {
                spaces_ += act == Act::grow ? kGrowth : 0;
                count(context, history, act == Act::stop);
            }
            return act == Act::fail ? Code::FAILED : Code::OK;
        }

        void count(Context &context, History &history, bool stops) {
            history.total = ++total_;
            if (stops) {
                context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
            }
        }

        Counters &all_;
        const uint8_t node_;
        int64_t total_ = 0;
        size_t spaces_ = 0;
        std::vector<Ref> askers_;
        int64_t timers_ = 0;
        bool is_stopping_ = false;
    };

    Settings settings_;
    Settings properties_;
    TypeId add_ = 0;
};

void expect_complete(const Counters &counters) {
    int wrong = 0;
    for (const auto &[key, history] : counters.keys) {
        if ((history.total != history.told || history.resets > 0 || history.node == 0) && ++wrong < 5) {
            ADD_FAILURE() << key << " has " << history.total << " of " << history.told << " after " << history.resets
                          << " resets in " << history.starts << " starts, on node " << int{history.node};
        }
    }
    EXPECT_EQ(wrong, 0);
}

TEST(MovingFields, OfTenThousandSilentKeysStartThemOnEachNextHost) {
    Counters counters(1);
    counters.add_to_each(10'000);
    counters.replace_host();
    expect_complete(counters);
    for (const auto &[key, history] : counters.keys) {
        ASSERT_EQ(history.node, 3) << key;
        ASSERT_EQ(history.starts, 2) << key;
    }
    const std::vector<std::string> listed = counters.list();
    EXPECT_TRUE(std::ranges::equal(listed, std::views::keys(counters.keys)));
    EXPECT_EQ(counters.nodes[3]->system().dead_letters().counts()[Code::STOPPED], 0u);
}

// The changes follow each other so closely that a partition gets its next owner while it moves, or while its stragglers
// are still on an earlier one. Node 2 stays, so there is always a host.
TEST(MovingFields, PrecedeAllMessagesOfTheirKeysThroughOverlappingJoinsAndCloses) {
    constexpr int kKeys = 300;
    for (const uint64_t seed : sim_seeds(8)) {
        SCOPED_TRACE("MOTET_SIM_SEED=" + std::to_string(seed));
        Counters counters(seed,
                          seed % 2 == 0 ? Counters::Settings{{"cluster.url", "sqlite:test.db"}} : Counters::Settings());
        counters.add_to_each(kKeys);
        bool sends = true;
        std::function<void()> send = [&] {
            const uint64_t key = counters.random.below(kKeys / 2);  // the others stay silent
            const uint64_t chance = counters.random.below(100);
            if (key < 20 && chance < 20) {
                counters.add(std::to_string(key), Act::linger, static_cast<uint8_t>(1 + counters.random.below(8)));
            } else {
                counters.add(std::to_string(key), key >= 20 && chance < 3 ? Act::fail : Act::nothing);
            }
            counters.simulation.scheduler.after(counters.some(20 * kMillisecond), [&] { sends ? send() : void(); });
        };
        send();
        std::set<uint8_t> closing;
        for (int change = 0; change < 20; ++change) {
            const auto number = static_cast<uint8_t>(3 + counters.random.below(3));
            if (!counters.nodes.contains(number) || counters.nodes[number]->closed()) {
                closing.erase(number);
                counters.simulation.crash(number);
                counters.start(number);
            } else if (closing.insert(number).second) {
                counters.begin_to_close(number);
            }
            counters.run_for(counters.some(counters.random.below(2) == 0 ? kSecond : 5 * kSecond));
            if (change % 5 == 4) {
                EXPECT_TRUE(std::ranges::equal(counters.list(), std::views::keys(counters.keys)));
            }
        }
        sends = false;
        counters.run_for(90 * kSecond);
        expect_complete(counters);
    }
}

TEST(MovingFields, OfAStragglerFollowItWhenItHasEndedOrIsInterrupted) {
    Counters counters(1, {{"actor.grace-period", "20s"}}, {{"entities.partitions", "1"}});
    counters.add_to_each(3);
    counters.add("1", Act::linger, 15);
    counters.add("2", Act::linger, 120);
    counters.start(3);
    counters.run_for(5 * kSecond);
    counters.begin_to_close(2);
    ASSERT_TRUE(counters.soon([&] { return counters.keys["0"].node == 3; }));
    counters.add_to_each(3);
    EXPECT_EQ(counters.list(), (std::vector<std::string>{"0", "1", "2"}));
    EXPECT_EQ(counters.keys["2"].node, 2);
    counters.run_for(60 * kSecond);
    --counters.keys["2"].told;  // its ask was cut off
    expect_complete(counters);
}

TEST(MovingFields, AreDroppedByAnEntityThatStopsItselfEvenDuringAMove) {
    Counters counters(1);
    counters.add("before", Act::stop);
    counters.add("during", Act::linger_and_stop, 15);
    counters.replace_host();
    EXPECT_EQ(counters.list(), std::vector<std::string>());
    for (const char *key : {"before", "during"}) {
        EXPECT_EQ(counters.keys[key].starts, 1) << key;
        counters.add(key);
        counters.run_for(kSecond);
        EXPECT_EQ(counters.keys[key].total, 1) << key;
    }
}

TEST(MovingFields, AreDroppedByAPassivation) {
    Counters counters(1, {}, {{"entities.passivate-after", "1s"}});
    counters.add_to_each(1);
    counters.run_for(5 * kSecond);
    EXPECT_EQ(counters.list(), std::vector<std::string>());
    counters.add_to_each(1);
    EXPECT_EQ(counters.keys["0"].total, 1);
}

TEST(MovingFields, CanBeLargeAndTheKeyMovesWithoutThemIfTheyExceedAMessage) {
    Counters counters(1, {{"remote.max-message-size", "4MiB"}}, {{"entities.partitions", "1"}});
    for (const char *key : {"large", "too-large", "too-large"}) {
        counters.add(key, Act::grow);
    }
    counters.on_stop = [&](uint8_t) { counters.add("large"); };
    counters.replace_host();
    counters.on_stop = [](uint8_t) {};
    EXPECT_EQ(counters.keys["large"].inherited_size, Counters::kGrowth);
    EXPECT_EQ(counters.keys["large"].total, 3);
    EXPECT_EQ(counters.keys["too-large"].node, 3);
    EXPECT_EQ(counters.keys["too-large"].total, 0);
}

TEST(MovingFields, AreLostInACrashAndWithTheLastHost) {
    for (const bool crashes : {true, false}) {
        Counters counters(1, {{"cluster.url", "sqlite:test.db"}});
        counters.add_to_each(50);
        EXPECT_TRUE(crashes ? counters.simulation.crash(2) : counters.nodes[2]->close(30 * kSecond).ok());
        counters.start(3);
        counters.run_for(60 * kSecond);
        EXPECT_EQ(counters.list(), std::vector<std::string>());
        counters.add_to_each(50);
        for (const auto &[key, history] : counters.keys) {
            EXPECT_EQ(history.total, 1) << key;
        }
    }
}

// The others run each key to its end meanwhile, so that no live entity keeps the old fields out.
TEST(MovingFields, NeverComeFromANodeThatWasRemoved) {
    for (const bool is_in_move : {false, true}) {
        Counters counters(1, {{"cluster.url", "sqlite:test.db"}});
        counters.add_to_each(100);
        counters.add("0", Act::linger, 10);
        if (is_in_move) {
            counters.on_stop = [&](uint8_t) { counters.set_isolated(2, true); };
        } else {
            counters.set_isolated(2, true);
        }
        counters.start(3);
        counters.run_for(90 * kSecond);
        counters.on_stop = [](uint8_t) {};
        counters.add_to_each(100, Act::stop);
        const std::map<std::string, History> before = counters.keys;
        counters.set_isolated(2, false);
        counters.run_for(90 * kSecond);
        for (const auto &[key, history] : counters.keys) {
            ASSERT_EQ(history.total, 1) << key;
            ASSERT_EQ(history.starts, before.at(key).starts) << key;
        }
        counters.add_to_each(100);
        EXPECT_TRUE(std::ranges::any_of(counters.keys, [](const auto &each) { return each.second.node == 2; }));
    }
}

// A client reaches entities only through such a reference on its gateway.
TEST(MovingFields, CannotBeSentThroughTheReferenceOfAnEntity) {
    Counters counters(1);
    constexpr uint8_t kFields[] = {'7'};
    EXPECT_EQ(counters.entity("a")->tell(types::entity_fields, kFields, nullptr, {}), Code::INVALID);
    EXPECT_EQ(counters.list(), std::vector<std::string>());
}

TEST(LiveKeys, ComeInTheOrderOfTheirBytesInPagesWithAPrefix) {
    Counters counters(1);
    counters.start(3);
    for (const char *key : {"a/z", "a/1", "a/ö", "a/.", "a/%", "a", "b/1"}) {
        counters.add(key);
    }
    counters.run_for(5 * kSecond);
    EXPECT_EQ(counters.list("a/", 2), (std::vector<std::string>{"a/%", "a/.", "a/1", "a/z", "a/ö"}));
    EXPECT_EQ(counters.keys.size(), 7u) << "a listing starts no entity";
}

}  // namespace moving_fields_test
}  // namespace motet
