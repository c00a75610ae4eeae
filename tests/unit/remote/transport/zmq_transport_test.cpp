#include "core/remote/transport/zmq_transport.h"

#include <algorithm>
#include <arpa/inet.h>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <mutex>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>
#include <vector>
#include <zmq.hpp>

#include "core/base/random.h"
#include "tests/soon.h"

// ZeroMQ calls poll() in most of its functions. On a thread with this generator, signals interrupt half of those calls.
static thread_local motet::Random *signals_in_poll = nullptr;

extern "C" [[gnu::visibility("default")]] int poll(pollfd *files, nfds_t count, int milliseconds) {
    if (signals_in_poll != nullptr && signals_in_poll->below(2) == 0) {
        errno = EINTR;
        return -1;
    }
    const timespec most = {milliseconds / 1000, milliseconds % 1000 * 1'000'000L};
    return ppoll(files, count, milliseconds < 0 ? nullptr : &most, nullptr);
}

namespace motet {
namespace zmq_transport_test {

using wire::Lane;

ByteBuffer bytes(const std::string &text) {
    ByteBuffer buffer;
    buffer.append({reinterpret_cast<const uint8_t *>(text.data()), text.size()});
    return buffer;
}

// Records the events of a transport, and runs functions of a test on the thread of the transport.
class Node final : public TransportSink {
  public:
    explicit Node(size_t max_frame = 1 << 20, NameLookup::Resolver resolver = look_up_host)
        : transport_({.max_frame = max_frame, .resolver = resolver}, clock_) {}
    ~Node() override { transport_.stop(); }

    void start(const std::string &host = "127.0.0.1") {
        Result<uint16_t> bound = transport_.listen(host, 0);
        ASSERT_TRUE(bound.ok()) << bound.status().message();
        port = bound.value();
        ASSERT_TRUE(transport_.start(*this).ok());
    }

    Address address() const { return Address::tcp("S", "127.0.0.1", port); }

    std::vector<std::string> hosts() const { return transport_.hosts(); }

    // Runs a function on the thread of the transport and waits for it.
    void on_thread(std::function<void(Transport &)> job) {
        std::unique_lock lock(mutex_);
        job_ = std::move(job);
        transport_.wake();
        ASSERT_TRUE(changed_.wait_for(lock, std::chrono::seconds(60), [&] { return !job_; }));
    }

    ConnectionId connect(const Address &peer, Lane lane = Lane::control) {
        ConnectionId id = 0;
        on_thread([&](Transport &transport) { id = transport.connect(peer, lane, ""); });
        return id;
    }

    Transport::Sent send(ConnectionId connection, const std::string &text) {
        Transport::Sent sent = Transport::Sent::gone;
        on_thread(
            [&](Transport &transport) { sent = transport.send(connection, make_counted<SharedBytes>(bytes(text))); });
        return sent;
    }

    // Runs a function on this thread instead of the transport's, as soon as that is possible.
    void here(const std::function<void(Transport &)> &job) {
        while (!transport_.try_enter()) {
            std::this_thread::yield();
        }
        job(transport_);
        transport_.leave();
    }

    Transport::Sent send_from_here(ConnectionId connection, const std::string &text) {
        Transport::Sent sent = Transport::Sent::gone;
        here([&](Transport &transport) { sent = transport.send(connection, make_counted<SharedBytes>(bytes(text))); });
        return sent;
    }

    // Waits until an event has happened.
    bool sees(const std::string &what, std::chrono::milliseconds patience = std::chrono::seconds(60)) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, patience, [&] {
            for (const std::string &seen : seen_) {
                if (seen.find(what) != std::string::npos) {
                    return true;
                }
            }
            return false;
        });
    }

