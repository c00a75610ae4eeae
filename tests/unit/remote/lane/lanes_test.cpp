// The inbound lane must understand the frames of the outbound lane, also when frames are lost.
#include <gtest/gtest.h>

#include "core/local/actor/path.h"
#include "core/local/message/type_table.h"
#include "core/remote/lane/inbound_lane.h"
#include "core/remote/lane/outbound_lane.h"

namespace motet {
namespace {

constexpr std::string_view kOwn = "motet.tcp://S@h:1";

class FakeActor final : public ActorRef {
  public:
    FakeActor(std::string path, uint64_t incarnation) : path_(std::move(path)), incarnation_(incarnation) {}
    Code deliver(Envelope *envelope) override {
        envelope->destroy();
        return Code::OK;
    }
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { std::abort(); }
    std::string path() const override { return path_; }
    uint64_t incarnation() const override { return incarnation_; }
    std::string lasting_path() const override { return lasting; }

    std::string lasting;

  private:
    std::string path_;
    uint64_t incarnation_;
};

// The lane of one sender, with its table of targets.
struct Writer {
    explicit Writer(size_t max_frame = 10'000, size_t max_queued = 100'000)
        : lane({max_frame, max_queued}, std::string(kOwn)) {}

    Code append(std::string_view payload, const ActorRef *sender = nullptr, std::string_view target = "/user/a#7") {
        OutboundMessage message;
        message.target = target;
        message.target_number = target == "/user/a#7" ? &number : &other_number;
        message.target_ask = ActorPath::parse(target).value().ask();
        message.sender = sender;
        message.sender_ask = sender != nullptr ? ActorPath::parse(sender->full_path()).value().ask() : 0;
        message.type = type;
        message.type_name = "t";
        message.trace = trace;
        message.payload = {reinterpret_cast<const uint8_t *>(payload.data()), payload.size()};
        return lane.append(message, first);
    }

    // Returns all waiting records as text, one per line.
    std::vector<std::string> take() {
        std::vector<std::string> lines;
        OutboundLane::Frame frame;
        while (lane.take(frame)) {
            lines.push_back("frame of epoch " + std::to_string(frame.epoch));
            wire::RecordReader reader(frame.bytes.view().subspan(wire::kHeaderSize));
            wire::EnvelopeReader envelopes;
            for (wire::Record record; reader.next(record);) {
                lines.push_back(describe(record, envelopes));
            }
            lane.sent(frame.bytes.size());
        }
        return lines;
    }

    // Describes a record. A '+' marks an envelope of which only the payload was written.
    static std::string describe(const wire::Record &record, wire::EnvelopeReader &envelopes) {
        const auto name = [](const wire::Name &written) {
            return written.is_ask()    ? "ask" + std::to_string(written.ask())
                   : written.literal() ? std::string(written.text())
                                       : std::to_string(written.number());
        };
        wire::Define define;
        if (wire::EnvelopeReader::reads(record)) {
            EXPECT_EQ(envelopes.read(record), nullptr);
            const wire::Envelope &envelope = envelopes.envelope();
            return (record.kind == 0x88 ? "+" : "") + name(envelope.target) + " " +
                   (envelope.has_sender ? name(envelope.sender) : "-") + " " + name(envelope.type) + " " +
                   std::string(envelope.payload.begin(), envelope.payload.end());
        }
        EXPECT_EQ(wire::read_define(record.body, wire::kMaxPath, define), nullptr);
        return (record.kind == 0x81   ? "type "
                : record.kind == 0x82 ? "target "
                                      : "sender ") +
               std::to_string(define.number) + " = " + std::string(define.text);
    }

    OutboundLane lane;
    TypeId type = 64;
    NumberCache number;
    NumberCache other_number;
    const TraceContext *trace = nullptr;
    bool first = false;
};

using Lines = std::vector<std::string>;

wire::FrameHeader header(uint64_t sequence, uint32_t epoch) {
    wire::FrameHeader result;
    result.sequence = sequence;
    result.epoch = epoch;
    return result;
}

TEST(OutboundLane, TypeWithSeveralIdsIsDefinedOnce) {
    Writer writer;
    writer.type = TypeTable::kFirstLearned;
    EXPECT_EQ(writer.append("1"), Code::OK);
    const std::vector<std::string> first = writer.take();
    ++writer.type;
    EXPECT_EQ(writer.append("2"), Code::OK);
    const std::vector<std::string> second = writer.take();
    EXPECT_EQ(first.back(), "0 - 0 1");
    EXPECT_EQ(second, (Lines{"frame of epoch 1", "0 - 0 2"}));
}

TEST(OutboundLane, DefinesNamesOnceThenUsesNumbers) {
    Writer writer;
    const FakeActor sender(std::string(kOwn) + "/user/s", 9);
    EXPECT_EQ(writer.append("1", &sender), Code::OK);
    EXPECT_TRUE(writer.first);
    EXPECT_EQ(writer.append("2", &sender), Code::OK);
    EXPECT_FALSE(writer.first);
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "type 0 = t", "target 0 = /user/a#7", "sender 0 = /user/s#9",
                                    "0 0 0 1", "+0 0 0 2"}));
    EXPECT_EQ(writer.append("3", &sender), Code::OK);
    EXPECT_TRUE(writer.first);
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "0 0 0 3"}));
    EXPECT_EQ(writer.lane.queued(), 0u);
}

