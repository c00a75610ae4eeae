// Messages in parts: the sender and the receiver, with and without a network between them.
#include "core/remote/lane/large_receiver.h"
#include "core/remote/lane/large_sender.h"
#include "core/remote/peer/remote_ref.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

constexpr Now kNow{1, 1};

class FakeTarget final : public ActorRef {
  public:
    explicit FakeTarget(std::string path) : path_(std::move(path)) {}
    Code deliver(Envelope *envelope) override {
        envelope->destroy();
        return Code::OK;
    }
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { std::abort(); }
    std::string path() const override { return path_; }
    uint64_t incarnation() const override { return 0; }
    std::string path_;
};

// A sender, and a receiver that reads its frames.
struct Lane {
    explicit Lane(size_t max_message = 1'000'000, size_t max_queued = 2'000'000)
        : out({1'000, max_message, max_queued, 10'000}, "motet.tcp://S@h:1"), in({max_message, max_queued}) {}
    ~Lane() {
        out.drop([](Envelope *envelope, const ActorRef &) { envelope->destroy(); });
    }

    Code tell(const std::string &target, const std::string &payload) {
        Ref ref = make_counted<FakeTarget>(target);
        Envelope *envelope = Envelope::make(64, bytes(payload), nullptr, {});
        OutboundMessage message;
        message.target = static_cast<FakeTarget &>(*ref).path_;
        message.type_name = "t";
        message.payload = envelope->payload();
        const Code code = out.append(ref, message.target, message, envelope);
        if (code != Code::OK) {
            envelope->destroy();
        }
        return code;
    }