    // Waits until an event has happened this many times.
    bool has_seen(const std::string &what, int times) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, std::chrono::seconds(60), [&] {
            return times <= std::count_if(seen_.begin(), seen_.end(), [&](const std::string &seen) {
                       return seen.find(what) != std::string::npos;
                   });
        });
    }

    void received(Bytes frame, InboundId inbound, ConnectionId connection) override {
        const std::string text(reinterpret_cast<const char *>(frame.data()), frame.size());
        if (inbound != 0 && inbound != last_) {
            first_ = first_ == 0 ? inbound : first_;
            note(inbound == first_ || is_later(inbound, first_) ? "a new connection" : "a connection out of turn");
            last_ = inbound;
        }
        note((inbound != 0 ? "got " : "answer " + std::to_string(connection) + " ") + text.substr(0, 40));
        if (inbound != 0 && text.rfind("ping", 0) == 0) {
            transport_.reply(inbound, bytes("pong"));
        }
    }
    void link_lost(ConnectionId connection, const std::string &reason) override {
        note("lost " + std::to_string(connection) + " " + reason);
    }
    void connections_refused(const std::string &reason) override { note("turned away: " + reason); }
    Nanos work(Now now) override {
        const std::lock_guard lock(mutex_);
        if (job_) {
            job_(transport_);
            job_ = nullptr;
            changed_.notify_all();
        }
        return now.mono + kSecond;
    }

    uint16_t port = 0;

  private:
    void note(std::string what) {
        const std::lock_guard lock(mutex_);
        seen_.push_back(std::move(what));
        changed_.notify_all();
    }

    SystemClock clock_;
    ZmqTransport transport_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::function<void(Transport &)> job_;
    std::vector<std::string> seen_;
    InboundId first_ = 0;
    InboundId last_ = 0;
};

// ZeroMQ reports an answer once, to the next thread that uses the socket. That may be the sending thread.
TEST(ZmqTransport, CarriesFramesAndAnswersOnEveryLane) {
    Node a;
    Node b;
    a.start();
    b.start();
    for (const Lane lane : {Lane::control, Lane::ordinary, Lane::large}) {
        const ConnectionId connection = a.connect(b.address(), lane);
        const std::string text = "ping " + std::to_string(connection);
        EXPECT_EQ(a.send(connection, text), Transport::Sent::yes);
        EXPECT_TRUE(b.sees("got " + text));
        EXPECT_TRUE(a.sees("answer " + std::to_string(connection) + " pong"));
    }
}

// Returns how many threads of this process have a lower priority than this one.
size_t yielding_threads() {
    size_t count = 0;
    for (const auto &task : std::filesystem::directory_iterator("/proc/self/task")) {
        errno = 0;
        const auto thread = static_cast<id_t>(std::stoul(task.path().filename()));
        count += getpriority(PRIO_PROCESS, thread) > getpriority(PRIO_PROCESS, 0) && errno == 0 ? 1 : 0;
    }
    return count;
}

TEST(ZmqTransport, NumbersConnectionsInTurn) {
    constexpr int kConnections = 300;  // more than one byte can count
    Node a;
    Node b;
    a.start();
    b.start();
    for (int i = 0; i < kConnections; ++i) {
        const ConnectionId connection = a.connect(b.address());
        EXPECT_EQ(a.send(connection, "hello " + std::to_string(i) + "."), Transport::Sent::yes);
        ASSERT_TRUE(b.sees("got hello " + std::to_string(i) + "."));
        a.on_thread([&](Transport &transport) { transport.disconnect(connection); });
    }
    EXPECT_TRUE(b.has_seen("a new connection", kConnections));
    EXPECT_FALSE(b.sees("out of turn", std::chrono::milliseconds(0)));
}

// With a lower one, large messages would starve beside a busy program.
TEST(ZmqTransport, LargeLaneHasTheUsualPriority) {
    Node near, far;
    near.start();
    far.start();
    const ConnectionId large = near.connect(far.address(), Lane::large);
    EXPECT_EQ(yielding_threads(), 0u);
    EXPECT_EQ(near.send(large, "ping"), Transport::Sent::yes);
    EXPECT_TRUE(near.sees("answer " + std::to_string(large) + " pong"));
}

