// Death watch and lost contact between whole nodes: the rules of "When contact is lost" in docs/remoting.md.
#include <gtest/gtest.h>

#include <deque>

#include "core/local/actor/context.h"
#include "core/local/message/decode.h"
#include "core/local/message/type_table.h"
#include "core/node/simulate/simulation.h"
#include "core/remote/peer/remote_ref.h"
#include "tests/sim/seeds.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace sessions_test {

using Lines = std::vector<std::string>;
using Settings = std::vector<std::pair<std::string, std::string>>;

const Settings kNoCluster = {{"cluster.enabled", "off"}};
const Settings kSeeds = {{"cluster.seed-nodes", Simulation::address(1, "Sim").text()}};
const Settings kTable = {{"cluster.url", "sqlite:test.db"}};

// An actor that notes its messages.
struct Diary {
    uint8_t node;
    Ptr<Cell> cell;
    Lines lines;
};

class Nodes {
  public:
    Nodes(uint8_t count, const Settings &settings, uint64_t seed = 1) : simulation(seed) {
        Config config;
        EXPECT_TRUE(config.set("system.name", "Sim").ok());
        EXPECT_TRUE(config.set("log.level", "off").ok());
        for (const auto &[key, value] : settings) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        for (uint8_t number = 1; number <= count; ++number) {
            nodes_[number] = simulation.start(number, config).value();
            word_ = system(number).types().intern("test.Word").value();
            run(kMillisecond);
        }
        run(10 * kSecond);
    }

    System &system(uint8_t number) { return nodes_.at(number)->system(); }
    Node &node(uint8_t number) { return *nodes_.at(number); }
    void run(Nanos time) { simulation.scheduler.run_for(time); }

    Diary &spawn(uint8_t number) {
        Diary &diary = diaries_.emplace_back(number);
        auto notes = props([this, &diary](Context &, const Envelope &envelope) {
            if (envelope.type() == types::terminated) {
                const auto is = [&](const char *field) { return *decode_field<bool>(envelope.payload(), field); };
                diary.lines.push_back(std::string(is("address_terminated") ? "lost" : "stopped") +
                                      (is("existence_confirmed") ? "" : ", unconfirmed"));
            } else if (envelope.type() == types::quarantined || envelope.type() == types::this_system_quarantined) {
                diary.lines.emplace_back(system(diary.node).types().name(envelope.type()));
            } else if (envelope.type() == word_) {
                diary.lines.push_back(text(envelope.payload()).substr(0, 20));
            }
            return Code::OK;
        });
        diary.cell = system(number).spawn(*system(number).user_guardian(), notes, "", false).value();
        return diary;
    }

    Diary &listen(uint8_t number) {
        Diary &diary = spawn(number);
        system(number).events().subscribe(kRemotingEvents, *diary.cell);
        return diary;
    }

    Ref ref(const Diary &from, const Diary &to) { return system(from.node).resolve(to.cell->full_path()).value(); }
    void watch(const Diary &watcher, const Diary &watchee) { watcher.cell->watch(*ref(watcher, watchee)); }
    Code tell(const Diary &from, const Diary &to, const std::string &word) {
        return ref(from, to)->tell(word_, bytes(word), from.cell.get(), {});
    }
    static void stop(const Diary &actor) { actor.cell->deliver_system(SystemMessage::certain({SystemKind::stop, {}})); }

    // Does what a node does when the mailbox of its actor fills up.
    void hold_back(const Diary &from, const Diary &to, Nanos time) {
        auto &remote = static_cast<RemoteRef &>(*held_.emplace_back(ref(from, to)));
        remote.peer().queue.large().hold(remote.name(), system(from.node).clock().mono() + time);
    }

    Simulation simulation;

  private:
    std::map<uint8_t, Ptr<Node>> nodes_;
    std::deque<Diary> diaries_;
    std::vector<Ref> held_;
    TypeId word_ = 0;
};

