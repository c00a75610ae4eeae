#include "core/remote/transport/user_gate.h"

#include <gtest/gtest.h>

#include <arpa/inet.h>
#include <map>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

namespace motet {
namespace {

// Plays the kernel and ZeroMQ, whose events the gate sees only when it reads them.
class UserGateTest : public testing::Test {
  protected:
    using Verdict = UserGate::Verdict;
    static constexpr int kFile = 1'000'000;

    void open(int file, uid_t user) {
        owners[file] = user;
        events.emplace_back([this, file] { gate.opened(file); });
    }

    void close(int file) {
        owners.erase(file);
        events.emplace_back([this, file] { gate.closed(file); });
    }

    const uid_t own = geteuid();
    const uid_t stranger = own + 1;
    std::map<int, uid_t> owners;
    std::vector<std::function<void()>> events;
    UserGate gate{
        [this](int file) { return owners.contains(file) ? Result<uid_t>(owners[file]) : Status(Code::CLOSED); },
        [this] {
            for (const auto &event : std::exchange(events, {})) {
                event();
            }
        }};
};

TEST_F(UserGateTest, StrangerIsRefusedAndNamedOnce) {
    open(kFile, stranger);
    EXPECT_FALSE(gate.stamp());
    EXPECT_EQ(gate.take_refused().size(), 1u);
    open(kFile + 1, own);
    EXPECT_EQ(gate.on_frame(kFile + 1, gate.stamp().value()), Verdict::admit);
    EXPECT_TRUE(gate.take_refused().empty());
}

TEST_F(UserGateTest, StrangerThatConnectsTogetherWithTheOwnUserIsDisconnectedAtItsFrame) {
    open(kFile, stranger);
    open(kFile + 1, own);
    const uint64_t first = gate.stamp().value(), second = gate.stamp().value();
    EXPECT_EQ(gate.on_frame(kFile, first), Verdict::disconnect);
    EXPECT_EQ(gate.on_frame(kFile + 1, second), Verdict::admit);
}

TEST_F(UserGateTest, LateFrameOfAStrangerIsDroppedAlthoughTheOwnUserHasItsDescriptor) {
    owners[kFile] = stranger;  // its start is not reported yet
    const uint64_t of_stranger = gate.stamp().value();
    open(kFile, stranger);
    close(kFile);
    open(kFile, own);
    EXPECT_EQ(gate.on_frame(kFile, of_stranger), Verdict::drop);
    EXPECT_EQ(gate.on_frame(kFile, gate.stamp().value()), Verdict::admit);
    EXPECT_EQ(gate.on_frame(kFile, of_stranger), Verdict::drop);
}

TEST_F(UserGateTest, LateFrameOfTheOwnUserIsAdmittedAfterItsDescriptorIsReused) {
    open(kFile, own);
    const uint64_t first = gate.stamp().value();
    for (const uid_t next : {own, stranger}) {
        close(kFile);
        open(kFile, next);
        EXPECT_EQ(gate.stamp().has_value(), next == own);
        EXPECT_EQ(gate.on_frame(kFile, first), Verdict::admit);
    }
}

TEST_F(UserGateTest, OwnUserIsAdmittedBeforeItsConnectionIsReported) {
    open(kFile, own);
    close(kFile);  // a probe of the port, whose user the kernel no longer knows
    owners[kFile] = own;
    EXPECT_EQ(gate.on_frame(kFile, gate.stamp().value()), Verdict::admit);
    EXPECT_TRUE(gate.take_refused().empty());
}

// Returns a TCP socket that is bound or connected. Without that family on this machine, it is not valid.
Descriptor tcp_socket(const std::string &host, const std::string &port, decltype(::connect) *use) {
    addrinfo hints{}, *found = nullptr;
    hints.ai_flags = AI_NUMERICHOST;
    EXPECT_EQ(getaddrinfo(host.c_str(), port.c_str(), &hints, &found), 0);
    Descriptor made(socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const bool works = use(made.get(), found->ai_addr, found->ai_addrlen) == 0;
    freeaddrinfo(found);
    return works ? std::move(made) : Descriptor();
}

void expect_owner_until_the_caller_closes(const std::string &host, const std::string &called, Descriptor diagnosis) {
    SCOPED_TRACE(called + (diagnosis.get() < 0 ? " in /proc" : " with sock_diag"));
    const Descriptor listener = tcp_socket(host, "0", ::bind);
    sockaddr_in6 place{};  // both families have their port at the same offset
    socklen_t size = sizeof place;
    ASSERT_EQ(listen(listener.get(), 1), 0);
    ASSERT_EQ(getsockname(listener.get(), reinterpret_cast<sockaddr *>(&place), &size), 0);
    const SocketOwners owners(listener.get(), std::move(diagnosis));
    Descriptor caller = tcp_socket(called, std::to_string(ntohs(place.sin6_port)), ::connect);
    ASSERT_GE(caller.get(), 0);
    const Descriptor accepted(accept(listener.get(), nullptr, nullptr));
    const Result<uid_t> owner = owners.of_caller(accepted.get());
    EXPECT_TRUE(owner.ok() && owner.value() == geteuid());
    EXPECT_EQ(owners.of_caller(caller.get()).status().code(), Code::CLOSED) << "not a connection of the listener";
    caller = Descriptor();
    EXPECT_EQ(owners.of_caller(accepted.get()).status().code(), Code::CLOSED) << "the kernel shows it as root's";
}

TEST(SocketOwners, KernelNamesTheUserOfACallerUntilThatClosesItsSocket) {
    std::vector<std::pair<std::string, std::string>> routes = {{"127.0.0.1", "127.0.0.1"}, {"127.0.0.2", "127.0.0.2"}};
    if (tcp_socket("::1", "0", ::bind).get() >= 0) {
        routes.insert(routes.end(), {{"::1", "::1"}, {"127.0.0.1", "::ffff:127.0.0.1"}});
    }
    for (const auto &[host, called] : routes) {
        expect_owner_until_the_caller_closes(host, called, SocketOwners::open_diagnosis());
        expect_owner_until_the_caller_closes(host, called, Descriptor());
    }
}

}  // namespace
}  // namespace motet
