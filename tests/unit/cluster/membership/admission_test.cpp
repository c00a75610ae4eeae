#include "core/cluster/membership/admission.h"

#include <gtest/gtest.h>

#include "core/cluster/membership/gossip.h"
#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

struct Host {
    explicit Host(std::initializer_list<Member> members) { enter(node, members); }

    void join(const Member &joiner, const Address &from) {
        const Join join{kClusterProtocol, joiner, {}};
        admission.on_join(at(kSecond), {joiner.uid(), 0, join}, from, join);
    }

    LocalNode node = make_node(1);
    Takeover takeover{node};
    Admission admission{node, takeover};
};

TEST(Admission, JoiningNodeIsAddedAndWelcomed) {
    Host host({make_member(1)});
    host.join(make_member(2, MemberStatus::joining), address_of(2));
    EXPECT_EQ(status_at(host.node, 2), MemberStatus::joining);
    const auto sent = take_sent<Gossip>(host.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_TRUE(sent[0].second.welcome);
    EXPECT_TRUE(member_in(sent[0].second, 2));
}

TEST(Admission, NodeThatIsNotAMemberOffersNoCluster) {
    Host host({});
    host.join(make_member(2, MemberStatus::joining), address_of(2));
    const auto sent = take_sent<Offer>(host.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_FALSE(sent[0].second.member);
}

TEST(Admission, RemovedInstanceAndForeignAddressAreRefused) {
    Host host({make_member(1), make_member(3, MemberStatus::down)});
    host.join(make_member(3, MemberStatus::joining), address_of(3));
    host.join(make_member(4, MemberStatus::joining), address_of(5));
    const auto sent = take_sent<Refusal>(host.node);
    ASSERT_EQ(sent.size(), 2u);
    EXPECT_EQ(sent[0].second.code, Code::QUARANTINED);
    EXPECT_EQ(sent[1].second.code, Code::JOIN_REFUSED);
    EXPECT_NE(sent[1].second.reason.find("speaks from " + address_of(5).text()), std::string::npos);
    EXPECT_EQ(status_at(host.node, 4), MemberStatus::removed);
}

// The request may be an old one, of an instance that has ended. Only the instance that runs can tell.
TEST(Admission, AnotherInstanceAtTheAddressStays) {
    Host host({make_member(1), make_member(2)});
    Member next = make_member(22, MemberStatus::joining);
    next.node.address = address_of(2);
    host.join(next, address_of(2));
    EXPECT_EQ(status_at(host.node, 2), MemberStatus::up);
    EXPECT_EQ(status_at(host.node, 22), MemberStatus::joining);
}

}  // namespace
}  // namespace motet