TEST(Sessions, NodesTalkAgainAfterAnOutageOfAnyLength) {
    for (const uint64_t seed : sim_seeds(12)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Random random = Random::keyed(seed, 61);
        Nodes nodes(2, kNoCluster, seed);
        Diary &one = nodes.spawn(1);
        Diary &two = nodes.spawn(2);
        const bool is_mutual = random.below(2) == 0;
        for (int outage = 0; outage < 3; ++outage) {
            nodes.watch(one, two);
            is_mutual ? nodes.watch(two, one) : void();
            nodes.run(2 * kSecond);
            const uint64_t cut = nodes.simulation.network.disturb(
                {.from = {1}, .to = {2}, .both_ways = random.below(2) == 0, .loss = 1});
            nodes.run(15 * kSecond + static_cast<Nanos>(random.below(100 * kSecond)));
            nodes.simulation.network.calm(cut);
            nodes.run(15 * kSecond);
            EXPECT_EQ(nodes.tell(one, two, "ping"), Code::OK);
            EXPECT_EQ(nodes.tell(two, one, "pong"), Code::OK);
            nodes.run(15 * kSecond);
            EXPECT_EQ(std::exchange(one.lines, {}), (Lines{"lost", "pong"}));
            EXPECT_EQ(std::exchange(two.lines, {}), (is_mutual ? Lines{"lost", "ping"} : Lines{"ping"}));
        }
    }
}

// The second node is more patient, so it learns of the loss only from the first.
TEST(Sessions, TheOtherSideIsToldBeforeAnyLaterMessage) {
    Nodes nodes(2, kNoCluster);
    Diary &one = nodes.spawn(1);
    Diary &two = nodes.spawn(2);
    Diary &events_of_one = nodes.listen(1);
    Diary &events_of_two = nodes.listen(2);
    nodes.watch(one, two);
    nodes.run(2 * kSecond);
    Ref held = nodes.ref(one, two);
    nodes.watch(two, one);
    nodes.run(kSecond);
    Peer &peer = static_cast<RemoteRef &>(*held).peer();
    peer.lose_contact(nodes.system(1).clock().now(), "it is silent");
    while (nodes.tell(one, two, "later") != Code::OK) {
        nodes.run(kMillisecond);
    }
    nodes.run(kSecond);
    EXPECT_EQ(one.lines, Lines{"lost"});
    EXPECT_EQ(two.lines, (Lines{"lost", "later"}));
    EXPECT_EQ(events_of_one.lines, Lines{"motet.remote.Quarantined"});
    EXPECT_EQ(events_of_two.lines, Lines{"motet.remote.ThisSystemQuarantined"});

    nodes.watch(one, two);
    nodes.run(kSecond);
    Nodes::stop(two);
    nodes.run(kSecond);
    EXPECT_EQ(one.lines, (Lines{"lost", "stopped"}));
}

TEST(Sessions, AWatchDuringAnOutageWaitsAndConfirmsNothing) {
    Nodes nodes(2, kNoCluster);
    Diary &one = nodes.spawn(1);
    Diary &two = nodes.spawn(2);
    nodes.watch(one, two);
    nodes.run(kSecond);
    nodes.simulation.network.split({1}, {2});
    nodes.run(15 * kSecond);
    nodes.watch(one, two);
    nodes.run(10 * kSecond);
    EXPECT_EQ(one.lines, Lines{"lost"});
    nodes.run(10 * kSecond);
    EXPECT_EQ(one.lines, (Lines{"lost", "lost, unconfirmed"}));
}

TEST(Sessions, WatchersOfAnEvictedMemberAreToldAndItComesBack) {
    for (const bool reaches_the_table : {false, true}) {
        Nodes nodes(3, kTable);
        Diary &coordinator = nodes.spawn(1);
        Diary &worker = nodes.spawn(3);
        nodes.watch(coordinator, worker);
        nodes.watch(worker, coordinator);
        nodes.run(kSecond);
        nodes.simulation.network.split({1, 2}, {3});
        nodes.simulation.table.set_blocked(3, !reaches_the_table);
        nodes.run(45 * kSecond);
        EXPECT_EQ(coordinator.lines, Lines{"lost"});
        if (reaches_the_table) {
            EXPECT_EQ(worker.lines, Lines{"lost"});
        }
        nodes.watch(coordinator, worker);  // it is not answered at once, or a watcher that renews it would spin
        nodes.run(5 * kSecond);
        EXPECT_EQ(coordinator.lines, Lines{"lost"});
        coordinator.cell->unwatch(*nodes.ref(coordinator, worker));
        nodes.simulation.network.mend_all();
        nodes.simulation.table.set_blocked(3, false);
        nodes.run(40 * kSecond);
        EXPECT_EQ(nodes.tell(coordinator, worker, "job"), Code::OK);
        EXPECT_EQ(nodes.tell(worker, coordinator, "result"), Code::OK);
        nodes.run(kSecond);
        EXPECT_EQ(coordinator.lines, (Lines{"lost", "result"}));
        EXPECT_EQ(worker.lines, (Lines{"lost", "job"}));
    }
}