    // Sends one frame. Returns false if none waits. Adds each complete message to arrived, as "target: size".
    bool step(uint64_t ordinary = 0) {
        OutboundLane::Frame frame;
        if (!out.take(after, frame)) {
            return false;
        }
        EXPECT_LE(frame.bytes.size(), wire::kHeaderSize + 10'000);
        wire::RecordReader reader(frame.bytes.view().subspan(wire::kHeaderSize));
        for (wire::Record record; reader.next(record);) {
            EXPECT_EQ(read(record), nullptr);
        }
        out.sent();
        collect(kNow, ordinary);
        return true;
    }

    wire::Problem read(const wire::Record &record) {
        if (record.kind == static_cast<uint8_t>(wire::RecordKind::piece)) {
            wire::Piece piece;
            EXPECT_EQ(wire::read_piece(record.body, piece), nullptr);
            return in.add(kNow, piece);
        }
        wire::Large large;
        EXPECT_EQ(wire::read_large(record.body, large), nullptr);
        begun.push_back(large.number);
        return in.begin(
            kNow, large,
            {Envelope::make_unfilled(64, large.size, nullptr, {}), std::string(large.envelope.target.text())});
    }

    void collect(Now now, uint64_t ordinary) {
        while (const std::optional<LargeReceiver::Arrived> message = in.next(now, ordinary)) {
            arrived.push_back(message->target + ": " + std::to_string(message->envelope->payload().size()));
            last = text(message->envelope->payload());
            message->envelope->destroy();
        }
    }

    LargeSender out;
    LargeReceiver in;
    uint64_t after = 0;
    std::vector<uint32_t> begun;
    std::vector<std::string> arrived;
    std::string last;
};

using Lines = std::vector<std::string>;

TEST(LargeMessages, AnnouncedBytesDoNotFillAllMailboxes) {
    LoopbackNode node("S", 0, {{"actor.total-mailbox-size", "1MiB"}});
    const auto is_filled = [&] { return node.system->mailboxes().is_filled(1); };
    constexpr uint32_t kSize = 8 << 20;
    LargeReceiver receiver({kSize, kSize});
    wire::Large large;
    large.number = 1;
    large.size = kSize;
    ASSERT_EQ(receiver.begin(kNow, large, {Envelope::make_unfilled(64, kSize, nullptr, {}), "/user/a"}), nullptr);
    EXPECT_FALSE(is_filled());

    const std::string payload(kSize, 'x');
    wire::Piece piece;
    piece.number = 1;
    piece.bytes = bytes(payload);
    ASSERT_EQ(receiver.add(kNow, piece), nullptr);
    EXPECT_FALSE(is_filled());
    Envelope *delivered = receiver.next(kNow, 0).value().envelope;
    EXPECT_TRUE(is_filled());
    delivered->destroy();
    EXPECT_FALSE(is_filled());
}

std::string noise(size_t size) {
    Random random(size);
    std::string text(size, '\0');
    for (char &c : text) {
        c = static_cast<char>(random.next());
    }
    return text;
}

TEST(LargeMessages, TakeMemoryOnlyWhenEnoughHasArrived) {
    constexpr uint32_t kSize = 16 << 20;
    const std::string payload = noise(kSize);
    LargeReceiver receiver({kSize, kSize});
    Envelope *announced = Envelope::make(64, {}, nullptr, {});
    announced->pass(make_counted<Hop>("peer"));
    const size_t before = large_blocks_in_use();
    ASSERT_EQ(receiver.begin(kNow, {1, kSize, 0, {}}, {announced, "/user/a"}), nullptr);
    constexpr size_t kEarly = kSize / 16 - 1;
    ASSERT_EQ(receiver.add(kNow, {1, bytes(payload).first(kEarly)}), nullptr);
    EXPECT_LT(large_blocks_in_use(), before + kSize / 2);
    ASSERT_EQ(receiver.add(kNow, {1, bytes(payload).subspan(kEarly)}), nullptr);
    EXPECT_LT(counted_bytes(), before + kSize / 2);
    Envelope *whole = receiver.next(kNow, 0).value().envelope;
    EXPECT_TRUE(std::ranges::equal(whole->payload(), bytes(payload)));
    EXPECT_EQ(whole->hops().first, Lines{"peer"});
    whole->destroy();
}

TEST(LargeMessages, ThoseThatWaitForAPeerDoNotFillAllMailboxes) {
    constexpr size_t kSize = 8 << 20;
    Lane lane(kSize, 4 * kSize);
    const size_t before = counted_bytes();
    ASSERT_EQ(lane.tell("/user/a", std::string(kSize, 'x')), Code::OK);
    EXPECT_GE(large_blocks_in_use(), kSize);
    EXPECT_LT(counted_bytes(), before + kSize / 2);
}

TEST(LargeMessages, AreReassembledUnchanged) {
    Lane lane;
    for (const size_t size : {1'001u, 9'999u, 100'000u, 1'000'000u}) {
        const std::string payload = noise(size);
        ASSERT_EQ(lane.tell("/user/a", payload), Code::OK);
        while (lane.step()) {
        }
        EXPECT_EQ(lane.last, payload);
    }
    EXPECT_EQ(lane.out.queued(), 0u);
    EXPECT_EQ(lane.in.buffered(), 0u);
}

TEST(LargeMessages, ShareTheLaneAndKeepTheOrderOfEachActor) {
    Lane lane;
    lane.tell("/user/a", noise(500'000));
    lane.tell("/user/a", "small, behind it");
    lane.tell("/user/b", noise(20'000));
    lane.tell("/user/c", noise(5'000));
    while (lane.step()) {
    }
    EXPECT_EQ(lane.arrived, (Lines{"/user/c: 5000", "/user/b: 20000", "/user/a: 500000", "/user/a: 16"}));
    LargeSender::TargetCache a{0};
    EXPECT_TRUE(lane.out.wants("/user/a", 1, a));
}

TEST(LargeMessages, LaterMessagesToSameActorUseTheLargeLane) {
    Lane lane;
    LargeSender::TargetCache a{0};
    LargeSender::TargetCache d{0};
    EXPECT_FALSE(lane.out.wants("/user/a", 1, a));  // no target has got one yet
    lane.tell("/user/a", noise(5'000));
    for (int i = 0; i < 2; ++i) {  // looked up the first time, then cached
        EXPECT_TRUE(lane.out.wants("/user/a", 1, a));
        EXPECT_FALSE(lane.out.wants("/user/d", 1, d));
        EXPECT_TRUE(lane.out.wants("/user/d", 1'001, d));
    }
    lane.tell("/user/d", noise(5'000));
    EXPECT_TRUE(lane.out.wants("/user/d", 1, d));
    lane.out.drop([](Envelope *envelope, const ActorRef &) { envelope->destroy(); });
    EXPECT_FALSE(lane.out.wants("/user/a", 1, a));
    EXPECT_FALSE(lane.out.wants("/user/d", 1, d));
}

TEST(LargeMessages, AtMostEightAreInFlight) {
    Lane lane;
    for (int i = 0; i < 20; ++i) {
        ASSERT_EQ(lane.tell("/user/" + std::to_string(i), noise(50'000)), Code::OK);
    }
    for (int i = 0; i < 8 * 3; ++i) {
        ASSERT_TRUE(lane.step());
    }
    EXPECT_EQ(lane.begun.size(), 8u);
    while (lane.step()) {
    }
    EXPECT_EQ(lane.arrived.size(), 20u);
}

TEST(LargeMessages, AreBounded) {
    Lane lane(100'000, 150'000);
    EXPECT_EQ(lane.tell("/user/a", noise(100'001)), Code::TOO_LARGE);
    EXPECT_EQ(lane.tell("/user/a", noise(100'000)), Code::OK);
    EXPECT_EQ(lane.tell("/user/b", noise(50'001)), Code::QUEUE_FULL);
    EXPECT_EQ(lane.tell("/user/b", noise(50'000)), Code::OK);
    while (lane.step()) {
    }
    EXPECT_EQ(lane.arrived.size(), 2u);
    EXPECT_EQ(lane.in.admits(100'001), Code::TOO_LARGE);
    lane.tell("/user/a", noise(100'000));
    lane.step();
    EXPECT_EQ(lane.in.admits(50'001), Code::QUEUE_FULL);
    EXPECT_EQ(lane.in.admits(50'000), Code::OK);
    EXPECT_EQ(lane.tell("/" + std::string(9'990, 'n'), "x"), Code::TOO_LARGE);  // because of the name alone
}

TEST(LargeMessages, HeldMessagesLetOthersPass) {
    Lane lane;
    ASSERT_EQ(lane.tell("/user/a", noise(20'000)), Code::OK);
    ASSERT_TRUE(lane.step());
    lane.out.hold("/user/a", kSecond);
    EXPECT_EQ(lane.tell("/user/a", noise(20'001)), Code::OK);
    EXPECT_EQ(lane.tell("/user/a", "small"), Code::OK);
    EXPECT_EQ(lane.tell("/user/b", noise(20'002)), Code::OK);
    while (lane.step()) {
    }
    EXPECT_EQ(lane.arrived, (std::vector<std::string>{"/user/a: 20000", "/user/b: 20002"}));
    lane.out.set_barrier(1, *make_counted<FakeTarget>("/user/sender"), "/user/a");
    lane.out.set_barrier(2, *make_counted<FakeTarget>("/user/sender"), "/user/b");
    EXPECT_EQ(lane.out.take_passed_barriers(), std::vector<uint64_t>{2});
    EXPECT_FALSE(lane.out.is_empty());
    EXPECT_EQ(lane.out.release(kSecond - 1), kSecond);
    EXPECT_FALSE(lane.step());
    EXPECT_EQ(lane.out.release(kSecond), INT64_MAX);
    while (lane.step()) {
    }
    EXPECT_EQ(lane.arrived.size(), 4u);
    EXPECT_EQ(lane.arrived.back(), "/user/a: 5");
    EXPECT_EQ(lane.out.take_passed_barriers(), std::vector<uint64_t>{1});
    EXPECT_TRUE(lane.out.is_empty());
}

TEST(LargeMessages, KeepSpaceForActorsWithLittleInTheQueue) {
    Lane lane(100'000, 1'000'000);
    while (lane.tell("/user/a", noise(10'000)) == Code::OK) {
    }
    EXPECT_EQ(lane.tell("/user/b", noise(100'000)), Code::OK);
    lane.out.hold("/user/c", kSecond);
    EXPECT_EQ(lane.tell("/user/c", "small"), Code::OK);
}

TEST(LargeMessages, ReceivedBytesCountInSharedBuffer) {
    LargeReceiver::Settings settings{100'000, 150'000};
    settings.buffer = std::make_shared<SharedBuffer>(100'000);
    const std::string piece(90'000, 'x');
    wire::Large large{1, 100'000, 0, {}};
    const LargeReceiver one(settings);
    LargeReceiver other(settings);
    ASSERT_EQ(other.begin(kNow, large, {Envelope::make_unfilled(64, large.size, nullptr, {}), "/user/a"}), nullptr);
    EXPECT_EQ(other.admits(50'001), Code::QUEUE_FULL) << "one peer may not announce more";
    EXPECT_TRUE(one.has_space(100'000)) << "nothing has come yet";
    ASSERT_EQ(other.add(kNow, {1, bytes(piece)}), nullptr);
    EXPECT_FALSE(one.has_space(20'000));
    const std::vector<LargeReceiver::Arrived> lost = other.take_all();
    ASSERT_EQ(lost.size(), 1u);
    lost[0].envelope->destroy();
    EXPECT_TRUE(one.has_space(100'000));
    EXPECT_EQ(other.admits(100'000), Code::OK);
}

TEST(LargeMessages, WaitForEarlierMessagesUntilDeadline) {
    Lane lane;
    lane.after = 7;
    lane.tell("/user/a", noise(2'000));
    lane.step(6);
    EXPECT_TRUE(lane.arrived.empty());
    EXPECT_EQ(lane.in.deadline(), kNow.mono + 60 * kSecond);
    lane.collect(kNow, 7);
    EXPECT_EQ(lane.arrived, Lines{"/user/a: 2000"});
    lane.tell("/user/a", noise(3'000));
    lane.step(6);
    lane.collect({kNow.mono + 60 * kSecond, 1}, 6);
    EXPECT_EQ(lane.arrived, (Lines{"/user/a: 2000", "/user/a: 3000"}));
}

TEST(LargeMessages, IncompleteOnesAreDroppedWithLaterPieces) {
    Lane lane;
    lane.tell("/user/a", noise(50'000));
    lane.tell("/user/b", noise(50'000));
    lane.step();
    lane.step();
    lane.step();
    const std::vector<LargeReceiver::Arrived> lost = lane.in.incomplete();
    ASSERT_EQ(lost.size(), 2u);
    for (const LargeReceiver::Arrived &message : lost) {
        message.envelope->destroy();
    }
    EXPECT_EQ(lane.in.buffered(), 0u);
    while (lane.step()) {
    }
    EXPECT_TRUE(lane.arrived.empty());
}

TEST(LargeMessages, AreDroppedIfNoFurtherPieceArrives) {
    Lane lane;
    lane.tell("/user/a", noise(50'000));
    EXPECT_FALSE(lane.in.given_up({kNow.mono + 3600 * kSecond, 1}));
    lane.step();
    EXPECT_FALSE(lane.in.given_up({kNow.mono + 119 * kSecond, 1}));
    EXPECT_TRUE(lane.in.given_up({kNow.mono + 120 * kSecond, 1}));
}

TEST(LargeMessages, InvalidPieceDropsItsMessage) {
    LargeReceiver in({1'000, 10'000});
    const std::string piece(600, 'x');
    const auto begin = [&](uint32_t number) {
        wire::Large large{number, 1'000, 0, {}};
        large.envelope.payload = bytes(piece);
        return in.begin(kNow, large, {Envelope::make_unfilled(64, 1'000, nullptr, {}), "/user/a"});
    };
    EXPECT_EQ(begin(1), nullptr);
    EXPECT_STREQ(begin(1), "large message: with the number of another");
    EXPECT_STREQ(in.add(kNow, {1, bytes(piece)}), "large message: more pieces than it has bytes");
    EXPECT_EQ(in.buffered(), 0u);
    for (uint32_t number = 2; number < 10; ++number) {
        EXPECT_EQ(begin(number), nullptr);
    }
    EXPECT_STREQ(begin(10), "large message: more at a time than there may be");
}

const std::map<std::string, std::string> kSmall = {{"remote.max-frame-size", "16KiB"},
                                                   {"remote.large-message-size", "4KiB"},
                                                   {"remote.max-message-size", "3MiB"},
                                                   {"remote.large-queue-size", "6MiB"}};

TEST(LargeMessages, CrossNodesInOrderWithSmallOnes) {
    LoopbackNode a("S", 0, kSmall);
    LoopbackNode b("S", 0, kSmall);
    std::vector<size_t> sizes;
    std::atomic<size_t> received{0};
    b.spawn("actor", [&](Context &, const Envelope &envelope) {
        if (envelope.type() == b.word) {
            sizes.push_back(envelope.payload().size());
            received = sizes.size();
        }
        return Code::OK;
    });
    const Ref actor = a.ref(b, "/user/actor");
    std::vector<size_t> expected;
    for (size_t i = 0; i < 300; ++i) {
        expected.push_back(i % 10 == 5 ? 5'000 + i * 1'000 : i);
        ASSERT_EQ(a.tell(actor, noise(expected.back())), Code::OK);
    }
    ASSERT_TRUE(soon([&] { return received == expected.size(); }));
    EXPECT_EQ(sizes, expected);
}

TEST(LargeMessages, ArriveBeforeTerminatedOfTheirSender) {
    LoopbackNode a("S", 0, kSmall);
    LoopbackNode b("S", 0, kSmall);
    b.spawn("talker", [&](Context &context, const Envelope &envelope) {
        if (envelope.type() == b.word) {
            context.reply(b.word, bytes(noise(2'000'000)));
            context.reply(b.word, bytes("last words"));
            context.self().deliver_system(new SystemMessage{.kind = SystemKind::stop, .subject = {}});
        }
        return Code::OK;
    });
    const Ref talker = a.ref(b, "/user/talker");
    const Ptr<Cell> watcher = a.spawn("watcher", [&](Context &, const Envelope &envelope) {
        if (envelope.type() == a.word) {
            a.journal.add(std::to_string(envelope.payload().size()));
        } else if (envelope.type() == types::terminated) {
            a.journal.add("terminated");
        }
        return Code::OK;
    });
    watcher->watch(*talker);
    a.tell(talker, "go", watcher.get());
    EXPECT_TRUE(a.journal.wait_for_line("terminated"));
    EXPECT_EQ(a.journal.lines(), (std::vector<std::string>{"2000000", "10", "terminated"}));
}

TEST(LargeMessages, OversizedOnesAreDeadLettersWithTheLimit) {
    LoopbackNode a("S", 0, kSmall);
    LoopbackNode b("S", 0, kSmall);
    const std::string payload = noise(3 * 1024 * 1024 + 1);
    EXPECT_EQ(a.tell(a.ref(b, "/user/actor"), payload), Code::TOO_LARGE);
    const std::deque<DeadLetterBody> recent = a.system->dead_letters().recent();
    ASSERT_EQ(recent.size(), 1u);
    EXPECT_EQ(recent[0].cause, Code::TOO_LARGE);
    EXPECT_EQ(recent[0].size, payload.size());
    EXPECT_EQ(recent[0].limit, 3u * 1024 * 1024);
    // The receiver has a lower limit and reports it itself.
    LoopbackNode c("S", 0, {{"remote.max-message-size", "1MiB"}, {"remote.max-frame-size", "16KiB"}});
    const Ptr<Cell> actor = c.spawn_noting("actor");
    EXPECT_EQ(a.tell(a.ref(c, "/user/actor"), noise(2'000'000)), Code::OK);
    a.tell(a.ref(c, "/user/actor"), "after it");
    EXPECT_TRUE(c.journal.wait_for_line("actor: after it"));
    EXPECT_EQ(c.dead(Code::TOO_LARGE), 1u);
    EXPECT_EQ(c.system->dead_letters().recent().at(0).limit, 1024u * 1024);
}

TEST(LargeMessages, QueuedOnesAreDeadLettersIfNodeIsLost) {
    LoopbackNode a("S", 0, kSmall);
    const Ref nobody = a.system->resolve("motet.tcp://S@127.0.0.1:1/user/x").value();
    EXPECT_EQ(a.tell(nobody, noise(1'000'000)), Code::OK);
    EXPECT_EQ(a.tell(nobody, noise(1'000'000)), Code::OK);
    a.remoting->stop(0);
    EXPECT_EQ(a.dead(Code::CLOSED), 2u);
}

TEST(Writable, SenderIsNotifiedWhenQueueDrains) {
    LoopbackNode a("S", 0, kSmall);
    LoopbackNode b("S", 0, kSmall);
    b.spawn_noting("actor");
    const Ref ref = a.ref(b, "/user/actor");
    auto &remote = static_cast<RemoteRef &>(*ref);
    std::atomic<int> told{0};
    std::atomic<Code> code{Code::INTERNAL};
    const auto tell = [&](Code what) {
        code = what;
        ++told;
    };
    remote.notify_writable(100, tell);
    ASSERT_TRUE(soon([&] { return told == 1; }));
    EXPECT_EQ(code, Code::OK);
    remote.notify_writable(3 * 1024 * 1024 + 1, tell);
    ASSERT_TRUE(soon([&] { return told == 2; }));
    EXPECT_EQ(code, Code::TOO_LARGE);
    // Fills the queue, then waits until it is empty.
    const std::string payload = noise(3'000'000);
    while (a.tell(ref, payload) == Code::OK) {
    }
    remote.notify_writable(payload.size(), tell);
    ASSERT_TRUE(soon([&] { return told == 3; }));
    EXPECT_EQ(code, Code::OK);
    EXPECT_EQ(a.tell(ref, payload), Code::OK);
}

TEST(Writable, WaitFailsAtOnceIfMessageCannotBeSent) {
    LoopbackNode a("S", 0, {{"remote.handshake-timeout", "100ms"}, {"remote.reconnect-backoff", "1h"}});
    const Ref nobody = a.system->resolve("motet.tcp://S@127.0.0.1:1/user/x").value();
    auto &remote = static_cast<RemoteRef &>(*nobody);
    while (a.tell(nobody, noise(10'000)) == Code::OK) {
    }
    std::atomic<Code> code{Code::INTERNAL};
    remote.notify_writable(10'000, [&](Code what) { code = what; });
    EXPECT_TRUE(soon([&] { return code == Code::GATED; }));
    const auto told = std::make_shared<std::atomic<Code>>(Code::INTERNAL);
    a.remoting->stop(0);
    remote.notify_writable(1, [told](Code what) { *told = what; });
    EXPECT_EQ(*told, Code::CLOSED);
}

}  // namespace
}  // namespace motet
