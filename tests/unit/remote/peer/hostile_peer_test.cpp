// Whole nodes, and peers that are faulty, forged or broken.
#include <filesystem>
#include <list>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.hpp>

#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

TEST(Remoting, RefusesAWrongNameOnBothSidesWithTheReason) {
    LoopbackNode a("A");
    LoopbackNode b("B");
    const Ptr<Cell> on_a = a.spawn_noting("events");
    const Ptr<Cell> on_b = b.spawn_noting("events");
    a.system->events().subscribe({types::associated, types::remoting_shut_down}, *on_a);
    b.system->events().subscribe({types::associated, types::remoting_shut_down}, *on_b);
    const std::string wrong = "motet.tcp://C@127.0.0.1:" + std::to_string(b.port());
    a.tell(a.system->resolve(wrong + "/user/x").value(), "hi");
    EXPECT_EQ(a.refusals.wait_for(1).at(0),
              wrong + " PEER_REFUSED the node was called " + wrong + ", but it is " + b.remoting->address().text());
    EXPECT_TRUE(a.journal.wait_for_line("events: signal motet.remote.AssociationError"));
    EXPECT_TRUE(b.journal.wait_for_line("events: signal motet.remote.AssociationError"));
    EXPECT_TRUE(soon([&] { return a.dead(Code::GATED) == 1; }));
}

TEST(Remoting, RefusesAnotherCookie) {
    LoopbackNode a("S", 0, {{"remote.cookie", "one"}});
    LoopbackNode b("S", 0, {{"remote.cookie", "two"}});
    a.tell(a.ref(b, "/user/x"), "hi");
    const std::string other = b.remoting->address().text();
    EXPECT_EQ(a.refusals.wait_for(1).at(0), other + " PEER_REFUSED the settings remote.cookie of " +
                                                a.remoting->address().text() + " and " + other + " differ");
}

TEST(Remoting, SurvivesMalformedFrames) {
    LoopbackNode a;
    LoopbackNode b;
    b.spawn_echo("echo");
    zmq::context_t context;
    zmq::socket_t stranger(context, zmq::socket_type::dealer);
    stranger.set(zmq::sockopt::linger, 0);
    stranger.connect("tcp://127.0.0.1:" + std::to_string(b.port()));
    Random random(3);
    for (int i = 0; i < 50; ++i) {
        std::string frame = i % 2 == 0 ? "MOTT\1\4" : "";
        for (uint64_t size = random.below(100); size > 0; --size) {
            frame += static_cast<char>(random.next());
        }
        stranger.send(zmq::buffer(frame), zmq::send_flags::none);
    }
    EXPECT_TRUE(soon([&] { return b.remoting->counters().malformed_frames >= 50; }));
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "still there?", &answer).ok());
}