TEST(Sessions, AMemberThatWasDeclaredDownStaysOut) {
    Settings settings = kSeeds;
    settings.emplace_back("shutdown.when-downed", "off");
    Nodes nodes(3, settings);
    Diary &one = nodes.spawn(1);
    Diary &three = nodes.spawn(3);
    nodes.watch(one, three);
    nodes.watch(three, one);
    nodes.run(kSecond);
    EXPECT_TRUE(nodes.node(3).health().alive().ok());
    nodes.simulation.network.split({1, 2}, {3});
    nodes.run(60 * kSecond);
    nodes.simulation.network.mend_all();
    for (int attempt = 0; attempt < 30; ++attempt) {
        EXPECT_EQ(nodes.tell(one, three, "job"), Code::QUARANTINED);
        (void)nodes.tell(three, one, "result");
        nodes.run(kSecond);
    }
    EXPECT_EQ(one.lines, Lines{"lost"});
    EXPECT_EQ(three.lines, Lines{"lost"});
    EXPECT_FALSE(nodes.node(3).health().alive().ok());
    EXPECT_TRUE(nodes.node(1).health().alive().ok());
}

TEST(Sessions, WatchesFarBeyondTheBufferEndNoSession) {
    constexpr size_t kWatches = 3'000;
    Settings settings = kSeeds;
    settings.emplace_back("remote.system-message-buffer", "10");
    Nodes nodes(2, settings);
    Diary &events = nodes.listen(1);
    Diary &watcher = nodes.spawn(1);
    std::vector<Diary *> watched;
    for (size_t i = 0; i < kWatches; ++i) {
        nodes.watch(watcher, *watched.emplace_back(&nodes.spawn(2)));
    }
    nodes.run(2 * kSecond);
    for (const Diary *actor : watched) {
        Nodes::stop(*actor);
    }
    nodes.run(2 * kSecond);
    EXPECT_EQ(watcher.lines, Lines(kWatches, "stopped"));
    nodes.run(60 * kSecond);
    EXPECT_EQ(events.lines, Lines{});
}

TEST(Sessions, TerminatedWaitsOnlyForTheMessagesOfItsActor) {
    Nodes nodes(2, kNoCluster);
    Diary &slow = nodes.spawn(1);
    Diary &fast = nodes.spawn(1);
    Diary &bystander = nodes.spawn(1);
    Diary &writer = nodes.spawn(2);
    Diary &other = nodes.spawn(2);
    nodes.watch(slow, writer);
    nodes.watch(bystander, writer);
    nodes.watch(fast, other);
    nodes.run(kSecond);
    nodes.hold_back(writer, slow, 300 * kSecond);
    EXPECT_EQ(nodes.tell(writer, slow, "page"), Code::OK);
    EXPECT_EQ(nodes.tell(other, fast, std::string(1'000'000, 'x')), Code::OK);
    Nodes::stop(writer);
    Nodes::stop(other);
    nodes.run(290 * kSecond);
    EXPECT_EQ(fast.lines, (Lines{std::string(20, 'x'), "stopped"}));
    EXPECT_EQ(slow.lines, Lines{});
    EXPECT_EQ(bystander.lines, Lines{});
    nodes.run(30 * kSecond);
    EXPECT_EQ(slow.lines, (Lines{"page", "stopped"}));
    EXPECT_EQ(bystander.lines, Lines{"stopped"});
}

// The cluster keeps its unreachable member here, so the session outlasts an outage in which messages are given up.
TEST(Sessions, TerminatedDoesNotWaitForMessagesThatAreLost) {
    Settings settings = kSeeds;
    settings.emplace_back("cluster.downing.strategy", "manual");
    for (const size_t size : {10, 1'000'000}) {
        Nodes nodes(2, settings);
        Diary &watcher = nodes.spawn(1);
        Diary &writer = nodes.spawn(2);
        nodes.watch(watcher, writer);
        EXPECT_EQ(nodes.tell(writer, watcher, std::string(size, 'x')), Code::OK);
        nodes.run(2 * kSecond);
        nodes.simulation.network.split({1}, {2});
        EXPECT_EQ(nodes.tell(writer, watcher, "is lost"), Code::OK);
        Nodes::stop(writer);
        nodes.run(100 * kSecond);
        nodes.simulation.network.mend_all();
        nodes.run(15 * kSecond);
        EXPECT_EQ(watcher.lines, (Lines{std::string(std::min<size_t>(size, 20), 'x'), "stopped"})) << size;
    }
}

}  // namespace sessions_test
}  // namespace motet
