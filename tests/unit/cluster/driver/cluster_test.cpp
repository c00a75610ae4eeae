// The membership of real systems with real threads. Only the network between them is replaced.
#include "core/cluster/driver/cluster.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <msgpack.hpp>

#include "core/local/actor/path.h"
#include "core/local/message/type_table.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

class DirectWire;

// An actor on another system of the same wire.
class FarRef final : public ActorRef {
  public:
    FarRef(DirectWire &wire, System &system, ActorPath path) : wire_(wire), system_(system), path_(std::move(path)) {}
    Code deliver(Envelope *envelope) override;
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { return system_; }
    std::string path() const override {
        std::string text = path_.address->text();
        for (const std::string &element : path_.elements) {
            text += "/" + element;
        }
        return text;
    }
    uint64_t incarnation() const override { return path_.incarnation; }

  private:
    DirectWire &wire_;
    System &system_;
    const ActorPath path_;
};

class DirectWire {
  public:
    void join(System &system) {
        std::lock_guard lock(mutex_);
        systems_[system.address().text()] = &system;
    }
    void cut(const std::string &address) {
        std::lock_guard lock(mutex_);
        systems_.erase(address);
    }
    Code carry(const std::string &from, const ActorPath &to, Envelope *envelope) {
        {
            std::lock_guard lock(mutex_);
            const auto target = systems_.find(to.address->text());
            if (target != systems_.end() && systems_.count(from) != 0) {
                System &system = *target->second;
                ActorPath local = to;
                local.address.reset();
                const Ref sender(
                    make_counted<FarRef>(*this, system, ActorPath::parse(envelope->sender()->path()).value()));
                system.resolve(local).value()->deliver(
                    Envelope::make(envelope->type(), envelope->payload(), sender.get(), {}));
            }
        }
        envelope->destroy();
        return Code::OK;
    }

  private:
    std::mutex mutex_;
    std::map<std::string, System *> systems_;
};

Code FarRef::deliver(Envelope *envelope) { return wire_.carry(system_.address().text(), path_, envelope); }

// The end of the wire in one system.
class Uplink final : public RemoteProvider {
  public:
    Uplink(DirectWire &wire, System &system, Address address)
        : wire_(wire), system_(system), address_(std::move(address)) {}
    const Address &address() const override { return address_; }
    bool is_own(const Address &address) const override { return address == address_; }
    Result<Ref> ref(const ActorPath &path) override { return Ref(make_counted<FarRef>(wire_, system_, path)); }

  private:
    DirectWire &wire_;
    System &system_;
    const Address address_;
};

// One node: a system, its end of the wire, and its membership.
class WiredNode final {
  public:
    WiredNode(DirectWire &wire, uint16_t port, std::vector<std::pair<std::string, std::string>> settings)
        : wire_(wire), address_(Address::tcp("Unit", "10.0.0.1", port)) {
        Config config;
        settings.insert(settings.begin(), {{"system.name", "Unit"},
                                           {"log.level", "off"},
                                           {"actor.threads", "1"},
                                           {"cluster.gossip-interval", "20ms"},
                                           {"cluster.leader-interval", "20ms"},
                                           {"cluster.heartbeat-interval", "100ms"},
                                           {"cluster.failure-detector.acceptable-pause", "6s"},
                                           {"cluster.failure-detector.expected-response", "200ms"},
                                           {"cluster.downing.stable-after", "6s"},
                                           {"cluster.downing.grace-period", "0s"}});
        for (const auto &[key, value] : settings) {
            EXPECT_TRUE(config.set(key, value).ok()) << key;
        }
        system_ = System::start(config).value();
        system_->plug_in(make_counted<Uplink>(wire_, *system_, address_));
        wire.join(*system_);
        ClusterHooks hooks;
        hooks.member = [this](const UniqueAddress &node, bool member) {
            journal.add((member ? "member " : "no member ") + node.address.text());
        };
        hooks.node_lost = [this](const UniqueAddress &node, bool) { journal.add("lost " + node.address.text()); };
        hooks.exiting = [this] { cluster->confirm_exit(); };
        hooks.ended = [this](bool downed) { journal.add(downed ? "downed" : "left"); };
        hooks.gave_up = [this](bool incompatible) { journal.add(incompatible ? "incompatible" : "gave up"); };
        Result<Ptr<Cluster>> started = Cluster::create(system_, std::move(hooks));
        EXPECT_TRUE(started.ok()) << started.status().message();
        cluster = std::move(started.value());
        cluster->start();
    }

    ~WiredNode() {
        wire_.cut(address_.text());
        cluster->stop();
        EXPECT_TRUE(system_->close(60 * kSecond).ok());
    }

