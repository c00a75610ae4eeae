// Nodes near their limits: memory for messages, open files, and accepted connections.
#include <algorithm>
#include <array>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

// The sanitizer for undefined behavior checks objects through a pipe. Without one, it reports them as broken.
#ifdef __SANITIZE_ADDRESS__
constexpr bool kSanitizerNeedsFiles = true;
#else
constexpr bool kSanitizerNeedsFiles = false;
#endif

TEST(Limits, FullRemoteMailboxBlocksTheSender) {
    std::promise<void> release;
    const std::shared_future<void> released = release.get_future().share();
    std::atomic<uint64_t> handled{0};
    LoopbackNode a("S", 0, {{"remote.max-message-size", "100KiB"}, {"remote.large-queue-size", "1MiB"}});
    LoopbackNode b("S", 0, {{"actor.mailbox-size", "8MiB"}});
    b.spawn("slow", [&](Context &, const Envelope &envelope) {
        released.wait();
        handled += envelope.type() == b.word ? 1 : 0;
        return Code::OK;
    });
    b.spawn_echo("neighbour");
    const Ref slow = a.ref(b, "/user/slow");
    uint64_t taken = 0;
    while (a.tell(slow, std::string(20'000, 'x')) != Code::QUEUE_FULL) {
        ASSERT_LT(++taken, 100'000u);
    }
    std::string answer;
    EXPECT_TRUE(a.ask(a.ref(b, "/user/neighbour"), std::string(20'000, 'y'), &answer).ok());
    EXPECT_EQ(answer.size(), 20'000u);
    release.set_value();
    EXPECT_TRUE(soon([&] { return handled + b.dead(Code::MAILBOX_FULL) == taken; }));
    EXPECT_TRUE(soon([&] { return a.tell(slow, std::string(20'000, 'x')) == Code::OK; }));
}

// Opens a connection that sends nothing.
int connect_to(uint16_t port, int client) {
    sockaddr_in place{};
    place.sin_family = AF_INET;
    place.sin_port = htons(port);
    place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return connect(client, reinterpret_cast<const sockaddr *>(&place), sizeof place);
}

TEST(Limits, ConnectionsAreClosedWhenNoFileIsLeft) {
    if (kSanitizerNeedsFiles) {
        GTEST_SKIP();
    }
    testing::internal::CaptureStderr();
    {
        LoopbackNode node("S", 0, {{"log.level", "warning"}});
        std::vector<int> clients;
        for (int i = 0; i < 60; ++i) {
            clients.push_back(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        }
        rlimit before{};
        ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
        const rlimit few{static_cast<rlim_t>(clients.back()) + 5, before.rlim_max};
        ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
        for (const int client : clients) {
            EXPECT_EQ(connect_to(node.port(), client), 0);
        }
        char byte = 0;
        while (recv(clients.front(), &byte, 1, 0) > 0) {  // reads the greeting of the accepting side
        }
        ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
        for (const int client : clients) {
            close(client);
        }
        LoopbackNode other;
        other.spawn_echo("echo");
        std::string answer;
        EXPECT_TRUE(node.ask(node.ref(other, "/user/echo"), "still there", &answer).ok());
    }
    const std::string log = testing::internal::GetCapturedStderr();
    const size_t told = log.find("Too many open files");
    EXPECT_NE(told, std::string::npos) << log;
    EXPECT_EQ(log.find("Too many open files", told + 1), std::string::npos) << log;
}

// A connection on which a test sends ZMTP byte by byte.
class RawConnection {
  public:
    explicit RawConnection(const LoopbackNode &node) : socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        EXPECT_EQ(connect_to(node.port(), socket_), 0);
    }
    ~RawConnection() { close(socket_); }

    // Returns false if the connection is closed.
    bool greet() {
        using namespace std::string_literals;
        send("\xff\0\0\0\0\0\0\0\0\x7f\3\0NULL"s + std::string(48, '\0'));
        receive(64);
        send("\4\x29\5READY\x0bSocket-Type\0\0\0\6DEALER\x08Identity\0\0\0\0"s);
        const std::string header = receive(2);
        return !header.empty() && !receive(static_cast<uint8_t>(header[1])).empty();
    }

    // Returns false if the connection is closed.
    bool send(const std::string &bytes) {
        return ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
    }

    // Returns nothing if the connection is closed.
    std::string receive(size_t size) {
        std::string bytes(size, '\0');
        return recv(socket_, bytes.data(), size, MSG_WAITALL) == static_cast<ssize_t>(size) ? bytes : "";
    }

    // Waits until the node closes the connection.
    void await_end() {
        std::array<char, 4096> bytes{};
        while (recv(socket_, bytes.data(), bytes.size(), 0) > 0) {
        }
    }

  private:
    const int socket_;
};

// The limit applies to honest peers too. Returns false if the machine is too slow for it.
bool closes_only_connections_without_a_hello(int seconds) {
    LoopbackNode node("S", 0, {{"remote.handshake-timeout", std::to_string(seconds) + "s"}});
    LoopbackNode other;
    other.spawn_echo("echo");
    std::string answer;
    if (!node.ask(node.ref(other, "/user/echo"), "before", &answer).ok()) {
        return false;
    }
    RawConnection silent(node);
    silent.await_end();
    RawConnection greeted(node);
    if (!greeted.greet()) {
        return false;
    }
    greeted.await_end();
    const uint64_t refused = node.remoting->counters().refused_connections;
    EXPECT_GE(refused, 2u);
    if (refused != 2) {
        return false;
    }
    EXPECT_TRUE(node.ask(node.ref(other, "/user/echo"), "after", &answer).ok());
    return true;
}

TEST(Limits, AConnectionWithoutAHelloIsClosed) {
    EXPECT_TRUE(std::ranges::any_of(std::array{1, 4, 16}, closes_only_connections_without_a_hello));
}

TEST(Limits, EndlessMessageClosesItsConnection) {
    LoopbackNode node;
    RawConnection endless(node);
    ASSERT_TRUE(endless.greet());
    const std::string part = std::string("\1\x64", 2) + std::string(100, 'x');  // another part follows
    size_t sent = 0;
    while (endless.send(part)) {
        ASSERT_LT(sent += part.size(), size_t{1} << 30);
    }
    EXPECT_TRUE(soon([&] { return node.remoting->counters().refused_connections == 1; }));
}

TEST(Limits, FailedStartNamesItsReason) {
    if (kSanitizerNeedsFiles) {
        GTEST_SKIP();
    }
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok());
    const Ptr<System> system = System::start(config).value();
    const int next = dup(0);
    close(next);
    rlimit before{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
    for (const int free : {0, 3, 5, 7, 20}) {
        const rlimit few{static_cast<rlim_t>(next + free), before.rlim_max};
        ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
        const Result<Ptr<Remoting>> started = Remoting::open(*system, Remoting::zmq_transport(*system));
        ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
        EXPECT_EQ(started.status().code(), Code::TRANSPORT) << free;
    }
    EXPECT_TRUE(system->close(60 * kSecond).ok());
}

std::string warnings_of(std::map<std::string, std::string> settings) {
    testing::internal::CaptureStderr();
    settings["log.level"] = "warning";
    settings["remote.curve.enabled"] = "off";
    {
        const LoopbackNode node("S", 0, settings);
    }
    return testing::internal::GetCapturedStderr();
}

TEST(Limits, NodeWithoutKeysListensBeyondLoopbackOnlyOnRequest) {
    for (const auto &[key, value] : {std::pair("remote.cookie", "c"), std::pair("remote.untrusted-mode", "on")}) {
        Config config;
        ASSERT_TRUE(config.set("remote.bind-host", "*").ok() && config.set(key, value).ok());
        ASSERT_TRUE(config.set("log.level", "off").ok());
        const Ptr<System> system = System::start(config).value();
        const Result<Ptr<Remoting>> started = Remoting::open(*system, Remoting::zmq_transport(*system));
        EXPECT_EQ(started.status().code(), Code::BAD_VALUE) << key;
        EXPECT_NE(started.status().message().find("remote.curve.enabled = off"), std::string::npos);
        EXPECT_TRUE(system->close(60 * kSecond).ok());
    }
}

TEST(Limits, UnprotectedNodeLogsAWarning) {
    EXPECT_EQ(warnings_of({}), "");
    EXPECT_NE(warnings_of({{"remote.bind-host", "0.0.0.0"}}).find("remote.curve.enabled"), std::string::npos);
    EXPECT_NE(warnings_of({{"remote.bind-host", "*"}, {"remote.cookie", "c"}}).find("cookie"), std::string::npos);
    EXPECT_EQ(warnings_of({{"remote.bind-host", "*"}, {"remote.untrusted-mode", "on"}}), "");
}

}  // namespace
}  // namespace motet