TEST(Remoting, RefusesRecordsBeforeTheHandshake) {
    LoopbackNode b;
    zmq::context_t context;
    zmq::socket_t stranger(context, zmq::socket_type::dealer);
    stranger.set(zmq::sockopt::linger, 0);
    stranger.set(zmq::sockopt::rcvtimeo, 10'000);
    stranger.connect("tcp://127.0.0.1:" + std::to_string(b.port()));
    ByteBuffer frame;
    wire::begin_frame(frame);
    wire::FrameHeader header;
    header.from = 1;
    header.to = b.system->uid();
    header.sequence = 1;
    wire::finish_frame(frame, header);
    stranger.send(zmq::buffer(frame.data(), frame.size()), zmq::send_flags::none);
    zmq::message_t answer;
    ASSERT_TRUE(stranger.recv(answer));
    Bytes body;
    ASSERT_EQ(wire::read_frame({answer.data<uint8_t>(), answer.size()}, header, body), nullptr);
    ASSERT_EQ(header.kind, wire::FrameKind::reject);
    EXPECT_EQ(wire::read_reject(header, body).value().code, wire::RejectCode::no_handshake);
}

// A peer that sends any frames that a test wants.
class ForgedNode {
  public:
    explicit ForgedNode(const LoopbackNode &to, uint64_t uid = 4711, wire::Lane lane = wire::Lane::ordinary)
        : to_(to), uid_(uid), lane_(lane), in_(context_, zmq::socket_type::router) {
        in_.set(zmq::sockopt::linger, 0);
        in_.set(zmq::sockopt::rcvtimeo, 60'000);
        in_.bind("tcp://127.0.0.1:*");
        const std::string endpoint = in_.get(zmq::sockopt::last_endpoint);
        hello_.from = {Address::parse("motet.tcp://F@" + endpoint.substr(6)).value(), uid_};
        hello_.to = to.remoting->address();
        connect();
    }

    // Uses a new connection from now on. Returns the previous one.
    zmq::socket_t connect() {
        zmq::socket_t before = std::exchange(out_, zmq::socket_t(context_, zmq::socket_type::dealer));
        out_.set(zmq::sockopt::linger, 0);
        out_.set(zmq::sockopt::rcvtimeo, 60'000);
        out_.connect("tcp://127.0.0.1:" + std::to_string(to_.port()));
        send(hello());
        return before;
    }

    ByteBuffer hello() const { return wire::write_hello(hello_, lane_); }

    void send(const ByteBuffer &frame) { out_.send(zmq::buffer(frame.data(), frame.size()), zmq::send_flags::none); }

    // Returns a frame with a message that uses numbers for its type and target. define: the frame also defines both
    // numbers.
    ByteBuffer frame(uint64_t sequence, bool define, const std::string &payload, bool reset = false) const {
        ByteBuffer frame;
        wire::begin_frame(frame);
        if (define) {
            wire::write_define(frame, wire::RecordKind::define_type, {0, "test.Word"});
            wire::write_define(frame, wire::RecordKind::define_target, {0, "/user/actor"});
        }
        wire::Envelope envelope;
        envelope.payload = bytes(payload);
        wire::write_envelope(frame, envelope);
        finish(frame, sequence, reset);
        return frame;
    }

    // Returns a frame with a message that contains the full names.
    ByteBuffer frame_in_full(uint64_t sequence, std::string_view target, std::string_view type) const {
        ByteBuffer frame;
        wire::begin_frame(frame);
        wire::Envelope envelope;
        envelope.target = wire::Name::of(target);
        envelope.type = wire::Name::of(type);
        wire::write_envelope(frame, envelope);
        finish(frame, sequence, false);
        return frame;
    }

    // Returns a frame with all of a large message but its last byte.
    ByteBuffer unfinished_message(uint32_t size) const {
        const std::string payload(size - 1, 'x');
        ByteBuffer frame;
        wire::begin_frame(frame);
        wire::Large large{1, size, 0, {}};
        large.envelope.target = wire::Name::of("/user/actor");
        large.envelope.type = wire::Name::of("test.Word");
        large.envelope.payload = bytes(payload);
        wire::write_large(frame, large);
        finish(frame, 1, true);
        return frame;
    }

    // Waits for a request for new tables. Before that, it answers a HELLO.
    bool asked_for_reset_tables() {
        zmq::message_t id;
        zmq::message_t frame;
        while (in_.recv(id) && in_.recv(frame)) {
            wire::FrameHeader header;
            Bytes body;
            if (wire::read_frame({frame.data<uint8_t>(), frame.size()}, header, body) == nullptr) {
                if (header.kind == wire::FrameKind::hello) {
                    const Address called = wire::read_hello(header, body).value().to;
                    const ByteBuffer welcome = wire::write_welcome({{called, uid_}, called}, header.lane, header.from);
                    in_.send(id, zmq::send_flags::sndmore);
                    in_.send(zmq::buffer(welcome.data(), welcome.size()), zmq::send_flags::none);
                }
                wire::RecordReader reader(body);
                for (wire::Record record; header.kind == wire::FrameKind::records && reader.next(record);) {
                    if (record.kind == static_cast<uint8_t>(wire::RecordKind::reset_tables)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    // Waits for any answer.
    bool answered() {
        zmq::message_t frame;
        return out_.recv(frame).has_value();
    }

    // Waits for a REJECT and returns its code.
    wire::RejectCode refusal() {
        for (zmq::message_t frame; out_.recv(frame);) {
            wire::FrameHeader header;
            Bytes body;
            if (wire::read_frame({frame.data<uint8_t>(), frame.size()}, header, body) == nullptr &&
                header.kind == wire::FrameKind::reject) {
                return wire::read_reject(header, body).value().code;
            }
        }
        return wire::RejectCode::unknown;
    }

  private:
    void finish(ByteBuffer &frame, uint64_t sequence, bool reset) const {
        wire::FrameHeader header;
        header.lane = lane_;
        header.from = uid_;
        header.to = to_.system->uid();
        header.sequence = sequence;
        header.epoch = 1;
        header.reset = reset;
        wire::finish_frame(frame, header);
    }

    const LoopbackNode &to_;
    const uint64_t uid_;
    const wire::Lane lane_;
    wire::Hello hello_;
    zmq::context_t context_;
    zmq::socket_t in_;
    zmq::socket_t out_;
};

// The memory of all peers holds four full queues.
TEST(Remoting, UnfinishedMessagesOfManyPeersLeaveSpaceForAnother) {
    constexpr uint32_t kSize = 120 << 10;
    LoopbackNode b("S", 0, {{"remote.max-message-size", "128KiB"}, {"remote.large-queue-size", "128KiB"}});
    b.spawn_noting("actor");
    b.spawn_echo("echo");
    std::list<ForgedNode> forged;
    for (uint64_t uid = 1; uid <= 5; ++uid) {
        ForgedNode &each = forged.emplace_back(b, uid, wire::Lane::large);
        each.send(each.unfinished_message(kSize));
    }
    EXPECT_TRUE(soon([&] { return b.dead(Code::QUEUE_FULL) == 1; }));

    LoopbackNode a("S", 0, {{"remote.unix-socket", "off"}});
    const std::string payload(kSize, 'y');
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), payload, &answer).ok());
    EXPECT_TRUE(answer.ends_with(payload));
}

TEST(Remoting, DropsReplaysAndRequestsLostDefinitions) {
    LoopbackNode b;
    b.spawn_noting("actor");
    ForgedNode forged(b);
    forged.send(forged.frame(1, true, "one"));
    forged.send(forged.frame(2, false, "two"));
    forged.send(forged.frame(1, true, "one"));
    forged.send(forged.frame(2, false, "two"));
    forged.send(forged.frame(5, false, "five", true));
    EXPECT_TRUE(b.journal.wait_for_line("actor: five"));
    EXPECT_EQ(b.journal.lines(), (std::vector<std::string>{"actor: one", "actor: two", "actor: five"}));
    EXPECT_EQ(b.remoting->counters().stale_frames, 2u);
    EXPECT_EQ(b.remoting->counters().gaps, 1u);

    LoopbackNode c;
    c.spawn_noting("actor");
    ForgedNode forgetful(c);
    forgetful.send(forgetful.frame(2, false, "unknown", true));
    EXPECT_TRUE(forgetful.asked_for_reset_tables());
    EXPECT_TRUE(soon([&] { return c.dead(Code::TRANSPORT) == 1; }));
    EXPECT_TRUE(c.journal.lines().empty());
}

TEST(Remoting, RegistersTypeOnlyForDeliverableMessage) {
    LoopbackNode b;
    std::atomic<int> taken{0};
    b.spawn("actor", [&](Context &, const Envelope &envelope) {
        const char *type = b.system->types().name(envelope.type());
        taken += type != nullptr && std::string_view(type) == "stranger.Taken" ? 1 : 0;
        return Code::OK;
    });
    ForgedNode forged(b);
    forged.send(forged.frame_in_full(1, "/user/nobody", "stranger.Lost"));
    forged.send(forged.frame_in_full(2, "/user/actor", "stranger.Taken"));
    EXPECT_TRUE(soon([&] { return taken == 1; }));
    EXPECT_EQ(b.dead(Code::STOPPED), 1u);
    EXPECT_EQ(b.system->dead_letters().recent().back().type, "stranger.Lost");
    EXPECT_FALSE(b.system->types().find("stranger.Lost").has_value());
}

TEST(Remoting, EvictedTypeIsRegisteredAgain) {
    constexpr int kMany = 2 * static_cast<int>(TypeTable::kMaxReleased);
    LoopbackNode b;
    std::atomic<int> taken{0};
    std::atomic<int> unnamed{0};
    b.spawn("actor", [&](Context &, const Envelope &envelope) {
        const char *type = b.system->types().name(envelope.type());
        unnamed += type == nullptr ? 1 : 0;
        taken += is_signal(envelope.type()) ? 0 : 1;
        return Code::OK;
    });
    ForgedNode forged(b);
    for (int round = 0; round < 2; ++round) {
        for (int i = 0; i < kMany; ++i) {
            forged.send(forged.frame_in_full(static_cast<uint64_t>(round * kMany + i + 1), "/user/actor",
                                             "many.Type" + std::to_string(i)));
            ASSERT_TRUE(i % 64 != 0 || soon([&] { return taken >= round * kMany + i - 64; }));
        }
    }
    EXPECT_TRUE(soon([&] { return taken == 2 * kMany; }));
    EXPECT_EQ(unnamed, 0);
}

TEST(Remoting, IgnoresFramesOnReplacedConnection) {
    LoopbackNode b;
    b.spawn_noting("actor");
    ForgedNode forged(b);
    ASSERT_TRUE(forged.answered());
    zmq::socket_t before = forged.connect();
    ASSERT_TRUE(forged.answered());
    const ByteBuffer late = forged.hello();
    before.send(zmq::buffer(late.data(), late.size()), zmq::send_flags::none);
    before.send(zmq::str_buffer("rubbish"), zmq::send_flags::none);
    ASSERT_TRUE(soon([&] { return b.remoting->counters().malformed_frames == 1; }));
    forged.send(forged.frame(1, true, "one"));
    EXPECT_TRUE(b.journal.wait_for_line("actor: one"));
}

TEST(Remoting, DropsFramesOfUnsupportedVersion) {
    LoopbackNode b;
    b.spawn_noting("actor");
    ForgedNode forged(b);
    forged.send(forged.frame(1, true, "one"));
    ByteBuffer foreign = forged.frame(2, false, "two");
    foreign.data()[4] = 9;
    forged.send(foreign);
    forged.send(forged.frame(3, false, "three"));  // without the previous frame
    EXPECT_EQ(forged.refusal(), wire::RejectCode::no_handshake);
    EXPECT_EQ(b.journal.wait_for(1), (std::vector<std::string>{"actor: one"}));
    EXPECT_EQ(b.remoting->counters().malformed_frames, 1u);
}

size_t open_files() {
    const std::filesystem::directory_iterator files("/proc/self/fd");
    return static_cast<size_t>(std::distance(begin(files), end(files)));
}

// Opens a connection, sends a little data, half a ZMTP greeting or random bytes, and closes it.
void come_and_go(uint16_t port, int turn) {
    const int stranger = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_GE(stranger, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(stranger, reinterpret_cast<const sockaddr *>(&address), sizeof address), 0);
    static constexpr char kHalfAGreeting[] = "\xff\0\0\0\0\0\0\0\1\x7f\3";
    const std::string_view said = turn % 3 == 0   ? std::string_view()
                                  : turn % 3 == 1 ? std::string_view(kHalfAGreeting, sizeof kHalfAGreeting - 1)
                                                  : std::string_view("GET / HTTP/1.1\r\n\r\n");
    (void)!::send(stranger, said.data(), said.size(), MSG_NOSIGNAL);
    const linger at_once{1, 0};  // so that no port stays in use
    setsockopt(stranger, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    close(stranger);
}

TEST(Remoting, SurvivesTenThousandShortConnections) {
    LoopbackNode a("S", 0, {{"remote.unix-socket", "off"}});  // the move to it opens files after the first reply
    LoopbackNode b;
    b.spawn_echo("echo");
    std::string answer;
    ASSERT_TRUE(a.ask(a.ref(b, "/user/echo"), "before", &answer).ok());
    const size_t before = open_files();
    for (int turn = 0; turn < 10'000; ++turn) {
        come_and_go(b.port(), turn);
    }
    EXPECT_TRUE(a.ask(a.ref(b, "/user/echo"), "still there?", &answer).ok());
    EXPECT_TRUE(soon([&] { return open_files() <= before + 2; })) << open_files() << " files, of " << before;
    EXPECT_EQ(b.remoting->counters().peers, 1u);
}

TEST(Remoting, AcceptsFramesOnlyOnConnectionsWithHello) {
    LoopbackNode b;
    b.spawn_noting("actor");
    ForgedNode peer(b);
    peer.send(peer.frame(1, true, "one"));
    ASSERT_TRUE(b.journal.wait_for_line("actor: one"));
    // Another program knows the uids, because they are not secret.
    zmq::context_t context;
    zmq::socket_t thief(context, zmq::socket_type::dealer);
    thief.set(zmq::sockopt::linger, 0);
    thief.set(zmq::sockopt::rcvtimeo, 60'000);
    thief.connect("tcp://127.0.0.1:" + std::to_string(b.port()));
    const ByteBuffer stolen = peer.frame(2, false, "stolen");
    thief.send(zmq::buffer(stolen.data(), stolen.size()), zmq::send_flags::none);
    zmq::message_t answer;
    ASSERT_TRUE(thief.recv(answer));
    peer.send(peer.frame(2, false, "two"));
    EXPECT_TRUE(b.journal.wait_for_line("actor: two"));
    EXPECT_EQ(b.journal.lines(), (std::vector<std::string>{"actor: one", "actor: two"}));
}

TEST(Remoting, RefusesAnInstanceThatIsKnownUnderAnotherAddress) {
    LoopbackNode b;
    b.spawn_noting("actor");
    ForgedNode first(b);
    first.send(first.frame(1, true, "one"));
    ASSERT_TRUE(b.journal.wait_for_line("actor: one"));
    ForgedNode second(b);
    EXPECT_EQ(second.refusal(), wire::RejectCode::wrong_address);
    first.send(first.frame(2, false, "two"));
    EXPECT_TRUE(b.journal.wait_for_line("actor: two"));
}

TEST(Remoting, RejectedPeersLeaveNoState) {
    LoopbackNode b("S", 0, {{"remote.cookie", "secret"}});
    zmq::context_t context;
    constexpr uint64_t kConnections = 30;  // each sends less than the limit before the handshake
    constexpr uint64_t kHellos = 100;
    std::vector<zmq::socket_t> strangers;
    for (uint64_t i = 1; i <= kConnections; ++i) {
        zmq::socket_t &stranger = strangers.emplace_back(context, zmq::socket_type::dealer);
        stranger.set(zmq::sockopt::linger, 0);
        stranger.connect("tcp://127.0.0.1:" + std::to_string(b.port()));
        for (uint64_t uid = i * kHellos; uid < (i + 1) * kHellos; ++uid) {
            wire::Hello hello;
            hello.from = {Address::tcp("S", "host-" + std::to_string(uid), 1), uid};
            hello.to = b.remoting->address();
            hello.cookie = "guess " + std::to_string(uid);
            const ByteBuffer frame = wire::write_hello(hello, wire::Lane::control);
            stranger.send(zmq::buffer(frame.data(), frame.size()), zmq::send_flags::none);
        }
    }
    EXPECT_TRUE(soon([&] { return b.remoting->counters().refused_hellos == kConnections * kHellos; }));
    EXPECT_EQ(b.remoting->counters().peers, 0u);
    EXPECT_EQ(b.remoting->counters().frames_out, 0u);
}

TEST(Remoting, IgnoresHelloThatAllowsNoReply) {
    LoopbackNode b;
    zmq::context_t context;
    zmq::socket_t stranger(context, zmq::socket_type::dealer);
    stranger.set(zmq::sockopt::linger, 0);
    stranger.set(zmq::sockopt::routing_id, "chosen");
    stranger.connect("tcp://127.0.0.1:" + std::to_string(b.port()));
    wire::Hello hello;
    hello.from = {Address::tcp("S", "127.0.0.1", 1), 1};
    hello.to = b.remoting->address();
    const ByteBuffer frame = wire::write_hello(hello, wire::Lane::control);
    stranger.send(zmq::buffer(frame.data(), frame.size()), zmq::send_flags::none);
    EXPECT_TRUE(soon([&] { return b.remoting->counters().malformed_frames == 1; }));
    EXPECT_EQ(b.remoting->counters().peers, 0u);
}

TEST(Remoting, RefusesTypesThatOnlyTheEngineSends) {
    LoopbackNode a;
    LoopbackNode b;
    const Ptr<Cell> actor = b.spawn_noting("actor");
    a.ref(b, "/user/actor")->deliver(Envelope::make(types::terminated, {}, nullptr, {}));
    a.tell(a.ref(b, "/user/actor"), "after it");
    EXPECT_TRUE(b.journal.wait_for_line("actor: after it"));
    EXPECT_EQ(b.journal.lines().size(), 1u);
    EXPECT_EQ(b.dead(Code::MALFORMED), 1u);
}

}  // namespace
}  // namespace motet
