// Programs that use the names of other nodes in a HELLO, without encryption keys.
#include <zmq.hpp>

#include "core/local/message/handshake.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

// A connection that sends anything.
class Impostor {
  public:
    explicit Impostor(const LoopbackNode &to) : to_(to), out_(context_, zmq::socket_type::dealer) {
        out_.set(zmq::sockopt::linger, 0);
        out_.set(zmq::sockopt::rcvtimeo, 60'000);
        out_.connect("tcp://127.0.0.1:" + std::to_string(to.port()));
    }

    void hello(const Address &address, uint64_t uid, uint64_t echo = 0) {
        wire::Hello hello;
        hello.from = {address, uid};
        hello.to = to_.remoting->address();
        hello.secret = 1;
        hello.echo = echo;
        send(wire::write_hello(hello, wire::Lane::ordinary));
    }

    // Returns the kind of the next answer, and the code of a REJECT.
    wire::FrameKind answer(wire::RejectCode *code = nullptr) {
        zmq::message_t frame;
        wire::FrameHeader header;
        Bytes body;
        EXPECT_TRUE(out_.recv(frame));
        EXPECT_EQ(wire::read_frame({frame.data<uint8_t>(), frame.size()}, header, body), nullptr);
        if (code) {
            *code = wire::read_reject(header, body).value().code;
        }
        return header.kind;
    }

    void tell(uint64_t uid, const std::string &target, const std::string &type, const std::string &sender) {
        ByteBuffer frame;
        wire::begin_frame(frame);
        wire::Envelope envelope;
        envelope.target = wire::Name::of(target);
        envelope.type = wire::Name::of(type);
        envelope.has_sender = true;
        envelope.sender = wire::Name::of(sender);
        wire::write_envelope(frame, envelope);
        wire::FrameHeader header;
        header.lane = wire::Lane::ordinary;
        header.from = uid;
        header.to = to_.system->uid();
        header.sequence = ++sequence_;
        header.epoch = 1;
        wire::finish_frame(frame, header);
        send(frame);
    }

  private:
    void send(const ByteBuffer &frame) { out_.send(zmq::buffer(frame.data(), frame.size()), zmq::send_flags::none); }

    const LoopbackNode &to_;
    zmq::context_t context_;
    zmq::socket_t out_;
    uint64_t sequence_ = 0;
};

TEST(Impostor, ChangesNothingForANodeThatHasAnswered) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> watched = b.spawn_echo("echo");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref echo = a.ref(b, "/user/echo");
    std::string answer;
    ASSERT_TRUE(a.ask(echo, "hi", &answer).ok());
    watcher->watch(*echo);
    const Ptr<Cell> events = a.spawn_noting("events");
    a.system->events().subscribe({types::associated, types::remoting_shut_down}, *events);
    ASSERT_TRUE(a.journal.wait_for_line("events: signal motet.remote.Listening"));
    for (const uint64_t uid : {uint64_t{77}, b.system->uid()}) {
        Impostor impostor(a);
        const uint64_t before = a.remoting->counters().frames_in;
        impostor.hello(b.remoting->address(), uid);
        ASSERT_TRUE(soon([&] { return a.remoting->counters().frames_in > before; }));
        impostor.tell(uid, "/user/watcher", "test.Word", "/user/echo");
        EXPECT_EQ(impostor.answer(), wire::FrameKind::reject);
        EXPECT_TRUE(a.ask(echo, "and now", &answer).ok());
    }
    EXPECT_EQ(a.journal.lines(), std::vector<std::string>{"events: signal motet.remote.Listening"});
}

TEST(Impostor, IsReplacedWhenTheRealNodeAnswers) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_echo("echo");
    Impostor impostor(a);
    impostor.hello(b.remoting->address(), b.system->uid());
    ASSERT_EQ(impostor.answer(), wire::FrameKind::welcome);
    a.spawn_noting("actor");
    impostor.tell(b.system->uid(), "/user/actor", "test.Word", "/user/echo");
    ASSERT_TRUE(a.journal.wait_for_line("actor: "));
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "who is there?", &answer).ok());
    impostor.tell(b.system->uid(), "/user/actor", "test.Word", "/user/echo");
    while (impostor.answer() == wire::FrameKind::ack) {
    }
    b.tell(b.ref(a, "/user/actor"), "last");
    EXPECT_TRUE(a.journal.wait_for_line("actor: last"));
    EXPECT_EQ(a.journal.lines().size(), 2u);
}

TEST(Impostor, HasOneAddressOnAConnection) {
    LoopbackNode a;
    Impostor impostor(a);
    impostor.hello(Address::tcp("S", "one", 1), 1);
    EXPECT_EQ(impostor.answer(), wire::FrameKind::welcome);
    impostor.hello(Address::tcp("S", "two", 1), 2);
    wire::RejectCode code = wire::RejectCode::unknown;
    EXPECT_EQ(impostor.answer(&code), wire::FrameKind::reject);
    EXPECT_EQ(code, wire::RejectCode::wrong_identity);
    EXPECT_EQ(a.remoting->counters().peers, 1u);
}

TEST(Impostor, CannotSendEngineMessagesForAnotherNode) {
    LoopbackNode a;
    a.spawn_noting("actor");
    Impostor impostor(a);
    const Address own = Address::tcp("S", "one", 1);
    impostor.hello(own, 1);
    ASSERT_EQ(impostor.answer(), wire::FrameKind::welcome);
    const std::string other = "motet.tcp://S@two:1/user/actor";
    impostor.tell(1, "/user/actor", "motet.map.Exchange", other);
    impostor.tell(1, "/user/actor", "motet.map.Exchange", own.text() + "/user/actor");
    impostor.tell(1, "/user/actor", "motet.cluster.Tick", "/user/actor");
    impostor.tell(1, "/user/actor", "test.Word", other);  // like a router that passes a message on
    EXPECT_TRUE(a.journal.wait_for_line("actor: "));
    EXPECT_EQ(a.dead(Code::UNTRUSTED), 1u);
    EXPECT_EQ(a.dead(Code::MALFORMED), 1u);
}

}  // namespace
}  // namespace motet
