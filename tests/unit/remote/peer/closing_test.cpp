// No message is lost between two nodes when one or both of them close.
#include <atomic>
#include <thread>

#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

constexpr Nanos kPatience = 3600 * kSecond;  // longer than any close

uint64_t all_dead(const LoopbackNode &node) {
    uint64_t all = 0;
    for (const auto &[cause, count] : node.system->dead_letters().counts()) {
        all += count;
    }
    return all;
}

// Spawns an actor that counts its messages.
Ptr<Cell> spawn_counting(LoopbackNode &node, const std::string &name, std::atomic<uint64_t> &count) {
    return node.spawn(name, [&node, &count](Context &, const Envelope &envelope) {
        count += envelope.type() == node.word ? 1 : 0;
        return Code::OK;
    });
}

TEST(RemotingClose, FirstMessageJustBeforeTheCloseArrives) {
    LoopbackNode receiver;
    std::atomic<uint64_t> received{0};
    spawn_counting(receiver, "actor", received);
    for (uint64_t round = 1; round <= 20; ++round) {
        LoopbackNode sender;
        EXPECT_EQ(sender.tell(sender.ref(receiver, "/user/actor"), "first and last"), Code::OK);
        sender.close(kPatience);
        EXPECT_TRUE(soon([&] { return received == round; })) << received << " of " << round;
    }
    EXPECT_TRUE(soon([&] { return receiver.remoting->counters().peers == 0; }));
}

TEST(RemotingClose, LargeAndSmallMessagesOfAllActorsArrive) {
    LoopbackNode receiver;
    std::atomic<uint64_t> received{0};
    spawn_counting(receiver, "small", received);
    spawn_counting(receiver, "large", received);
    LoopbackNode sender;
    constexpr uint64_t kEach = 200;
    const std::string large(300'000, 'x');
    for (uint64_t i = 0; i < kEach; ++i) {
        EXPECT_EQ(sender.tell(sender.ref(receiver, "/user/small"), "small"), Code::OK);
        EXPECT_EQ(sender.tell(sender.ref(receiver, "/user/large"), i % 10 == 0 ? large : "small"), Code::OK);
    }
    sender.close(kPatience);
    EXPECT_TRUE(soon([&] { return received == 2 * kEach; })) << received;
}

// Each message is handled, or becomes a dead letter on one of the nodes.
TEST(RemotingClose, UnreadMessagesAreDeadLettersOfTheSender) {
    for (int round = 0; round < 5; ++round) {
        LoopbackNode sender;
        auto closing = std::make_unique<LoopbackNode>();
        std::atomic<uint64_t> received{0};
        spawn_counting(*closing, "actor", received);
        const Ref actor = sender.ref(*closing, "/user/actor");
        std::atomic<uint64_t> sent{0};
        std::atomic<bool> stopping{false};
        std::thread flood([&] {
            while (!stopping) {
                sender.tell(actor, "one of many");
                ++sent;
            }
        });
        EXPECT_TRUE(soon([&] { return received > 1000; }));
        const Ptr<System> system = closing->system;
        closing->close(kPatience);
        stopping = true;
        flood.join();
        uint64_t dead = 0;
        for (const auto &[cause, count] : system->dead_letters().counts()) {
            dead += count;
        }
        EXPECT_TRUE(soon([&] { return received + dead + all_dead(sender) == sent; }))
            << sent << " sent, " << received << " handled, " << dead << " and " << all_dead(sender) << " dead letters";
    }
}

TEST(RemotingClose, TwoNodesThatCloseAtOnceDoNotWaitForEachOther) {
    for (int round = 0; round < 5; ++round) {
        LoopbackNode a;
        LoopbackNode b;
        std::atomic<uint64_t> received{0};
        spawn_counting(a, "actor", received);
        spawn_counting(b, "actor", received);
        const Ptr<System> systems[] = {a.system, b.system};
        EXPECT_EQ(a.tell(a.ref(b, "/user/actor"), "to b"), Code::OK);
        EXPECT_EQ(b.tell(b.ref(a, "/user/actor"), "to a"), Code::OK);
        std::thread other([&] { b.close(kPatience); });
        a.close(kPatience);
        other.join();
        uint64_t dead = 0;
        for (const Ptr<System> &system : systems) {
            for (const auto &[cause, count] : system->dead_letters().counts()) {
                dead += count;
            }
        }
        EXPECT_EQ(received + dead, 2u) << received << " handled, " << dead << " dead letters";
    }
}

TEST(RemotingClose, PeerWithoutAListenerDelaysNothing) {
    LoopbackNode a;
    const Ref nowhere = a.system->resolve("motet.tcp://S@127.0.0.1:1/user/x").value();
    EXPECT_EQ(a.tell(nowhere, "lost"), Code::OK);
    const Ptr<System> system = a.system;
    a.close(kPatience);
    EXPECT_EQ(system->dead_letters().counts().at(Code::CLOSED), 1u);
}

TEST(RemotingClose, WatchersReceiveTerminated) {
    LoopbackNode watcher("S", 0, {{"remote.watch.acceptable-pause", "1h"}});
    LoopbackNode closing;
    const Ptr<Cell> watched = closing.spawn_noting("watched");
    watcher.spawn_noting("watcher")->watch(*watcher.ref(closing, "/user/watched"));
    EXPECT_TRUE(soon([&] { return closing.remoting->counters().frames_in >= 2; }));
    const std::string path = watched->path();
    closing.close(kPatience);
    EXPECT_TRUE(watcher.journal.wait_for_line("watcher: terminated " + path));
}

}  // namespace
}  // namespace motet