    // Subscribes an actor that records its events.
    void subscribe() {
        auto watcher = props([this](Context &, const Envelope &envelope) {
            note(envelope.type(), envelope.payload());
            return Code::OK;
        });
        const Ptr<Cell> cell = system_->spawn(*system_->user_guardian(), watcher, "watcher").value();
        system_->events().subscribe({types::cluster_state, types::join_refused}, *cell);
    }

    const Address &address() const { return address_; }

    Journal journal;
    Journal events;
    Ptr<Cluster> cluster;

  private:
    void note(TypeId type, Bytes body) {
        if (type < types::cluster_state || type > types::join_refused) {
            return;
        }
        const msgpack::object_handle handle = msgpack::unpack(reinterpret_cast<const char *>(body.data()), body.size());
        const auto map = handle.get().as<std::map<std::string, msgpack::object>>();
        if (type == types::cluster_state) {
            events.add("state " + std::to_string(map.at("members").via.array.size));
        } else if (type == types::leader_changed) {
            events.add("leader " + (map.at("leader").is_nil() ? "nobody" : map.at("leader").as<std::string>()));
        } else {
            events.add(std::to_string(type) + " " + map.at("address").as<std::string>());
        }
    }

    DirectWire &wire_;
    const Address address_;
    Ptr<System> system_;
};

const std::pair<std::string, std::string> kSeed{"cluster.seed-nodes", "motet.tcp://Unit@10.0.0.1:1001"};
const std::string kOne = "motet.tcp://Unit@10.0.0.1:1001";
const std::string kTwo = "motet.tcp://Unit@10.0.0.1:1002";

std::string event(TypeId type, const std::string &address) { return std::to_string(type) + " " + address; }

TEST(Cluster, SystemsJoinAndSubscribersSeeIt) {
    DirectWire wire;
    WiredNode one(wire, 1001, {kSeed});
    one.subscribe();
    EXPECT_TRUE(one.cluster->wait_up(60 * kSecond).ok());
    WiredNode two(wire, 1002, {kSeed, {"cluster.roles", "backend"}});
    EXPECT_TRUE(two.cluster->wait_up(60 * kSecond).ok());
    EXPECT_TRUE(one.events.wait_for_line(event(types::member_joined, kTwo)));
    EXPECT_TRUE(one.events.wait_for_line(event(types::member_up, kTwo)));
    EXPECT_TRUE(one.journal.wait_for_line("member " + kTwo));
    EXPECT_TRUE(two.journal.wait_for_line("member " + kOne));
    EXPECT_EQ(one.events.lines().front().rfind("state ", 0), 0u);
    const ClusterSnapshot snapshot = two.cluster->snapshot();
    ASSERT_EQ(snapshot.members.size(), 2u);
    EXPECT_EQ(snapshot.members[1].roles, std::vector<std::string>{"backend"});
    // A later subscriber first gets the whole state.
    two.subscribe();
    EXPECT_EQ(two.events.wait_for(1).at(0), "state 2");
}

TEST(Cluster, AMemberThatIsCutOffIsRemovedAndItsNodeLost) {
    DirectWire wire;
    WiredNode one(wire, 1001, {kSeed});
    WiredNode two(wire, 1002, {kSeed});
    WiredNode three(wire, 1003, {kSeed});
    one.subscribe();
    for (WiredNode *node : {&one, &two, &three}) {
        ASSERT_TRUE(node->cluster->wait_up(60 * kSecond).ok());
    }
    EXPECT_TRUE(one.journal.wait_for_line("member " + kTwo));
    wire.cut(kTwo);
    EXPECT_TRUE(one.journal.wait_for_line("lost " + kTwo));
    EXPECT_TRUE(three.journal.wait_for_line("lost " + kTwo));
    EXPECT_TRUE(two.journal.wait_for_line("downed"));
    EXPECT_TRUE(one.events.wait_for_line(event(types::member_removed, kTwo)));
    const std::vector<std::string> told = one.events.lines();
    const auto place = [&](TypeId type) { return std::find(told.begin(), told.end(), event(type, kTwo)); };
    EXPECT_LT(place(types::member_unreachable), place(types::member_downed));
    EXPECT_LT(place(types::member_downed), place(types::member_removed));
    EXPECT_EQ(two.cluster->wait_up(0).code(), Code::CLOSED);
}

