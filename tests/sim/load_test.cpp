// The load of members on whole nodes: how it spreads, and what an adaptive router gains from it.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/features/load/load_actor.h"
#include "core/features/load/load_table.h"
#include "core/local/message/body.h"
#include "core/node/modules.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet::load_test {

using Values = std::map<std::string, int64_t>;

// Each member has a worker. That of the last member needs ten times as long for a job.
class Workers final : public TroubledCluster {
  public:
    explicit Workers(uint64_t seed, uint8_t members = 3, const std::string &interval = "1s", const char *log = "off")
        : TroubledCluster(seed, members, {{"cluster.load.interval", interval}, {"log.category.system", log}}),
          slow_(members) {
        start_all();
    }
    ~Workers() override { end_all(); }

    Nanos now() const { return simulation.scheduler.now().mono; }

    Result<Ptr<Cell>> spawn_router(const Settings &more) {
        auto group = make_counted<Props>();
        Settings properties = more;
        properties.insert({{"router.cluster", "on"}, {"router.paths", "/user/worker"}});
        for (const auto &[key, value] : properties) {
            EXPECT_TRUE(set_property(all_modules(), *group, key, value).ok()) << key;
        }
        return nodes[1]->system().spawn(*nodes[1]->system().user_guardian(), group, "", false);
    }

    void send_job(ActorRef &router) {
        EXPECT_EQ(router.tell(job_, bytes(std::to_string(now())), nullptr, {}), Code::OK);
    }

    void set(uint8_t node, const std::string &metric, int64_t value) {
        const ByteVector request = encode_value(
            [&](BodyPacker &packer) { packer.pack_map(2).pack("metric").pack(metric).pack("value").pack(value); });
        (void)nodes[node]->system().resolve(kLoadPath).value()->tell(types::set_load, request, nullptr, {});
    }

    // Returns the values that a watcher has received last.
    std::shared_ptr<Values> watch(System &system, const std::string &metric) {
        const auto values = std::make_shared<Values>();
        const Ptr<Props> watches = props([values](Context &, const Envelope &envelope) {
            if (envelope.type() == types::loads) {
                *values = decode_loads(envelope.payload()).value().by_address;
            }
            return Code::OK;
        });
        const std::string path = system.spawn(*system.user_guardian(), watches, "", false).value()->full_path();
        (void)system.resolve(kLoadPath).value()->tell(types::watch_loads, encode_watch_loads(metric, path), nullptr,
                                                      {});
        return values;
    }

    std::vector<Nanos> delays;  // from sending a job to the begin of its work
    std::map<uint8_t, int> jobs;

  private:
    void furnish(uint8_t number, System &system) override {
        const auto is_free = std::make_shared<bool>(true);
        const Ptr<Props> worker = props([=, this](Context &context, const Envelope &envelope) {
            if (envelope.type() == job_) {
                delays.push_back(now() - std::stoll(text(envelope.payload())));
                ++jobs[number];
                *is_free = false;
                simulation.scheduler.after((number == slow_ ? 100 : 10) * kMillisecond,
                                           [is_free, self = Ptr<Cell>(&context.self())] {
                                               *is_free = true;
                                               self->wake();
                                           });
            }
            return Code::OK;
        });
        worker->input_gate = open_while([is_free] { return *is_free; });
        EXPECT_TRUE(system.spawn(*system.user_guardian(), worker, "worker").ok());
    }

    const uint8_t slow_;
    const TypeId job_ = TypeTable::of_process().intern("test.Job").value();
};

// Sends 100 jobs per second for a minute. The workers can do 210. Returns the average delay in seconds.
static double average_delay(const std::string &logic) {
    Workers cluster(1);
    const Ptr<Cell> router = cluster.spawn_router({{"router", logic}}).value();
    constexpr size_t kJobs = 6000;
    for (size_t job = 0; job < kJobs; ++job) {
        cluster.send_job(*router);
        cluster.run_for(10 * kMillisecond);
    }
    const Nanos end = cluster.now();
    EXPECT_TRUE(
        cluster.simulation.scheduler.run_until(end + 300 * kSecond, [&] { return cluster.delays.size() == kJobs; }));
    double average = 0;
    for (const Nanos delay : cluster.delays) {
        average += static_cast<double>(delay) / kSecond / kJobs;
    }
    std::printf("%s: the slow member gets %d jobs; average delay %.1f s; done %.1f s after the last job\n",
                logic.c_str(), cluster.jobs[3], average, static_cast<double>(cluster.now() - end) / kSecond);
    return average;
}

TEST(Loads, AdaptiveRouterRelievesASlowMember) {
    EXPECT_LT(average_delay("adaptive-group") * 20, average_delay("round-robin-group"));
}

TEST(Loads, RouterWeighsByAMetricOfTheProgram) {
    Workers cluster(1);
    const Ptr<Cell> router = cluster.spawn_router({{"router", "adaptive-group"}, {"router.metrics", "gpu"}}).value();
    cluster.set(1, "gpu", 0);
    cluster.set(2, "gpu", 30);  // the third member counts as 15
    cluster.run_for(3 * kSecond);
    for (int job = 0; job < 165; ++job) {
        cluster.send_job(*router);
    }
    cluster.run_for(10 * kSecond);
    EXPECT_NEAR(cluster.jobs[1], 100, 2);
    EXPECT_NEAR(cluster.jobs[2], 25, 2);
    EXPECT_NEAR(cluster.jobs[3], 40, 2);
}

