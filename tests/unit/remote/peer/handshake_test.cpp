#include "core/remote/peer/handshake.h"

#include <gtest/gtest.h>

#include "core/base/version.h"

namespace motet {
namespace {

using wire::RejectCode;

const Address kCalledNode = Address::tcp("S", "10.0.0.1", 2552);
const Address kCallingNode = Address::tcp("S", "10.0.0.2", 2552);

Handshake own_handshake(std::string cookie = "") {
    ListenPlan plan;
    plan.bind_host = "10.0.0.1";
    return {{kCalledNode, 1}, OwnAddresses(kCalledNode, plan, 2552, {"192.168.0.1"}), std::move(cookie)};
}

// Returns a HELLO of the caller that every node accepts.
wire::Hello valid_hello() {
    wire::Hello hello;
    hello.from = {kCallingNode, 2};
    hello.to = kCalledNode;
    return hello;
}

RejectCode code_of(const std::optional<wire::Reject> &reject) { return reject ? reject->code : RejectCode::unknown; }

TEST(Handshake, AcceptsAValidHello) {
    EXPECT_FALSE(own_handshake().check(valid_hello(), {}));
    EXPECT_FALSE(own_handshake().check(valid_hello(),
                                       {.identity = "key", .known_as = &kCallingNode, .connection = &kCallingNode}));
}

TEST(Handshake, RejectsAHelloForAnotherAddress) {
    wire::Hello hello = valid_hello();
    hello.to.port = 2553;
    const std::optional<wire::Reject> reject = own_handshake().check(hello, {});
    ASSERT_TRUE(reject);
    EXPECT_EQ(reject->code, RejectCode::wrong_address);
    EXPECT_EQ(reject->from, (UniqueAddress{kCalledNode, 1}));
    EXPECT_EQ(reject->called, hello.to);
    EXPECT_EQ(reject->reason, "the node was called motet.tcp://S@10.0.0.1:2553, but it is motet.tcp://S@10.0.0.1:2552");
}

TEST(Handshake, RejectsAHelloFromItself) {
    wire::Hello hello = valid_hello();
    hello.from.address = Address::tcp("S", "192.168.0.1", 2552);
    EXPECT_EQ(code_of(own_handshake().check(hello, {})), RejectCode::wrong_address);
}

TEST(Handshake, RejectsAnInstanceAtASecondAddress) {
    const Address first = Address::tcp("S", "10.0.0.3", 2552);
    EXPECT_EQ(code_of(own_handshake().check(valid_hello(), {.known_as = &first})), RejectCode::wrong_address);
}

TEST(Handshake, RejectsAnotherProtocolAndNamesBothReleases) {
    for (const int protocol : {wire::kVersion - 1, wire::kVersion + 1}) {
        wire::Hello hello = valid_hello();
        hello.version = static_cast<uint8_t>(protocol);
        hello.motet_version = "7.8.9";
        const std::optional<wire::Reject> reject = own_handshake().check(hello, {});
        ASSERT_EQ(code_of(reject), RejectCode::wrong_version);
        EXPECT_EQ(reject->reason, "motet.tcp://S@10.0.0.2:2552 runs Motet 7.8.9 (protocol " + std::to_string(protocol) +
                                      "), but motet.tcp://S@10.0.0.1:2552 runs Motet " + kEngineVersion +
                                      " (protocol " + std::to_string(wire::kVersion) +
                                      "); stop all nodes, and start them with the same release");
    }
}

TEST(Handshake, AcceptsAnotherReleaseWithTheSameProtocol) {
    wire::Hello hello = valid_hello();
    hello.motet_version = "7.8.9";
    EXPECT_FALSE(own_handshake().check(hello, {}));
}

TEST(Handshake, AHelloNamesTheRelease) { EXPECT_EQ(own_handshake().hello(kCallingNode).motet_version, kEngineVersion); }

TEST(Handshake, RejectsAKeyOfAnotherAddress) {
    const std::optional<wire::Reject> reject =
        own_handshake().check(valid_hello(), {.identity = "key", .is_authorized = false});
    EXPECT_EQ(code_of(reject), RejectCode::wrong_identity);
    EXPECT_NE(reject->reason.find("the public key key"), std::string::npos);
}

TEST(Handshake, RejectsASecondAddressOnOneConnection) {
    const Address first = Address::tcp("S", "10.0.0.3", 2552);
    EXPECT_EQ(code_of(own_handshake().check(valid_hello(), {.connection = &first})), RejectCode::wrong_identity);
}

TEST(Handshake, RejectsAnotherCookieWithoutShowingIt) {
    wire::Hello hello = own_handshake("sesame").hello(kCalledNode);
    EXPECT_EQ(hello.cookie, "sesame");
    hello.from = {kCallingNode, 2};
    EXPECT_FALSE(own_handshake("sesame").check(hello, {}));
    const std::optional<wire::Reject> reject = own_handshake("secret").check(hello, {});
    ASSERT_EQ(code_of(reject), RejectCode::wrong_cookie);
    EXPECT_EQ(reject->reason.find("secret"), std::string::npos);
}

TEST(Handshake, OnlyFinalRejectsHaveAStatusCode) {
    EXPECT_EQ(Handshake::refusal(RejectCode::wrong_cookie, false), Code::PEER_REFUSED);
    EXPECT_EQ(Handshake::refusal(RejectCode::wrong_cookie, true), std::nullopt);
    EXPECT_EQ(Handshake::refusal(RejectCode::wrong_version, false), Code::VERSION_MISMATCH);
    EXPECT_EQ(Handshake::refusal(RejectCode::unknown, false), Code::PEER_REFUSED);
    EXPECT_EQ(Handshake::refusal(RejectCode::quarantined, true), Code::QUARANTINED);
    EXPECT_EQ(Handshake::refusal(RejectCode::client, true), Code::UNTRUSTED);
    EXPECT_EQ(Handshake::refusal(RejectCode::no_handshake, false), std::nullopt);
}

}  // namespace
}  // namespace motet
