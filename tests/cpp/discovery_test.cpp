#include "support.h"

#include <atomic>
#include <stdexcept>

namespace {

// Knows the nodes of a test. The first requests fail, each in another way.
class Register : public motet::Discovery {
  public:
    void enter(const std::string &address) {
        const std::lock_guard lock(mutex_);
        addresses_.push_back(address);
    }
    int asked() const { return asked_; }

    void lookup(motet::DiscoveryRequest request) override {
        switch (asked_++) {
        case 0:
            throw std::runtime_error("the register is gone");
        case 1:
            return request.fail(motet::Code::io, "the register is not there yet");
        case 2:
            return;  // no answer
        case 3:
            return request.found({"nonsense"});
        default:
            break;
        }
        const std::lock_guard lock(mutex_);
        request.found(addresses_);
    }

  private:
    std::mutex mutex_;
    std::vector<std::string> addresses_;  // under mutex_
    std::atomic<int> asked_{0};
};

TEST(CppDiscovery, NoneIsRefusedAndAnotherOneTakesThePlace) {
    motet::System system(motet::Config().set("log.level", "error"));
    EXPECT_THROW(system.cluster().set_discovery(nullptr), motet::Error);
    auto known = std::make_shared<Register>();
    system.cluster().set_discovery(known);
    EXPECT_EQ(known.use_count(), 2);
    system.cluster().set_discovery(std::make_shared<Register>());
    EXPECT_EQ(known.use_count(), 1);
    system.close(patience);
}

TEST(CppDiscovery, NodesFindEachOther) {
    auto known = std::make_shared<Register>();
    std::vector<std::unique_ptr<motet::System>> nodes;
    for (int i = 0; i < 2; ++i) {
        nodes.push_back(std::make_unique<motet::System>(motet::Config()
                                                            .set("log.level", "off")
                                                            .set("cluster.discovery.method", "custom")
                                                            .set("cluster.discovery.interval", "50ms")
                                                            .set("cluster.gossip-interval", "50ms")
                                                            .set("cluster.leader-interval", "50ms")));
        known->enter(nodes.back()->address());
    }
    for (const auto &node : nodes) {
        node->cluster().set_discovery(known);
    }
    for (const auto &node : nodes) {
        node->cluster().wait_up(patience);
    }
    EXPECT_GT(known->asked(), 4);
    EXPECT_EQ(known.use_count(), 3);
    auto ups = std::make_shared<Box<motet::cluster::MemberUp>>();
    for (const auto &node : nodes) {
        motet::Ref told = node->spawn(
            motet::actor([ups](motet::Context &, const motet::cluster::MemberUp &member) { ups->put(member); }));
        node->cluster().subscribe(told, motet::InitialState::as_events);
    }
    ups->take(4);  // each of the two nodes reports both
    for (const auto &node : nodes) {
        node->close(patience);
    }
    nodes.clear();
    EXPECT_EQ(known.use_count(), 1);
}

}  // namespace
