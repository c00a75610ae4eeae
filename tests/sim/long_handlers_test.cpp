// Singletons and partitions with long handlers, as in other languages, on simulated nodes that leave, crash, restart
// and lose contact.
#include <gtest/gtest.h>

#include "core/local/actor/entity_ref.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/message/decode.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"

namespace motet {
namespace {

// Runs the handlers of one node. Each takes some time, unless it is cancelled.
class Hands {
  public:
    struct Work {
        Id128 cluster;
        uint64_t key;
        uint32_t number;
    };

    class Watcher {
      public:
        virtual ~Watcher() = default;
        virtual Nanos begins(const Work &work) = 0;  // returns how long the handler takes
        virtual void ends(const Work &work, bool done) = 0;
    };

    Hands(Simulation &simulation, Ptr<Node> node, Watcher &watcher)
        : simulation_(simulation), watcher_(watcher), node_(std::move(node)),
          dispatcher_(make_counted<PolledDispatcher>(node_->system())) {
        EXPECT_TRUE(node_->system().dispatchers().polled().add(*dispatcher_).ok());
    }
    ~Hands() { stop(); }

    const Ptr<PolledDispatcher> &dispatcher() const { return dispatcher_; }

    // The process or its system has ended.
    void stop() {
        for (const auto &[actor, work] : std::exchange(running_, {})) {
            watcher_.ends(work, false);
        }
    }

    void take_work() {
        Batch batch;
        int64_t count = 0;
        while ((count = dispatcher_->poll(batch, 1, 0)) > 0) {
            for (const Delivery &delivery : batch.records()) {
                take(delivery, batch);
            }
        }
        if (count == static_cast<int64_t>(Code::CLOSED)) {
            stop();
        }
    }

    // Between these two calls, each actor that stops stays in its handler of PostStop.
    void hold_stops() { held_stops_.emplace(); }
    void release_stops() {
        const std::vector<uint64_t> actors = std::exchange(held_stops_, std::nullopt).value();
        for (const uint64_t actor : actors) {
            (void)dispatcher_->complete(actor, 1, Code::OK, {});
        }
    }

  private:
    void take(const Delivery &delivery, const Batch &batch) {
        if (delivery.kind == DeliveryKind::cancel) {
            finish(delivery.correlation, Code::FAILED);
        } else if (delivery.type == types::post_stop && held_stops_) {
            held_stops_->push_back(delivery.actor);
        } else if (delivery.type < types::first_user) {
            (void)dispatcher_->complete(delivery.actor, 1, Code::OK, {});
        } else {
            begin(delivery, batch);
        }
    }

    void begin(const Delivery &delivery, const Batch &batch) {
        const Bytes payload = Bytes(batch.arena()).subspan(delivery.data_offset, delivery.data_size);
        const uint64_t key = decode_field<uint64_t>(payload, "a", 0).value();
        const uint32_t number = decode_field<uint32_t>(payload, "i", 0).value();
        const Work work{node_->cluster()->snapshot().cluster, key, number};
        running_[delivery.actor] = work;
        const auto end = [this, lives = std::weak_ptr<bool>(lives_), actor = delivery.actor, work] {
            if (lives.lock() && running_.contains(actor) && running_[actor].number == work.number) {
                finish(actor, Code::OK);
            }
        };
        simulation_.scheduler.after(watcher_.begins(work), end);
    }

    void finish(uint64_t actor, Code code) {
        if (const auto running = running_.extract(actor)) {
            watcher_.ends(running.mapped(), code == Code::OK);
            (void)dispatcher_->complete(actor, code == Code::OK ? 1 : 0, code, "cancelled");
        }
    }

    Simulation &simulation_;
    Watcher &watcher_;
    const Ptr<Node> node_;
    const Ptr<PolledDispatcher> dispatcher_;
    std::map<uint64_t, Work> running_;  // by the number of the actor
    std::optional<std::vector<uint64_t>> held_stops_;
    const std::shared_ptr<bool> lives_ = std::make_shared<bool>();
};

using Properties = std::map<std::string, std::string>;

class Workshop final : public TroubledCluster, public Hands::Watcher {
  public:
    static constexpr uint8_t kNodes = 3;
    static constexpr uint8_t kKeys = 8;

    // longest: the longest time of a handler.
    Workshop(uint64_t seed, Nanos longest, Properties properties, Settings settings = {})
        : TroubledCluster(seed, kNodes, std::move(settings)), properties_(std::move(properties)), longest_(longest) {
        start_all();
    }
    ~Workshop() override {
        ending_ = true;
        end_all();
        hands_.clear();
    }

