#include "core/remote/lane/lane_sender.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

// Keeps the numbers of the frames that it takes.
class FrameRecorder final : public Transport {
  public:
    Result<uint16_t> listen(const std::string &, uint16_t) override { return uint16_t{1}; }
    Status start(TransportSink &) override { return {}; }
    void stop() override {}
    void wake() override {}
    ConnectionId connect(const Address &, wire::Lane, const std::string &) override { return 1; }
    void disconnect(ConnectionId) override {}
    Sent send(ConnectionId connection, const Ptr<SharedBytes> &frame) override {
        if (full) {
            return Sent::full;
        }
        wire::FrameHeader header;
        Bytes body;
        EXPECT_EQ(wire::read_frame(frame->view(), header, body), nullptr);
        sent.push_back(std::to_string(connection) + ": " + std::to_string(header.sequence) +
                       (header.reset ? " reset" : ""));
        return Sent::yes;
    }
    void reply(InboundId, ByteBuffer) override {}

    bool full = false;
    std::vector<std::string> sent;
};

using Sent = std::vector<std::string>;

void send_message(LaneSender &sender, Transport &transport) {
    OutboundLane::Frame frame;
    wire::begin_frame(frame.bytes);
    frame.messages = 1;
    sender.take(std::move(frame));
    (void)sender.send(transport, 1, 2);
}

TEST(LaneSender, NextConnectionResendsUnacknowledgedFrames) {
    FrameRecorder transport;
    LaneSender sender(wire::Lane::ordinary, nullptr);
    sender.open(10);
    send_message(sender, transport);
    send_message(sender, transport);
    EXPECT_FALSE(sender.acknowledge(1));
    EXPECT_EQ(sender.settled_messages(), 1u);
    EXPECT_FALSE(sender.is_resending());
    EXPECT_EQ(sender.close(), 10u);
    EXPECT_EQ(sender.close(), 0u);
    sender.open(11);
    EXPECT_TRUE(sender.needs_hello());
    ASSERT_TRUE(sender.is_resending());
    EXPECT_TRUE(sender.resend(transport));
    EXPECT_FALSE(sender.is_resending());
    send_message(sender, transport);
    EXPECT_EQ(transport.sent, (Sent{"10: 1", "10: 2", "11: 2", "11: 3"}));
}

TEST(LaneSender, KeepsAFrameThatTheTransportDoesNotTake) {
    FrameRecorder transport;
    LaneSender sender(wire::Lane::ordinary, nullptr);
    sender.open(10);
    transport.full = true;
    send_message(sender, transport);
    EXPECT_NE(sender.taken(), nullptr);
    EXPECT_EQ(sender.last_sequence(0), 1u);
    transport.full = false;
    EXPECT_GT(sender.send(transport, 1, 2), 0u);
    EXPECT_EQ(sender.taken(), nullptr);
    EXPECT_EQ(transport.sent, Sent{"10: 1"});
}

TEST(LaneSender, SetsResetFlagOnceAfterDroppedFrames) {
    FrameRecorder transport;
    LaneSender sender(wire::Lane::ordinary, nullptr);
    sender.open(10);
    send_message(sender, transport);
    EXPECT_FALSE(sender.take_reset(1));
    EXPECT_FALSE(sender.reset());
    EXPECT_EQ(sender.settled_messages(), 1u);
    EXPECT_EQ(sender.last_sequence(0), 0u);
    EXPECT_TRUE(sender.take_reset(1));
    EXPECT_GT(sender.send(transport, 1, 2), 0u);
    EXPECT_FALSE(sender.take_reset(1));
    EXPECT_EQ(transport.sent, (Sent{"10: 1", "10: 2 reset"}));
}

TEST(LaneSender, NumbersFramesFromOneForAnotherInstance) {
    FrameRecorder transport;
    LaneSender sender(wire::Lane::control, nullptr);
    sender.open(10);
    send_message(sender, transport);
    EXPECT_TRUE(sender.sent().empty());  // the control lane keeps none
    sender.restart();
    send_message(sender, transport);
    EXPECT_EQ(transport.sent, (Sent{"10: 1", "10: 1"}));
}

}  // namespace
}  // namespace motet