TEST(ZmqTransport, ReceivesRepliesToFramesOfOtherThreads) {
    Node a;
    Node b;
    a.start();
    b.start();
    const ConnectionId connection = a.connect(b.address(), Lane::ordinary);
    ASSERT_EQ(a.send(connection, "ping"), Transport::Sent::yes);
    ASSERT_TRUE(a.sees("pong"));
    constexpr int kThreads = 2;
    constexpr int kEach = 500;
    std::atomic<int> sent{1};
    std::vector<std::thread> threads;
    for (int i = 0; i < kThreads; ++i) {
        threads.emplace_back([&] {
            for (int n = 0; n < kEach; ++n) {
                while (a.send_from_here(connection, "ping") != Transport::Sent::yes) {
                    std::this_thread::yield();
                }
                // Few messages are in flight, so that the loop sleeps again and again.
                const int expected = ++sent - 4;
                ASSERT_TRUE(a.has_seen("pong", expected));
            }
        });
    }
    for (std::thread &thread : threads) {
        thread.join();
    }
    EXPECT_TRUE(a.has_seen("pong", sent));
}

TEST(ZmqTransport, KeepsItsPortBeforeItStartsAndAfterItHasStopped) {
    const SystemClock clock;
    Node sink;
    ZmqTransport transport({}, clock);
    EXPECT_FALSE(transport.try_enter());
    ASSERT_TRUE(transport.listen("127.0.0.1", 0).ok());
    ASSERT_TRUE(transport.start(sink).ok());
    transport.stop();
    EXPECT_FALSE(transport.try_enter());
}

TEST(ZmqTransport, ErrorNamesThePortInUse) {
    Node a;
    a.start();
    const SystemClock clock;
    ZmqTransport second({}, clock);
    const Result<uint16_t> bound = second.listen("127.0.0.1", a.port);
    ASSERT_FALSE(bound.ok());
    EXPECT_EQ(bound.status().code(), Code::ADDRESS_IN_USE);
    EXPECT_EQ(bound.status().message(),
              "cannot listen on tcp://127.0.0.1:" + std::to_string(a.port) + ": Address already in use");
}

TEST(ZmqTransport, ErrorNamesAnUnresolvedOrRemoteHost) {
    const SystemClock clock;
    ZmqTransport unknown({}, clock);
    const Result<uint16_t> first = unknown.listen("no-such-host.invalid", 0);
    ASSERT_FALSE(first.ok());
    EXPECT_EQ(first.status().code(), Code::BAD_ADDRESS);
    EXPECT_EQ(first.status().message().rfind("host \"no-such-host.invalid\" does not resolve: ", 0), 0u);
    ZmqTransport elsewhere({}, clock);
    const Result<uint16_t> second = elsewhere.listen("192.0.2.1", 0);
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.status().code(), Code::BAD_ADDRESS);
}

TEST(ZmqTransport, ReportsAMissingOrLostPeer) {
    Node a;
    a.start();
    auto b = std::make_unique<Node>();
    b->start();
    const Address address = b->address();
    const ConnectionId first = a.connect(address);
    a.send(first, "hello");
    ASSERT_TRUE(b->sees("got hello"));
    b.reset();
    EXPECT_TRUE(a.sees("lost " + std::to_string(first) + " the connection to tcp://127.0.0.1:"));
    a.on_thread([&](Transport &transport) { transport.disconnect(first); });
    EXPECT_EQ(a.send(first, "late"), Transport::Sent::gone);
    const ConnectionId second = a.connect(address);
    EXPECT_TRUE(a.sees("lost " + std::to_string(second) + " cannot connect to tcp://127.0.0.1:"));
}

TEST(ZmqTransport, ConnectsByNameAndReportsUnknownNames) {
    Node a;
    Node b;
    a.start();
    b.start();
    const ConnectionId good = a.connect(Address::tcp("S", "localhost", b.port));
    while (a.send(good, "by name") == Transport::Sent::full) {
    }
    EXPECT_TRUE(b.sees("got by name"));
    const ConnectionId bad = a.connect(Address::tcp("S", "no-such-host.invalid", 1));
    EXPECT_TRUE(a.sees("lost " + std::to_string(bad) + " host \"no-such-host.invalid\" does not resolve"));
}