    // From time to time, a node sends one more message to each key.
    void order(Nanos every) {
        if (!orders) {
            return;
        }
        for (uint8_t key = 0; key < kKeys; ++key) {
            const uint8_t number = any();
            if (!nodes[number]->closed() && !shops_[number]->stopped()) {
                tell(number, key);
            }
        }
        simulation.scheduler.after(every, [this, every] { order(every); });
    }

    void tell(uint8_t node, uint8_t key) {
        const uint32_t number = ++told;
        ByteVector payload{0x82, 0xa1, 'a', key, 0xa1, 'i', 0xce};
        for (int shift = 24; shift >= 0; shift -= 8) {
            payload.push_back(static_cast<uint8_t>(number >> shift));
        }
        const Ref target = properties_.contains("entities")
                               ? EntityRef::make(shops_[node]->system(), "shop", std::to_string(key)).value()
                               : Ref(shops_[node]);
        (void)target->deliver(Envelope::make(work_, payload, nullptr, {}));
    }

    void set_isolated(uint8_t node, bool is_isolated) {
        simulation.table.set_blocked(node, is_isolated);
        simulation.network.mend_all();
        for (uint8_t other = 1; is_isolated && other <= kNodes; ++other) {
            simulation.network.cut(node, other);
            simulation.network.cut(other, node);
        }
    }

    Hands &hands(uint8_t node) { return *hands_.at(node); }
    Cell &shop(uint8_t node) { return *shops_.at(node); }

    bool orders = true;
    uint32_t told = 0;
    std::vector<std::pair<uint64_t, uint32_t>> done;  // key, number
    std::set<uint32_t> cut_off;
    size_t most_at_once = 0;

  private:
    // A singleton handles all keys. Each cluster has its own singleton.
    using Worker = std::pair<Id128, uint64_t>;
    Worker worker_of(const Hands::Work &work) const {
        return {work.cluster, properties_.contains("singleton") ? 0 : work.key};
    }

    Nanos begins(const Hands::Work &work) override {
        EXPECT_EQ(at_work_.count(worker_of(work)), 0u) << "key " << work.key << " has two actors at work";
        at_work_.insert(worker_of(work));
        most_at_once = std::max(most_at_once, at_work_.size());
        return 1 + some(random.below(4) > 0 ? 10 * kMillisecond : longest_);
    }

    void ends(const Hands::Work &work, bool finished) override {
        at_work_.erase(at_work_.find(worker_of(work)));
        if (finished) {
            done.emplace_back(work.key, work.number);
        } else {
            cut_off.insert(work.number);
        }
    }

    void furnish(uint8_t number, System &system) override {
        work_ = system.types().intern("test.Work").value();
        hands_[number] = std::make_unique<Hands>(simulation, nodes[number], *this);
        auto worker = make_counted<Props>();
        worker->polled = hands_[number]->dispatcher();
        worker->polled_number = 1;
        for (const auto &[key, value] : properties_) {
            EXPECT_TRUE(set_property(*worker, key, value).ok()) << key;
        }
        shops_[number] = system.spawn(*system.user_guardian(), Ptr<const Props>(worker), "shop").value();
        if (!std::exchange(begun_, true)) {
            take_work();
        }
    }

    void crashed(uint8_t number) override { hands_[number]->stop(); }

    void take_work() {
        for (const auto &[number, hands] : hands_) {
            hands->take_work();
        }
        if (!ending_) {
            simulation.scheduler.after(5 * kMillisecond, [this] { take_work(); });
        }
    }

    const Properties properties_;
    const Nanos longest_;
    TypeId work_ = 0;
    std::map<uint8_t, std::unique_ptr<Hands>> hands_;
    std::map<uint8_t, Ptr<Cell>> shops_;
    std::multiset<Worker> at_work_;
    bool begun_ = false;
    bool ending_ = false;
};

const Properties kKinds[] = {
    {{"singleton", "on"}},
    {{"entities", "on"}, {"entities.partitions", "5"}},
};

class LongHandlers : public testing::TestWithParam<size_t> {};

TEST_P(LongHandlers, AreNeverTwoForOneKey) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Workshop shop(seed, 40 * kSecond, kKinds[GetParam()]);
        shop.order(200 * kMillisecond);
        for (int i = 0; i < 8; ++i) {
            shop.trouble();
        }
        shop.orders = false;
        shop.calm_down();
        EXPECT_GT(shop.done.size(), 0u);
    }
}

