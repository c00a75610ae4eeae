#include "support.h"

#include <motet/testkit.hpp>

#include <atomic>
#include <stdexcept>

namespace {

// A request to a lease, as "operation name", and its owner.
struct Asked {
    std::string what;
    std::string owner;
};

// A lease that gives all requests the same answer.
class Keeper : public motet::Lease {
  public:
    using Answer = std::function<void(const motet::LeaseRequest &)>;
    Keeper(std::shared_ptr<Box<Asked>> asked, Answer answer) : asked_(std::move(asked)), answer_(std::move(answer)) {}

    void acquire(motet::LeaseRequest request) override { take("acquire", request); }
    void check(motet::LeaseRequest request) override { take("check", request); }
    void release(motet::LeaseRequest request) override { take("release", request); }

  private:
    void take(const std::string &operation, const motet::LeaseRequest &request) {
        asked_->put({operation + " " + request.name(), request.owner()});
        answer_(request);
    }

    std::shared_ptr<Box<Asked>> asked_;
    Answer answer_;
};

motet::System start_node(motet::TestKit &kit, int number) {
    return kit.start(motet::Config()
                         .set("log.level", "off")
                         .set("cluster.downing.strategy", "lease-majority")
                         .set("cluster.downing.lease-name", "the-lease"),
                     number);
}

// A node with such a lease whose only peer has crashed.
struct Survivor {
    explicit Survivor(std::shared_ptr<motet::Lease> lease) {
        node.cluster().set_lease(std::move(lease));
        motet::System other = start_node(kit, 2);
        for (motet::System *each : {&node, &other}) {
            each->cluster().join(node.address());
            each->cluster().wait_up(patience);
        }
        EXPECT_EQ(node.cluster().state().members.size(), 2u);
        kit.crash(2);
    }

    // Lets time pass until the box has this many items. Returns all items.
    template <class T> std::vector<T> take(Box<T> &box, std::size_t count) {
        for (int i = 0; i < 6000 && box.size() < count; ++i) {
            kit.advance(100ms);
        }
        return box.take(count);
    }

    motet::TestKit kit;
    motet::System node = start_node(kit, 1);
};

TEST(CppLease, TheOwnerStays) {
    auto asked = std::make_shared<Box<Asked>>();
    auto lease = std::make_shared<Keeper>(asked, [](const motet::LeaseRequest &request) {
        request.done();
        request.fail(motet::Code::refused, "too late");
    });
    const std::weak_ptr<motet::Lease> kept = lease;
    {
        Survivor first(std::move(lease));
        const std::vector<Asked> all = first.take(*asked, 3);
        EXPECT_EQ(all[0].what, "acquire the-lease");
        EXPECT_EQ(all[1].what, "check the-lease");
        EXPECT_EQ(all[2].what, "release the-lease");
        for (const Asked &each : all) {
            EXPECT_EQ(each.owner, first.node.address() + "#" + std::to_string(first.node.uid()));
        }
        EXPECT_EQ(first.node.cluster().state().members.size(), 1u);
        EXPECT_FALSE(kept.expired());
        first.node.close(patience);
    }
    EXPECT_TRUE(kept.expired());
}

// Checks that the node ends after this many requests.
void goes_after(size_t requests, Keeper::Answer answer) {
    auto asked = std::make_shared<Box<Asked>>();
    Survivor first(std::make_shared<Keeper>(asked, std::move(answer)));
    for (const Asked &each : first.take(*asked, requests)) {
        EXPECT_EQ(each.what, "acquire the-lease");
    }
    EXPECT_THROW(first.node.wait(), motet::Error);
    EXPECT_EQ(first.node.shutdown().reason(), motet::ShutdownReason::cluster_downing);
    EXPECT_EQ(asked->size(), requests);
}

TEST(CppLease, ANodeWithoutItEnds) {
    goes_after(1,
               [](const motet::LeaseRequest &request) { request.fail(motet::Code::refused, "held by another one"); });
}

TEST(CppLease, TheFourthExceptionCountsAsRefused) {
    goes_after(4, [](const motet::LeaseRequest &) { throw std::runtime_error("the register is gone"); });
}

TEST(CppLease, TheFourthForgottenRequestCountsAsRefused) {
    goes_after(4, [](const motet::LeaseRequest &) {});
}

TEST(CppLease, AnAnswerAfterTheEndOfTheSystemIsNone) {
    auto late = std::make_shared<Box<motet::LeaseRequest>>();
    {
        Survivor first(std::make_shared<Keeper>(std::make_shared<Box<Asked>>(),
                                                [late](const motet::LeaseRequest &request) { late->put(request); }));
        first.take(*late, 1);
        first.node.close(patience);
    }
    late->take(1)[0].done();
}

TEST(CppLease, NoneIsRefusedAndAnotherOneTakesThePlace) {
    motet::System system(motet::Config().set("log.level", "error"));
    EXPECT_THROW(system.cluster().set_lease(nullptr), motet::Error);
    EXPECT_THROW(system.cluster().set_discovery(nullptr), motet::Error);
    auto lease = std::make_shared<Keeper>(std::make_shared<Box<Asked>>(), [](const motet::LeaseRequest &) {});
    system.cluster().set_lease(lease);
    EXPECT_EQ(lease.use_count(), 2);
    system.cluster().set_lease(std::make_shared<Keeper>(std::make_shared<Box<Asked>>(), Keeper::Answer()));
    EXPECT_EQ(lease.use_count(), 1);
    system.close(patience);
}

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