TEST(ZmqTransport, TriesEveryAddressThatANameHas) {
    Node a(1 << 20, [](const std::string &) -> Result<std::vector<std::string>> {
        return std::vector<std::string>{"127.0.0.2", "::1", "127.0.0.1"};
    });
    Node b;
    a.start();
    b.start();
    const ConnectionId connection = a.connect(Address::tcp("S", "somewhere", b.port));
    EXPECT_TRUE(a.sees("lost " + std::to_string(connection) + " cannot connect to tcp://127.0.0.2:"));
    EXPECT_TRUE(a.sees("lost " + std::to_string(connection) + " cannot connect to tcp://[::1]:"));
    // Messages for an address that does not answer are lost with it. A sender that needs a reply asks again.
    bool arrived = false;
    for (int i = 0; i < 300 && !arrived; ++i) {
        a.send(connection, "at last");
        arrived = b.sees("got at last", std::chrono::milliseconds(100));
    }
    EXPECT_TRUE(arrived);
}

// The first address has a listener that never answers. The caller closes the connection and opens a new one.
TEST(ZmqTransport, TheNextConnectionBeginsWithTheNextAddressOfAName) {
    Node a(1 << 20, [](const std::string &) -> Result<std::vector<std::string>> {
        return std::vector<std::string>{"127.0.0.2", "127.0.0.1"};
    });
    Node b;
    a.start();
    b.start();
    sockaddr_in first = {};
    first.sin_family = AF_INET;
    first.sin_port = htons(b.port);
    ASSERT_EQ(inet_pton(AF_INET, "127.0.0.2", &first.sin_addr), 1);
    const int silent = socket(AF_INET, SOCK_STREAM, 0);
    ASSERT_EQ(bind(silent, reinterpret_cast<const sockaddr *>(&first), sizeof first), 0);
    ASSERT_EQ(listen(silent, 100), 0);
    const Address somewhere = Address::tcp("S", "somewhere", b.port);
    bool arrived = false;
    for (int i = 0; i < 300 && !arrived; ++i) {
        const ConnectionId connection = a.connect(somewhere);
        while (a.send(connection, "hello") == Transport::Sent::full) {
        }
        arrived = b.sees("got hello", std::chrono::milliseconds(100));
        a.on_thread([&](Transport &transport) { transport.disconnect(connection); });
    }
    EXPECT_TRUE(arrived);
    ::close(silent);
}

std::atomic<int> running_lookups{0};
std::atomic<int> most_lookups{0};
std::atomic<bool> answer_lookups{false};

TEST(ZmqTransport, LooksUpFewNamesAtATime) {
    Node a(1 << 20, [](const std::string &) -> Result<std::vector<std::string>> {
        const int running = ++running_lookups;
        for (int most = most_lookups; running > most && !most_lookups.compare_exchange_weak(most, running);) {
        }
        while (!answer_lookups) {
            std::this_thread::yield();
        }
        --running_lookups;
        return std::vector<std::string>{"127.0.0.1"};
    });
    Node b;
    a.start();
    b.start();
    const auto connect = [&](int i) { return a.connect(Address::tcp("S", "name-" + std::to_string(i), b.port)); };
    std::vector<ConnectionId> given_up;
    for (int i = 0; i < 20; ++i) {
        given_up.push_back(connect(i));
    }
    a.on_thread([&](Transport &transport) {
        for (const ConnectionId each : given_up) {
            transport.disconnect(each);  // this cannot speed up the resolver
        }
    });
    const ConnectionId last = connect(20);
    answer_lookups = true;
    while (a.send(last, "at last") == Transport::Sent::full) {
    }
    EXPECT_TRUE(b.sees("got at last"));
    EXPECT_LE(most_lookups, 8);
    EXPECT_GE(most_lookups, 1);
}

std::atomic<int> slow_lookups{0};
std::atomic<bool> fail_lookups{false};

TEST(ZmqTransport, SlowLookupReachesTheNextConnection) {
    Node a(1 << 20, [](const std::string &) -> Result<std::vector<std::string>> {
        const int number = ++slow_lookups;
        fail_lookups.wait(false);
        return Status(Code::BAD_ADDRESS, "lookup " + std::to_string(number) + " has failed");
    });
    a.start();
    const Address slow = Address::tcp("S", "slow", 1);
    const ConnectionId first = a.connect(slow);
    EXPECT_TRUE(soon([] { return slow_lookups == 1; }));
    a.on_thread([&](Transport &transport) { transport.disconnect(first); });
    const ConnectionId second = a.connect(slow);
    fail_lookups = true;
    fail_lookups.notify_all();
    EXPECT_TRUE(a.sees("lost " + std::to_string(second) + " lookup 1 has failed"));
}