TEST(OutboundLane, SingleUseNamesGetNoEntryInTheTables) {
    Writer writer;
    const FakeActor ask(std::string(kOwn) + "/temp/$a", 9);
    const FakeActor third("motet.tcp://S@h:2/user/s", 9);
    const FakeActor looks_alike(std::string(kOwn) + "0/user/s", 9);
    writer.append("1", &ask);
    writer.append("2", &third, "/temp/$b#3");
    writer.append("3", &looks_alike);
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "type 0 = t", "target 0 = /user/a#7", "0 ask9 0 1",
                                    "ask3 motet.tcp://S@h:2/user/s#9 0 2", "0 motet.tcp://S@h:10/user/s#9 0 3"}));
}

TEST(OutboundLane, EntityThatRepliesGetsNoEntryInTheTables) {
    Writer writer;
    FakeActor entity(std::string(kOwn) + "/user/rooms/$proxy-6/instance/a", 9);
    entity.lasting = "rooms/a";
    writer.append("reply", &entity, "/temp/$a#3");
    writer.append("tell", &entity);
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "type 0 = t", "ask3 rooms/a 0 reply", "target 0 = /user/a#7",
                                    "sender 0 = /entities/rooms/a", "0 0 0 tell"}));
}

TEST(OutboundLane, NewActorInReusedMemoryGetsNewNumber) {
    Writer writer;
    alignas(FakeActor) unsigned char memory[sizeof(FakeActor)];
    auto *first = new (memory) FakeActor(std::string(kOwn) + "/user/first", 1);
    writer.append("1", first);
    std::destroy_at(static_cast<const FakeActor *>(first));
    auto *second = new (memory) FakeActor(std::string(kOwn) + "/user/second", 2);
    writer.append("2", second);
    std::destroy_at(static_cast<const FakeActor *>(second));
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "type 0 = t", "target 0 = /user/a#7",
                                    "sender 0 = /user/first#1", "0 0 0 1", "sender 1 = /user/second#2", "0 1 0 2"}));
}

TEST(OutboundLane, DefinesNamesAgainAfterTableReset) {
    Writer writer;
    writer.append("1");
    writer.lane.reset_tables();
    writer.append("2");
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "type 0 = t", "target 0 = /user/a#7", "0 - 0 1",
                                    "frame of epoch 2", "type 0 = t", "target 0 = /user/a#7", "0 - 0 2"}));
}

