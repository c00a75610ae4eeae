// Actors that are created on other nodes, while all nodes leave, crash, restart and lose contact.
#include <gtest/gtest.h>

#include "core/features/router/router.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// Every node has a pool with a routee on every node.
class RemoteChildCluster final : public TroubledCluster {
  public:
    explicit RemoteChildCluster(uint64_t seed) : TroubledCluster(seed, 3) { start_all(); }

    // Makes a random employee fail from time to time. Its employer then restarts it.
    void go_on_working() {
        const Ptr<Cell> &pool = pools_.at(any());
        if (!pool->stopped()) {
            (void)pool->deliver(Envelope::make(types::first_user, {}, nullptr, {}));
        }
        if (works) {
            simulation.scheduler.after(some(kSecond), [this] { go_on_working(); });
        }
    }
    bool works = true;

    // The number of employees on each node, by the node of their employer.
    using Employed = std::map<std::string, int>;
    std::map<uint8_t, Employed> employed() const {
        std::map<uint8_t, Employed> all;
        for (const auto &[number, employed] : employed_) {
            all[number] = *employed;
            std::erase_if(all[number], [](const auto &entry) { return entry.second == 0; });
        }
        return all;
    }

    // Returns how many employees an employer knows.
    size_t known(uint8_t number) const {
        return static_cast<Router &>(*pools_.at(number)->routing()).routees()->size();
    }

  private:
    void furnish(uint8_t number, System &system) override {
        employed_[number] = std::make_shared<Employed>();
        const Ptr<Props> employee = props([employed = employed_[number]](Context &context, const Envelope &envelope) {
            const int change = envelope.type() == types::pre_start ? 1 : envelope.type() == types::post_stop ? -1 : 0;
            (*employed)[text(*context.self().props().arguments)] += change;
            return envelope.type() >= types::first_user ? Code::FAILED : Code::OK;
        });
        EXPECT_TRUE(system.spawner().types().add("test.Employee", employee).ok());
        auto routee = make_counted<Props>();
        routee->type = "test.Employee";
        const std::string name = std::to_string(number);
        routee->arguments = std::make_shared<const ByteVector>(name.begin(), name.end());
        EXPECT_TRUE(set_property(*routee, "router", "random-pool").ok());
        EXPECT_TRUE(set_property(*routee, "router.cluster", "on").ok());
        pools_[number] = system.spawn(*system.user_guardian(), Ptr<const Props>(routee), "pool").value();
    }

    std::map<uint8_t, std::shared_ptr<Employed>> employed_;  // of the current process
    std::map<uint8_t, Ptr<Cell>> pools_;
};

TEST(RemoteChildren, AreNeitherMissingNorLeftOver) {
    const RemoteChildCluster::Employed one_each = {{"1", 1}, {"2", 1}, {"3", 1}};
    const std::map<uint8_t, RemoteChildCluster::Employed> wanted = {{1, one_each}, {2, one_each}, {3, one_each}};
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        RemoteChildCluster nodes(seed);
        nodes.go_on_working();
        for (int i = 0; i < 8; ++i) {
            nodes.trouble();
        }
        nodes.works = false;
        nodes.calm_down();
        EXPECT_EQ(nodes.employed(), wanted);
        for (const auto &[number, employed] : wanted) {
            EXPECT_EQ(nodes.known(number), employed.size()) << "node " << int{number};
        }
    }
}

}  // namespace
}  // namespace motet