TEST(ZmqTransport, ListensOnBothFamilies) {
    for (const std::string host : {"*", "::"}) {
        Node both;
        both.start(host);
        for (const std::string reach : {"127.0.0.1", "::1"}) {
            Node a;
            a.start();
            EXPECT_EQ(a.send(a.connect(Address::tcp("S", reach, both.port)), "over " + reach), Transport::Sent::yes);
            EXPECT_TRUE(both.sees("got over " + reach)) << host;
            const std::vector<std::string> hosts = both.hosts();
            EXPECT_EQ(std::count(hosts.begin(), hosts.end(), reach), 1) << host;
        }
    }
    Node four;
    four.start("0.0.0.0");
    Node a;
    a.start();
    const ConnectionId none = a.connect(Address::tcp("S", "::1", four.port));
    EXPECT_TRUE(a.sees("lost " + std::to_string(none) + " cannot connect to tcp://[::1]:"));
}

// Does to this thread, and to those that it starts, what RestrictAddressFamilies of systemd does to a service.
void forbid_family(uint32_t family) {
    sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                           BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
                           BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args)),
                           BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, family, 0, 1),
                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const sock_fprog filter = {std::size(rules), rules};
    ASSERT_EQ(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ASSERT_EQ(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
}

TEST(ZmqTransport, WorksWithoutNetlinkOrIpv6) {
    for (const uint32_t family : {uint32_t{AF_NETLINK}, uint32_t{AF_INET6}}) {
        std::thread([family] {
            ASSERT_NO_FATAL_FAILURE(forbid_family(family));
            for (const std::string host : {"127.0.0.1", "0.0.0.0", "*"}) {
                Node a, b;
                a.start();
                b.start(host);
                const ConnectionId connection = a.connect(b.address());
                EXPECT_EQ(a.send(connection, "ping"), Transport::Sent::yes);
                EXPECT_TRUE(a.sees("pong")) << host;
                a.on_thread([&](Transport &transport) { transport.disconnect(connection); });
                EXPECT_EQ(std::ranges::count(b.hosts(), "127.0.0.1"), 1) << host;
            }
        }).join();
    }
}

class Interrupted : public ::testing::Test {
  protected:
    Interrupted() { signals_in_poll = &random_; }
    ~Interrupted() override {
        signals_in_poll = nullptr;
        EXPECT_NE(random_.next(), Random(1).next()) << "ZeroMQ has not called poll()";
    }

  private:
    Random random_{1};
};

// Only each hundredth part that ZeroMQ delivers makes it call poll(). A message of three parts shifts that place.
TEST_F(Interrupted, ARouterLosesNoFrame) {
    zmq::context_t context;
    ZmqRouter router(context, {.max_queued_frames = 0}, "interrupted", ZMQ_EVENT_ACCEPTED);
    zmq::socket_t sender(context, zmq::socket_type::dealer);
    ASSERT_EQ(despite_signals([&] { return zmq_bind(router.socket().handle(), "inproc://frames"); }), 0);
    ASSERT_EQ(despite_signals([&] { return zmq_connect(sender.handle(), "inproc://frames"); }), 0);
    for (int round = 0; round < 40; ++round) {
        const auto send = [&](const std::string &part, int flags) {
            despite_signals([&] { return zmq_send(sender.handle(), part.data(), part.size(), flags); });
        };
        std::vector<std::string> sent, received;
        if (round % 2 == 1) {
            send("two", ZMQ_SNDMORE);
            send("parts", 0);
            sent.emplace_back();
        }
        for (int i = 0; i < 60; ++i) {
            send(sent.emplace_back(std::to_string(i)), 0);
        }
        (void)router.socket();  // it may have frames again
        EXPECT_TRUE(router.receive([&](Bytes, Bytes frame) { received.emplace_back(frame.begin(), frame.end()); }));
        ASSERT_EQ(received, sent) << round;
    }
}

TEST_F(Interrupted, ATransportStartsConnectsAndDisconnects) {
    for (int round = 0; round < 10; ++round) {
        Node a, b;
        ASSERT_NO_FATAL_FAILURE(a.start());
        ASSERT_NO_FATAL_FAILURE(b.start());
        for (const std::string frame : {"first", "second"}) {
            ConnectionId connection = 0;
            a.here([&](Transport &transport) { connection = transport.connect(b.address(), Lane::control, ""); });
            ASSERT_EQ(a.send_from_here(connection, frame), Transport::Sent::yes);
            ASSERT_TRUE(b.sees("got " + frame));
            a.here([&](Transport &transport) { transport.disconnect(connection); });
        }
    }
}

TEST(ZmqTransport, ConnectionsToOneEndpointCloseIndependently) {
    Node a;
    Node b;
    a.start();
    b.start();
    const ConnectionId right = a.connect(b.address());
    const ConnectionId wrong = a.connect(Address::tcp("Other", "127.0.0.1", b.port));
    EXPECT_EQ(a.send(wrong, "ping"), Transport::Sent::yes);
    EXPECT_TRUE(a.sees("answer " + std::to_string(wrong) + " pong"));
    a.on_thread([&](Transport &transport) { transport.disconnect(wrong); });
    EXPECT_EQ(a.send(right, "still here"), Transport::Sent::yes);
    EXPECT_TRUE(b.sees("got still here"));
    // Opens and closes it many times. The names of connections are never reused.
    ConnectionId connection = right;
    for (int i = 0; i < 50; ++i) {
        a.on_thread([&](Transport &transport) {
            transport.disconnect(connection);
            connection = transport.connect(b.address(), Lane::control, "");
        });
    }
    EXPECT_EQ(a.send(connection, "at last"), Transport::Sent::yes);
    EXPECT_TRUE(b.sees("got at last"));
}

TEST(ZmqTransport, FullConnectionDoesNotBlock) {
    Node a;
    a.start();
    // No program reads at this port. It is bound but never accepts a ZMTP greeting.
    const ConnectionId connection = a.connect(Address::tcp("S", "127.0.0.1", 1));
    Transport::Sent sent = Transport::Sent::yes;
    int taken = 0;
    while (sent == Transport::Sent::yes && taken < 10'000) {
        sent = a.send(connection, "frame");
        ++taken;
    }
    EXPECT_EQ(sent, Transport::Sent::full);
    EXPECT_LE(taken, 200);
}

TEST(ZmqTransport, SurvivesUnknownClientsAndOversizedFrames) {
    Node a(1000);
    a.start();
    zmq::context_t context;
    zmq::socket_t stranger(context, zmq::socket_type::dealer);
    stranger.set(zmq::sockopt::linger, 0);
    stranger.set(zmq::sockopt::routing_id, "a name of its own");
    stranger.connect("tcp://127.0.0.1:" + std::to_string(a.port));
    stranger.send(zmq::str_buffer("one part"), zmq::send_flags::none);
    stranger.send(zmq::str_buffer("two"), zmq::send_flags::sndmore);
    stranger.send(zmq::str_buffer("parts"), zmq::send_flags::none);
    stranger.send(zmq::message_t(5000), zmq::send_flags::none);
    zmq::socket_t raw(context, zmq::socket_type::stream);
    raw.set(zmq::sockopt::linger, 0);
    raw.connect("tcp://127.0.0.1:" + std::to_string(a.port));
    zmq::message_t id;
    ASSERT_TRUE(raw.recv(id));
    raw.send(id, zmq::send_flags::sndmore);
    raw.send(zmq::str_buffer("GET / HTTP/1.0\r\n\r\n"), zmq::send_flags::none);

    Node b;
    b.start();
    EXPECT_EQ(b.send(b.connect(a.address()), "still there?"), Transport::Sent::yes);
    EXPECT_TRUE(a.sees("got still there?"));
}

TEST(ZmqTransport, StopIsIdempotentEvenWithoutStart) {
    const SystemClock clock;
    ZmqTransport never({}, clock);
    never.stop();
    Node a;
    a.start();
    a.connect(Address::tcp("S", "127.0.0.1", 1));
}

}  // namespace zmq_transport_test
}  // namespace motet