// With a table of members, a node that was removed goes on in the same process, where its old handlers may still run.
TEST_P(LongHandlers, AreNeverTwoForOneKeyWhileNodesJoinAgain) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Workshop shop(seed, 10 * kSecond, kKinds[GetParam()], {{"cluster.url", "sqlite:members.db"}});
        shop.order(400 * kMillisecond);
        for (int i = 0; i < 4; ++i) {
            const uint8_t one = shop.any();
            shop.set_isolated(one, true);
            shop.run_for(shop.some(12 * kSecond));
            shop.set_isolated(one, false);
            shop.run_for(shop.some(15 * kSecond));
        }
        EXPECT_FALSE(shop.restart_the_closed());
        EXPECT_GT(shop.done.size(), 0u);
    }
}

TEST_P(LongHandlers, RunToTheirEndWhileTheDatabaseStalls) {
    Workshop shop(1, 10 * kSecond, kKinds[GetParam()], {{"cluster.url", "sqlite:members.db"}});
    for (int stalls = 0; stalls < 4; ++stalls) {
        for (int i = 0; i < 16; ++i) {
            shop.tell(shop.any(), static_cast<uint8_t>(i % Workshop::kKeys));
        }
        shop.simulation.table.set_away(true);
        shop.run_for(3 * kSecond + shop.some(5 * kSecond));
        shop.simulation.table.set_away(false);
        shop.run_for(2 * kSecond);
    }
    shop.run_for(100 * kSecond);
    EXPECT_EQ(shop.done.size(), shop.told);
    EXPECT_TRUE(shop.cut_off.empty());
}

// A close has less time than the waiting messages need. The next instance handles the rest.
TEST_P(LongHandlers, LoseNothingWhenNodesClose) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Workshop shop(seed, kSecond, kKinds[GetParam()]);
        for (uint8_t number = 1; number < Workshop::kNodes; ++number) {
            for (int i = 0; i < 100; ++i) {
                shop.tell(shop.any(), static_cast<uint8_t>(i % Workshop::kKeys));
            }
            shop.run_for(shop.some(kSecond));
            (void)shop.nodes[number]->close(shop.some(10 * kSecond) + 5 * kSecond);
            shop.restart(number);
            shop.run_for(20 * kSecond);
        }
        shop.run_for(200 * kSecond);
        EXPECT_EQ(shop.done.size() + shop.cut_off.size(), shop.told);
        EXPECT_LE(shop.cut_off.size(), size_t{Workshop::kKeys});
    }
}

INSTANTIATE_TEST_SUITE_P(Kinds, LongHandlers, testing::Values(0, 1),
                         [](const auto &kind) { return kind.param == 0 ? "Singleton" : "Partitions"; });

// Node 1 has learned that it was removed, and its entities have not ended yet.
class RemovedNode : public testing::Test {
  protected:
    void SetUp() override {
        for (uint8_t key = 0; key < Workshop::kKeys; ++key) {
            shop.tell(1, key);
        }
        shop.run_for(10 * kSecond);
        shop.hands(1).hold_stops();
        shop.set_isolated(1, true);
        shop.run_for(10 * kSecond);
        shop.set_isolated(1, false);
        shop.run_for(10 * kSecond);
        ASSERT_TRUE(shop.nodes[1]->cluster()->term.is_recovering());
    }

    Health &health() { return shop.nodes[1]->health(); }

    Workshop shop{1, kMillisecond, kKinds[1], {{"cluster.url", "sqlite:members.db"}, {"health.stalled-after", "1m"}}};
};

// The timer of return_messages_soon() empties the inbox of a partition, in the turn in which its PostStop becomes due.
TEST_F(RemovedNode, IsReadyAgainIfItsLastEntityEndsJustAsThePartitionReturnsItsMessages) {
    shop.hands(1).release_stops();
    for (const Ptr<Cell> &proxy : shop.shop(1).children().all()) {
        for (const Ptr<Cell> &partition : proxy->children().all()) {
            ASSERT_TRUE(partition->children().empty());
            partition->deliver_system(SystemMessage::certain({SystemKind::hand_over, {}}));
        }
    }
    shop.run_for(10 * kSecond);
    EXPECT_TRUE(health().ready().ok()) << health().ready().message();
}

TEST_F(RemovedNode, FailsItsLivenessCheckUntilItsEntitiesHaveEnded) {
    EXPECT_TRUE(health().alive().ok()) << health().alive().message();
    shop.run_for(60 * kSecond);
    EXPECT_NE(health().alive().message().find("removed from its cluster"), std::string::npos)
        << health().alive().message();
    shop.hands(1).release_stops();
    shop.run_for(10 * kSecond);
    EXPECT_TRUE(health().alive().ok() && health().ready().ok());
}

}  // namespace
}  // namespace motet