TEST(Cluster, LeavesBeforeItEnds) {
    DirectWire wire;
    WiredNode one(wire, 1001, {kSeed});
    WiredNode two(wire, 1002, {kSeed});
    ASSERT_TRUE(two.cluster->wait_up(60 * kSecond).ok());
    two.cluster->when(Milestone::exiting, [&] { two.journal.add("exiting"); });
    two.cluster->when(Milestone::ended, [&] { two.journal.add("ended"); });
    EXPECT_TRUE(two.cluster->leave(two.address()).ok());
    EXPECT_TRUE(two.journal.wait_for_line("left"));
    EXPECT_TRUE(one.journal.wait_for_line("lost " + kTwo));
    const std::vector<std::string> told = two.journal.lines();
    EXPECT_LT(std::find(told.begin(), told.end(), "exiting"), std::find(told.begin(), told.end(), "ended"));
    two.cluster->when(Milestone::ended, [&] { two.journal.add("still ended"); });
    EXPECT_TRUE(two.journal.wait_for_line("still ended"));
    EXPECT_TRUE(one.cluster->leave(one.address()).ok());
    EXPECT_TRUE(one.journal.wait_for_line("left"));
}

TEST(Cluster, JoinByCodeWorksAndNamesErrors) {
    DirectWire wire;
    WiredNode one(wire, 1001, {});
    EXPECT_EQ(one.cluster->wait_up(0).code(), Code::TIMEOUT);
    EXPECT_EQ(one.cluster->down(one.address()).code(), Code::INVALID_STATE);
    EXPECT_TRUE(one.cluster->join(one.address()).ok());
    EXPECT_TRUE(one.cluster->wait_up(60 * kSecond).ok());
    EXPECT_EQ(one.cluster->join(one.address()).code(), Code::INVALID_STATE);
    EXPECT_EQ(one.cluster->leave(Address::parse(kTwo).value()).code(), Code::NOT_FOUND);
}

TEST(Cluster, ARefusalReachesWaitingCalls) {
    DirectWire wire;
    WiredNode one(wire, 1001, {{"cluster.seed-nodes", kTwo}});
    one.subscribe();
    one.cluster->refused(Address::parse(kTwo).value(), Code::VERSION_MISMATCH, "it speaks version 9", Reason::none);
    const Status refused = one.cluster->wait_up(60 * kSecond);
    EXPECT_EQ(refused.code(), Code::JOIN_REFUSED);
    EXPECT_NE(refused.message().find("it speaks version 9"), std::string::npos);
    EXPECT_NE(refused.message().find(kTwo), std::string::npos);
}

// A node that was refused permanently shuts down, perhaps before a call waits for the result.
TEST(Cluster, ARefusalIsTheReasonAfterTheEndToo) {
    DirectWire wire;
    WiredNode one(wire, 1001, {{"cluster.seed-nodes", kTwo}});
    one.cluster->refused(Address::parse(kTwo).value(), Code::INCOMPATIBLE, "its configuration does not fit",
                         Reason::none);
    EXPECT_TRUE(one.cluster->leave(one.address()).ok());
    for (int i = 0; i < 2; ++i) {
        const Status refused = one.cluster->wait_up(60 * kSecond);
        EXPECT_EQ(refused.code(), Code::JOIN_REFUSED);
        EXPECT_NE(refused.message().find("its configuration does not fit"), std::string::npos) << refused.message();
        one.cluster->stop();
    }
}

TEST(Cluster, ANodeWithoutAClusterLeavesAtOnce) {
    DirectWire wire;
    WiredNode one(wire, 1001, {{"cluster.seed-nodes", kTwo}});
    EXPECT_TRUE(one.cluster->leave(one.address()).ok());
    one.cluster->when(Milestone::exiting, [&] { one.journal.add("exiting"); });
    one.cluster->when(Milestone::ended, [&] { one.journal.add("ended"); });
    for (const char *line : {"left", "exiting", "ended"}) {
        EXPECT_TRUE(one.journal.wait_for_line(line)) << line;
    }
    one.cluster->stop();
    EXPECT_EQ(one.cluster->join(one.address()).code(), Code::CLOSED);
    EXPECT_EQ(one.cluster->wait_up(60 * kSecond).code(), Code::CLOSED);
}

TEST(Cluster, GivingUpToJoinIsReported) {
    DirectWire wire;
    WiredNode one(wire, 1001, {{"cluster.seed-nodes", kTwo}, {"cluster.join-timeout", "50ms"}});
    EXPECT_TRUE(one.journal.wait_for_line("gave up"));
}

TEST(Cluster, SettingsAreCheckedAtStart) {
    Config config;
    ASSERT_TRUE(config.set("cluster.downing.stable-after", "1s").ok());
    const Result<ClusterSettings> settings = ClusterSettings::from(config);
    ASSERT_TRUE(settings.ok());
    const Status status = settings.value().check(Address::tcp("motet", "h", 1));
    EXPECT_EQ(status.code(), Code::BAD_VALUE);
    EXPECT_NE(status.message().find("cluster.downing.stable-after"), std::string::npos);
}

}  // namespace
}  // namespace motet