TEST(OutboundLane, WritesSharedTraceOnce) {
    Writer writer(10'000, 1'000'000);
    Random random(5);
    const TraceContext one = TraceContext::root(random, true);
    const TraceContext other = one.child(random);
    const std::vector<TraceContext> told = {one, one, {}, one, other, other, one};
    for (const TraceContext &trace : told) {
        writer.trace = &trace;
        EXPECT_EQ(writer.append("x"), Code::OK);
    }
    OutboundLane::Frame frame;
    ASSERT_TRUE(writer.lane.take(frame));
    const std::vector<bool> same = {false, true, false, true, false, true, false};
    InboundLane inbound;
    inbound.arrived(header(1, 1));
    wire::RecordReader reader(frame.bytes.view().subspan(wire::kHeaderSize));
    size_t read = 0;
    for (wire::Record record; reader.next(record);) {
        if (wire::EnvelopeReader::reads(record)) {
            ASSERT_EQ(inbound.envelopes().read(record), nullptr);
            const wire::Envelope &envelope = inbound.envelopes().envelope();
            EXPECT_EQ(envelope.same_trace, same[read]) << read;
            EXPECT_EQ(inbound.trace(envelope), told[read]) << read;
            ++read;
        }
    }
    EXPECT_EQ(read, told.size());
    // Each frame starts with full records. So does the frame after a dropped message.
    writer.trace = &one;
    writer.append("y");
    writer.append("z");
    std::vector<TraceContext> dropped;
    writer.lane.drop(&frame, [&](const OutboundLane::Dropped &message) {
        dropped.push_back(TraceContext::from_bytes(message.trace.data(), message.trace.size()));
    });
    EXPECT_EQ(dropped, (std::vector<TraceContext>{one, one, {}, one, other, other, one, one, one}));
    EXPECT_EQ(writer.lane.queued(), 0u);
}

TEST(OutboundLane, WritesSharedEnvelopeFieldsOnce) {
    Writer writer;
    const FakeActor one(std::string(kOwn) + "/user/s", 9);
    const FakeActor other(std::string(kOwn) + "/user/t", 10);
    Random random(5);
    const TraceContext trace = TraceContext::root(random, true);
    writer.append("a");
    writer.append("b");
    writer.append("c", &one);
    writer.append("d", &one);
    writer.append("e", &other);
    writer.append("f", &other, "/user/b");
    writer.append("g", &other, "/user/b");
    writer.append("h", &other);
    writer.trace = &trace;
    writer.append("i", &other);
    writer.append("j", &other);
    Lines envelopes = writer.take();
    std::erase_if(envelopes, [](const std::string &line) { return line.find('=') != std::string::npos; });
    EXPECT_EQ(envelopes, (Lines{"frame of epoch 1", "0 - 0 a", "+0 - 0 b", "0 0 0 c", "+0 0 0 d", "0 1 0 e", "1 1 0 f",
                                "+1 1 0 g", "0 1 0 h", "0 1 0 i", "+0 1 0 j"}));
    writer.append("k", &other);  // the first record of its frame
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 1", "0 1 0 k"}));
}

TEST(InboundLane, SharedTraceEndsWithItsFrame) {
    Random random(5);
    std::array<uint8_t, wire::kTraceSize> bytes;
    TraceContext::root(random, true).to_bytes(bytes.data());
    wire::Envelope first;
    first.trace = bytes;
    wire::Envelope same;
    same.same_trace = true;
    InboundLane lane;
    lane.arrived(header(1, 1));
    EXPECT_EQ(lane.trace(same), std::nullopt);
    EXPECT_TRUE(lane.trace(first));
    EXPECT_EQ(lane.trace(same), lane.trace(first));
    lane.arrived(header(2, 1));
    EXPECT_EQ(lane.trace(same), std::nullopt);
    EXPECT_EQ(lane.trace(wire::Envelope()), TraceContext());
}

TEST(InboundLane, KeepsBaggageUntilAMessageIsAdmitted) {
    std::array<uint8_t, TraceContext::kSize> bytes;
    TraceContext{1, 2, 3}.to_bytes(bytes.data());
    wire::Envelope first;
    first.trace = bytes;
    first.baggage = "a=1";
    wire::Envelope same;
    same.same_trace = true;
    InboundLane lane;
    lane.arrived(header(1, 1));
    BaggageTable table(BaggageTable::kDefaultSize);
    EXPECT_EQ(lane.trace(first).value().baggage(), 0);
    EXPECT_EQ(lane.trace(same).value().baggage(), 0);
    ASSERT_TRUE(lane.has_waiting_baggage());
    EXPECT_EQ(table.get(lane.store_baggage(table)), "a=1");
    EXPECT_FALSE(lane.has_waiting_baggage());
    EXPECT_EQ(table.get(lane.trace(same).value()), "a=1");

    EXPECT_TRUE(lane.trace(first));
    first.baggage = {};
    EXPECT_TRUE(lane.trace(first));
    EXPECT_FALSE(lane.has_waiting_baggage());
}

TEST(OutboundLane, SplitsFramesAndRefusesOversizedMessages) {
    Writer writer(200, 500);
    EXPECT_EQ(writer.append(std::string(201, 'x')), Code::TOO_LARGE);
    EXPECT_EQ(writer.append(std::string(190, 'x')), Code::TOO_LARGE);
    EXPECT_EQ(writer.append(std::string(150, 'x')), Code::OK);
    EXPECT_EQ(writer.append(std::string(150, 'y')), Code::OK);
    EXPECT_EQ(writer.append(std::string(150, 'z')), Code::QUEUE_FULL);
    EXPECT_EQ(writer.take(),
              (Lines{"frame of epoch 1", "type 0 = t", "target 0 = /user/a#7", "0 - 0 " + std::string(150, 'x'),
                     "frame of epoch 1", "0 - 0 " + std::string(150, 'y')}));
    EXPECT_EQ(writer.append(std::string(150, 'z')), Code::OK);
}

TEST(OutboundLane, KeepsSpaceForActorsWithLittleInTheQueue) {
    Writer writer(10'000, 100'000);
    while (writer.append(std::string(500, 'x')) == Code::OK) {
    }
    EXPECT_EQ(writer.append(std::string(500, 'x')), Code::QUEUE_FULL);
    EXPECT_EQ(writer.append("another", nullptr, "/user/b"), Code::OK);
    const FakeActor flooded(std::string(kOwn) + "/user/flooded", 1);
    const FakeActor neighbour(std::string(kOwn) + "/user/neighbour", 2);
    writer.append("known", &neighbour, "/user/b");
    EXPECT_EQ(writer.append("an answer", &neighbour, "/temp/$a#1"), Code::OK);
    while (writer.append(std::string(500, 'y'), &flooded, "/temp/$a#2") == Code::OK) {
    }
    EXPECT_EQ(writer.append(std::string(500, 'y'), &flooded, "/temp/$a#3"), Code::QUEUE_FULL);
    EXPECT_EQ(writer.append("an answer", &neighbour, "/temp/$a#4"), Code::OK);
}

TEST(OutboundLane, DroppedMessagesHaveFullNames) {
    Writer writer;
    const FakeActor sender(std::string(kOwn) + "/user/s", 9);
    writer.append("sent", &sender);
    OutboundLane::Frame taken;
    ASSERT_TRUE(writer.lane.take(taken));
    writer.append("1", &sender);
    writer.append("2");
    Lines dropped;
    writer.lane.drop(&taken, [&](const OutboundLane::Dropped &message) {
        dropped.push_back(message.target + " " + message.sender + " " + message.type + " " +
                          std::string(message.payload.begin(), message.payload.end()));
    });
    EXPECT_EQ(dropped, (Lines{"/user/a#7 /user/s#9 t sent", "/user/a#7 /user/s#9 t 1", "/user/a#7  t 2"}));
    EXPECT_EQ(writer.lane.queued(), 0u);
    writer.append("3");
    EXPECT_EQ(writer.take(), (Lines{"frame of epoch 2", "type 0 = t", "target 0 = /user/a#7", "0 - 0 3"}));
}

TEST(OutboundLane, DroppedAskAndReplyNameTheirAsksByPath) {
    Writer writer;
    const FakeActor ask(std::string(kOwn) + ask_path(9), 9);
    writer.append("question", &ask);
    writer.append("reply", nullptr, "/temp/$a#3");
    Lines dropped;
    writer.lane.drop(nullptr, [&](const OutboundLane::Dropped &message) {
        dropped.push_back(message.target + " " + message.sender);
    });
    EXPECT_EQ(dropped, (Lines{"/user/a#7 " + ask_path(9) + "#9", ask_path(3) + "#3 "}));
    EXPECT_NE(ask_path(9), ask_path(3));
}

TEST(InboundLane, DetectsStaleAndLostFrames) {
    using Arrival = InboundLane::Arrival;
    InboundLane lane;
    EXPECT_EQ(lane.arrived(header(5, 1)), Arrival::in_order);  // the first frame may have any number
    EXPECT_EQ(lane.arrived(header(6, 1)), Arrival::in_order);
    EXPECT_EQ(lane.arrived(header(6, 1)), Arrival::stale);
    EXPECT_EQ(lane.arrived(header(8, 1)), Arrival::gap);
    EXPECT_EQ(lane.arrived(header(7, 1)), Arrival::stale);
    EXPECT_EQ(lane.arrived(header(9, 2)), Arrival::in_order);
    EXPECT_EQ(lane.arrived(header(10, 1)), Arrival::stale);
    lane.restart();
    EXPECT_EQ(lane.arrived(header(1, 1)), Arrival::in_order);
}

TEST(InboundLane, EarlyFrameWaitsForResend) {
    using Arrival = InboundLane::Arrival;
    for (const wire::Lane which : {wire::Lane::ordinary, wire::Lane::large}) {
        const auto arrived = [which](InboundLane &lane, uint64_t sequence, bool reset = false) {
            wire::FrameHeader frame = header(sequence, 1);
            frame.lane = which;
            frame.reset = reset;
            return lane.arrived(frame);
        };
        InboundLane lane;
        EXPECT_EQ(arrived(lane, 2), Arrival::early);
        EXPECT_EQ(arrived(lane, 1), Arrival::in_order);
        EXPECT_EQ(arrived(lane, 3), Arrival::early);
        EXPECT_EQ(arrived(lane, 2), Arrival::in_order);
        EXPECT_EQ(arrived(lane, 3), Arrival::in_order);
        EXPECT_EQ(arrived(lane, 7, true), Arrival::gap);
        EXPECT_EQ(arrived(lane, 7, true), Arrival::stale);
        EXPECT_EQ(arrived(lane, 8, true), Arrival::in_order);
        EXPECT_EQ(lane.last_sequence(), 8u);
    }
}

TEST(InboundLane, RejectsRedefinitionWithinAnEpoch) {
    using Defined = InboundLane::Defined;
    InboundLane lane;
    lane.arrived(header(1, 1));
    EXPECT_EQ(lane.define_type(0, "test.A"), Defined::yes);
    EXPECT_EQ(lane.define_type(0, "test.B"), Defined::before);
    EXPECT_EQ(lane.define_target(3, "/user/a#1"), Defined::yes);  // the earlier definitions were lost
    EXPECT_EQ(lane.define_target(3, "/user/b#1"), Defined::before);
    EXPECT_EQ(lane.type(0)->name, "test.A");
    EXPECT_EQ(lane.type(1), nullptr);
    EXPECT_EQ(lane.target(2), nullptr);
    EXPECT_EQ(lane.target(3)->path, "/user/a#1");
    EXPECT_EQ(lane.target(4), nullptr);
    EXPECT_EQ(lane.sender(0), nullptr);
    EXPECT_TRUE(lane.ask_for_tables());
    EXPECT_FALSE(lane.ask_for_tables());
    lane.arrived(header(2, 2));
    EXPECT_EQ(lane.type(0), nullptr);
    EXPECT_EQ(lane.define_type(0, "test.B"), Defined::yes);
    EXPECT_TRUE(lane.ask_for_tables());
}

TEST(OutboundLane, LeavesSpaceForOtherPeers) {
    constexpr size_t kAll = size_t{1} << 20;
    const OutboundLane::Settings settings{100'000, 10 * kAll, std::make_shared<SharedBuffer>(kAll)};
    const std::string payload(10'000, 'x');
    const auto fill = [&](OutboundLane &lane) {
        NumberCache number;
        OutboundMessage message;
        message.target = "/user/a#1";
        message.target_number = &number;
        message.type = 64;
        message.type_name = "test.Word";
        message.payload = {reinterpret_cast<const uint8_t *>(payload.data()), payload.size()};
        bool first = false;
        while (lane.append(message, first) == Code::OK) {
        }
        return lane.queued();
    };
    OutboundLane slow(settings, std::string(kOwn));
    OutboundLane other(settings, std::string(kOwn));
    const size_t queued = fill(slow);
    EXPECT_GT(queued, kAll / 3);
    EXPECT_FALSE(slow.has_space(payload.size()));
    EXPECT_GT(fill(other), kAll / 6);
    slow.drop(nullptr, [](const OutboundLane::Dropped &) {});
    EXPECT_TRUE(other.has_space(payload.size()));
}

TEST(InboundLane, RefusesANumberThatIsFarAhead) {
    using Defined = InboundLane::Defined;
    InboundLane lane;
    EXPECT_EQ(lane.define_target(65'535, "/user/a"), Defined::refused);
    uint32_t number = 0;
    size_t defined = 0;
    for (; lane.define_target(number, "/user/a") == Defined::yes; ++defined) {
        number += 100;
    }
    EXPECT_LT(defined, 5u);
}

TEST(InboundLane, SharesTheMemoryForNamesWithOthers) {
    using Defined = InboundLane::Defined;
    const auto names = std::make_shared<SharedBuffer>(1'000'000);
    InboundLane lane(names);
    const std::string path = "/user/" + std::string(1'000, 'a');
    uint32_t number = 0;
    while (!lane.is_crowded()) {
        ASSERT_EQ(lane.define_target(number++, path), Defined::yes);
    }
    while (lane.define_target(number, path) == Defined::yes) {
        ASSERT_LT(++number, 1'000u);
    }
    InboundLane other(names);
    EXPECT_EQ(other.define_target(0, path), Defined::yes);
    lane.arrived(header(1, 1));  // with new tables
    EXPECT_EQ(lane.define_target(0, path), Defined::yes);
    EXPECT_GT(names->free(), 990'000u);
}

}  // namespace
}  // namespace motet