TEST(Loads, SharedMailboxCountsAsWaiting) {
    Workers cluster(1, 1);
    System &system = cluster.nodes[1]->system();
    const Ptr<Props> stuck = props([](Context &, const Envelope &) { return Code::OK; });
    stuck->input_gate = open_while([] { return false; });
    ASSERT_TRUE(set_property(all_modules(), *stuck, "router", "balancing-pool").ok());
    const Ptr<Cell> pool = system.spawn(*system.user_guardian(), stuck, "pool").value();
    for (int job = 0; job < 50; ++job) {
        cluster.send_job(*pool);
    }
    const auto waiting = cluster.watch(system, "waiting");
    cluster.run_for(2 * kSecond);
    EXPECT_NEAR(waiting->at(system.address().text()), 50, 2);
}

TEST(Loads, AdaptiveRouterNeedsClusterAndInterval) {
    Workers cluster(1, 1, "0s");
    EXPECT_EQ(cluster.spawn_router({{"router", "adaptive-group"}}).status().code(), Code::INVALID_STATE);
    EXPECT_EQ(cluster.spawn_router({{"router", "adaptive-group"}, {"router.cluster", "off"}}).status().code(),
              Code::BAD_VALUE);
    EXPECT_FALSE(cluster.nodes[1]->system().guardians().system()->children().find("load"));
}

TEST(Loads, MetricsSpreadAndEndWithTheirMember) {
    Workers cluster(1, 8);
    Config config;
    ASSERT_TRUE(config.set("system.name", "Sim").ok() && config.set("log.level", "off").ok());
    ASSERT_TRUE(config.set("cluster.client.initial-contacts", Simulation::address(1, "Sim").text()).ok());
    ASSERT_TRUE(config.set("cluster.load.interval", "1s").ok());
    const Ptr<Node> client = cluster.simulation.start(99, config).value();
    const auto on_client = cluster.watch(client->system(), "gpu");
    const auto on_member = cluster.watch(cluster.nodes[1]->system(), "gpu");
    const StateVersion version = cluster.nodes[1]->cluster()->version();
    Values expected;
    for (uint8_t node = 1; node <= 8; ++node) {
        cluster.set(node, "gpu", expected[Simulation::address(node, "Sim").text()] = node);
    }
    cluster.run_for(8 * kSecond);
    EXPECT_EQ(*on_member, expected);
    EXPECT_EQ(*on_client, expected);
    EXPECT_TRUE(cluster.nodes[1]->cluster()->version() == version) << "the load does not change the membership";
    cluster.simulation.crash(8);
    expected.erase(Simulation::address(8, "Sim").text());
    cluster.run_for(30 * kSecond);
    EXPECT_EQ(*on_member, expected);
    cluster.simulation.crash(99);
}

TEST(Loads, MetricThatNoMemberSetsIsReported) {
    Workers cluster(1, 2, "1s", "warning");
    testing::internal::CaptureStderr();
    EXPECT_TRUE(cluster.spawn_router({{"router", "adaptive-group"}, {"router.metrics", "cpu, gpu, typo"}}).ok());
    cluster.set(2, "gpu", 1);
    cluster.run_for(60 * kSecond);
    const std::string log = testing::internal::GetCapturedStderr();
    EXPECT_NE(log.find("metric \"typo\""), std::string::npos) << log;
    EXPECT_EQ(log.find("metric"), log.rfind("metric")) << log;
}

TEST(Loads, InvalidMetricsAreDeadLetters) {
    Workers cluster(1, 1);
    cluster.set(1, "cpu", 1);
    cluster.set(1, "two words", 1);
    cluster.set(1, "negative", -1);
    for (int metric = 0; metric < 17; ++metric) {
        cluster.set(1, "f" + std::to_string(metric), 1);
    }
    cluster.set(1, "f0", 2);
    cluster.run_for(kSecond);
    EXPECT_EQ(cluster.nodes[1]->system().dead_letters().counts(),
              (std::map<Code, uint64_t>{{Code::INVALID, 3}, {Code::TOO_LARGE, 1}}));
}

TEST(Loads, SamplesTakeTurnsInSmallMessages) {
    LoadTable table(1);
    std::map<uint64_t, Address> members;
    std::vector<LoadSample> samples;
    for (uint64_t uid = 1; uid <= 100; ++uid) {
        members[uid] = Simulation::address(static_cast<uint8_t>(uid), "Sim");
        samples.push_back({uid, UINT64_MAX, {{"waiting", INT64_MAX}}});
    }
    table.set_members(members);
    table.merge(samples);
    std::set<uint64_t> sent;
    for (int message = 0; message < 5; ++message) {
        const ByteVector gossip = encode_load_gossip({false, table.next_samples(1000)});
        EXPECT_LE(gossip.size(), 1000u);
        const LoadGossip decoded = decode_load_gossip(gossip).value();
        for (const LoadSample &sample : decoded.samples) {
            sent.insert(sample.uid);
        }
    }
    EXPECT_EQ(sent.size(), 100u);
}

}  // namespace motet::load_test
