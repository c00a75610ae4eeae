#include "core/remote/peer/association.h"

#include <gtest/gtest.h>

namespace motet {
namespace association_test {

using Kind = Association::Effect::Kind;
using State = Association::State;
using Kinds = std::vector<Kind>;

Now at(Nanos mono) { return {mono, mono}; }

Kinds kinds(const Association::Effects &effects) {
    Kinds result;
    for (const Association::Effect &effect : effects) {
        result.push_back(effect.kind);
    }
    return result;
}

const AssociationSettings kSettings{20 * kSecond, kSecond, 5 * kSecond};

// A caller that has proved its address: it has repeated a secret that was sent there.
const Association::Caller kThere{99, true};

Association active(uint64_t uid) {
    Association association(kSettings);
    association.wanted(at(0));
    association.welcome(at(0), uid);
    return association;
}

// An association whose connection was lost and could not be restored.
Association gated(uint64_t uid, Nanos since) {
    Association association = active(uid);
    association.link_lost(at(since), "reset");
    association.link_lost(at(since), "refused");
    return association;
}

TEST(Association, ANewGenerationIsNamedBeforeTheFirstFrame) {
    Association association(kSettings);
    association.wanted(at(0));
    EXPECT_EQ(kinds(association.welcome(at(0), 7, 1)), (Kinds{Kind::send_hello, Kind::associated}));
    association.hello(at(0), 7, 5, kThere);
    EXPECT_EQ(kinds(association.hello(at(0), 7, 1, kThere)), Kinds{Kind::send_welcome});
    EXPECT_EQ(association.session_generation(), 5u);
}

TEST(Association, TheGenerationOfAnImpostorDoesNotLast) {
    Association association(kSettings);
    association.hello(at(0), 7, 1'000, {1, false});
    association.hello(at(0), 7, 2, kThere);
    EXPECT_EQ(association.session_generation(), 2u);
}

TEST(Association, QueuedMessageStartsHandshake) {
    Association association(kSettings);
    EXPECT_EQ(kinds(association.wanted(at(0))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(association.state(), State::handshaking);
    EXPECT_EQ(kinds(association.wanted(at(1))), (Kinds{}));
    EXPECT_EQ(kinds(association.welcome(at(2), 7)), (Kinds{Kind::associated}));
    EXPECT_EQ(association.state(), State::active);
    EXPECT_EQ(association.uid(), 7u);
    EXPECT_FALSE(association.deadline().has_value());
}

TEST(Association, ASlowPeerGetsItsHelloAgainOnTheSameConnection) {
    Association association(kSettings);
    association.wanted(at(0));
    while (*association.deadline() < 10 * kSecond) {
        EXPECT_EQ(kinds(association.tick(at(*association.deadline()), true)), (Kinds{Kind::send_hello}));
    }
    EXPECT_EQ(kinds(association.tick(at(*association.deadline()), true)), (Kinds{Kind::renew}));
    EXPECT_EQ(kinds(association.tick(at(*association.deadline()), true)), (Kinds{Kind::send_hello}));
}

TEST(Association, UnansweredHelloIsRepeatedUntilTimeout) {
    Association association(kSettings);
    association.wanted(at(0));
    EXPECT_EQ(association.deadline(), kSecond);
    EXPECT_EQ(kinds(association.tick(at(kSecond))), (Kinds{Kind::renew}));
    EXPECT_EQ(kinds(association.tick(at(kSecond))), (Kinds{}));
    EXPECT_EQ(kinds(association.link_lost(at(2 * kSecond), "refused")), (Kinds{}));
    const Association::Effects effects = association.tick(at(20 * kSecond));
    EXPECT_EQ(kinds(effects), (Kinds{Kind::reset, Kind::association_error}));
    EXPECT_EQ(effects[1].reason, "no answer to the handshake within 20000 ms; at last: refused");
    EXPECT_EQ(association.state(), State::gated);
}

TEST(Association, LostLinkIsRetriedOnNewConnections) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.link_lost(at(kSecond), "reset")), (Kinds{Kind::renew}));
    EXPECT_EQ(association.state(), State::active);
    EXPECT_FALSE(association.is_confirmed());
    EXPECT_TRUE(association.is_renewing());
    EXPECT_EQ(kinds(association.tick(at(2 * kSecond))), (Kinds{Kind::renew}));
    Association another = association;
    EXPECT_EQ(kinds(another.welcome(at(2 * kSecond), 8)),
              (Kinds{Kind::reset, Kind::disassociated, Kind::new_instance, Kind::associated}));
    Association silent = association;
    EXPECT_EQ(kinds(silent.tick(at(21 * kSecond))), (Kinds{Kind::reset, Kind::disassociated}));
    EXPECT_EQ(kinds(association.welcome(at(2 * kSecond), 7)), (Kinds{}));
    EXPECT_TRUE(association.is_confirmed());
    EXPECT_FALSE(association.is_renewing());
    // Each of the other lanes may still report the same break.
    for (size_t lane = 1; lane < wire::kLanes; ++lane) {
        EXPECT_EQ(kinds(association.link_lost(at(3 * kSecond), "reset")), (Kinds{Kind::renew}));
        association.welcome(at(3 * kSecond), 7);
    }
    // Connections that keep breaking end the association. A later loss may have another cause.
    Association later = association;
    EXPECT_EQ(kinds(association.link_lost(at(6 * kSecond - 1), "reset")), (Kinds{Kind::reset, Kind::disassociated}));
    EXPECT_EQ(kinds(later.link_lost(at(6 * kSecond), "reset")), (Kinds{Kind::renew}));
}

TEST(Association, LostLinksDuringOutageDoNotGate) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.link_silent(at(0))), (Kinds{Kind::renew}));
    EXPECT_EQ(kinds(association.link_lost(at(kSecond), "no route")), (Kinds{}));
    EXPECT_EQ(kinds(association.link_silent(at(50 * kSecond))), (Kinds{Kind::renew}));
    Association back = association;
    EXPECT_EQ(kinds(back.welcome(at(59 * kSecond), 7)), (Kinds{}));
    EXPECT_EQ(kinds(back.link_lost(at(60 * kSecond), "reset")), (Kinds{Kind::renew}));
    EXPECT_EQ(kinds(back.link_lost(at(60 * kSecond), "refused")), (Kinds{Kind::reset, Kind::disassociated}));
    const Association::Effects effects = association.tick(at(60 * kSecond));
    EXPECT_EQ(kinds(effects), (Kinds{Kind::reset, Kind::disassociated}));
    EXPECT_EQ(effects[1].reason, "no answer to the handshake within 60000 ms; at last: no route");
}

TEST(Association, FailedReconnectGatesForTheBackoff) {
    Association association = active(7);
    association.link_lost(at(kSecond), "reset");
    EXPECT_EQ(kinds(association.link_lost(at(kSecond), "refused")), (Kinds{Kind::reset, Kind::disassociated}));
    EXPECT_EQ(association.state(), State::gated);
    EXPECT_EQ(association.deadline(), 6 * kSecond);
    association.tick(at(6 * kSecond));
    EXPECT_EQ(association.state(), State::idle);
    EXPECT_EQ(kinds(association.wanted(at(6 * kSecond))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(kinds(association.welcome(at(7 * kSecond), 7)), (Kinds{Kind::associated}));
}

TEST(Association, HelloEndsTheGate) {
    Association association = gated(7, kSecond);
    EXPECT_EQ(kinds(association.hello(at(0), 7, 0, kThere)), (Kinds{Kind::associated, Kind::send_welcome}));
    EXPECT_EQ(association.state(), State::active);
    EXPECT_EQ(kinds(association.hello(at(0), 7, 0, kThere)), (Kinds{Kind::send_welcome}));
}

TEST(Association, RestartedPeerIsAcceptedAtOnce) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.hello(at(0), 8, 0, kThere)),
              (Kinds{Kind::reset, Kind::disassociated, Kind::new_instance, Kind::associated, Kind::send_welcome}));
    EXPECT_EQ(association.uid(), 8u);
    EXPECT_EQ(association.state(), State::active);
}

TEST(Association, UnprovedHelloChangesNothing) {
    Association association = active(7);
    for (const uint64_t uid : {8, 7}) {
        EXPECT_EQ(kinds(association.hello(at(0), uid, 9, {1, false})), (Kinds{Kind::ask}));
        EXPECT_EQ(kinds(association.welcome(at(1), 7)), (Kinds{}));  // the known instance still answers
    }
    EXPECT_EQ(association.uid(), 7u);
    EXPECT_TRUE(association.is_confirmed());
    EXPECT_EQ(association.secret(), 0u);
    // A caller that has proved its address once is later known by its secret.
    EXPECT_EQ(kinds(association.hello(at(2), 7, 0, kThere)), (Kinds{Kind::send_welcome}));
    EXPECT_EQ(kinds(association.hello(at(2), 7, 0, {99, false})), (Kinds{Kind::send_welcome}));
    EXPECT_EQ(kinds(association.hello(at(2), 7, 0, {98, false})), (Kinds{Kind::ask}));
    EXPECT_EQ(kinds(association.hello(at(2), 7)), (Kinds{Kind::ask}));
    EXPECT_TRUE(association.is_proved());
    // After a shutdown notice, another node may use the address.
    association.on_shutdown_notice(at(3), "closes");
    EXPECT_EQ(kinds(association.hello(at(3), 8)), (Kinds{Kind::new_instance, Kind::associated, Kind::send_welcome}));
}

// Otherwise, the messages that are sent to it from then on would not become dead letters.
TEST(Association, InstanceStaysOverAfterALateHello) {
    Association association = active(7);
    association.on_shutdown_notice(at(1), "closes");
    EXPECT_EQ(kinds(association.hello(at(2), 7)), (Kinds{Kind::send_welcome}));
    EXPECT_TRUE(association.is_over());
    EXPECT_EQ(association.state(), Association::State::gated);
    association.hello(at(3), 8);
    EXPECT_EQ(association.uid(), 8u);
    EXPECT_FALSE(association.is_over());
}

TEST(Association, UnprovedNewInstanceIsVerifiedAtItsAddress) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.hello(at(0), 8)), (Kinds{Kind::ask}));
    Association moved = association;
    EXPECT_EQ(kinds(association.welcome(at(1), 8)),
              (Kinds{Kind::reset, Kind::disassociated, Kind::new_instance, Kind::associated}));
    EXPECT_EQ(association.uid(), 8u);
    // No node answers on the existing connections.
    EXPECT_EQ(kinds(moved.hello(at(kSecond - 1), 8)), (Kinds{Kind::ask}));
    EXPECT_EQ(kinds(moved.hello(at(kSecond), 8)), (Kinds{Kind::renew}));
    Association lost = gated(7, 0);
    EXPECT_EQ(kinds(lost.hello(at(1), 8)), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(kinds(lost.hello(at(2), 8)), (Kinds{Kind::ask}));
    EXPECT_EQ(kinds(lost.welcome(at(3), 8)), (Kinds{Kind::new_instance, Kind::associated}));
}

TEST(Association, UnconfirmedInstanceIsReplacedByNextHello) {
    Association association({});
    association.hello(at(0), 7, 0, {1, false});
    EXPECT_EQ(kinds(association.hello(at(0), 8, 0, {2, false})),
              (Kinds{Kind::disassociated, Kind::new_instance, Kind::associated, Kind::send_welcome}));
    EXPECT_EQ(association.secret(), 2u);
    EXPECT_FALSE(association.is_proved());
    EXPECT_EQ(kinds(association.hello(at(0), 8, 0, kThere)), (Kinds{Kind::send_welcome}));
    EXPECT_EQ(association.secret(), kThere.secret);
    EXPECT_EQ(kinds(association.hello(at(0), 8, 0, {2, false})), (Kinds{Kind::ask}));
}

TEST(Association, ReplacedInstanceReturnsOnlyIfSuccessorIsSilent) {
    Association association = active(7);
    association.hello(at(0), 8, 0, {98, true});
    EXPECT_EQ(kinds(association.hello(at(0), 7, 0, kThere)), (Kinds{Kind::ask}));
    Association silent = association;
    association.welcome(at(1), 8);
    EXPECT_EQ(kinds(association.hello(at(kSecond), 7, 0, kThere)), (Kinds{Kind::ask}));
    EXPECT_EQ(association.uid(), 8u);
    EXPECT_EQ(
        kinds(silent.hello(at(kSecond), 7, 0, kThere)),
        (Kinds{Kind::disassociated, Kind::new_instance, Kind::new_session, Kind::associated, Kind::send_welcome}));
}

// Otherwise, the successor gets a new session, and reports messages as lost that have arrived.
TEST(Association, LateHelloSparesASuccessorThatHasOnlyCalled) {
    Association association = active(7);
    association.on_shutdown_notice(at(0), "closes");
    association.hello(at(1), 8);
    EXPECT_EQ(kinds(association.hello(at(2), 7)), (Kinds{Kind::ask}));
    EXPECT_EQ(association.uid(), 8u);
    Association forged = association;
    EXPECT_EQ(kinds(association.welcome(at(3), 8)), (Kinds{}));
    forged.welcome(at(3), 7);
    EXPECT_EQ(forged.uid(), 7u);
}

TEST(Association, OutboundHandshakeFindsNewInstance) {
    Association association = gated(7, kSecond);
    association.tick(at(6 * kSecond));
    association.wanted(at(6 * kSecond));
    EXPECT_EQ(kinds(association.welcome(at(7 * kSecond), 8)), (Kinds{Kind::new_instance, Kind::associated}));
}

TEST(Association, NewInstanceAfterResetIsUnconfirmed) {
    Association association = active(7);
    association.link_lost(at(kSecond), "reset");
    EXPECT_EQ(kinds(association.welcome(at(2 * kSecond), 8)),
              (Kinds{Kind::reset, Kind::disassociated, Kind::new_instance, Kind::associated}));
    EXPECT_FALSE(association.is_confirmed());
}

TEST(Association, LostContactEndsOnlyTheSession) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.lose_contact(at(0), "silent")),
              (Kinds{Kind::reset, Kind::quarantined, Kind::disassociated, Kind::new_instance, Kind::new_session}));
    EXPECT_EQ(association.state(), State::gated);
    EXPECT_FALSE(association.has_session());
    EXPECT_EQ(kinds(association.lose_contact(at(0), "still silent")), Kinds{});
    EXPECT_TRUE(association.must_inform(at(599 * kSecond)));
    EXPECT_FALSE(association.must_inform(at(600 * kSecond)));
    Association calling = association;
    EXPECT_EQ(kinds(association.hello(at(1), 7, 0, kThere)),
              (Kinds{Kind::new_instance, Kind::associated, Kind::send_welcome}));
    EXPECT_TRUE(association.has_session());
    EXPECT_FALSE(association.must_inform(at(1)));
    calling.wanted(at(1));
    EXPECT_EQ(kinds(calling.welcome(at(2), 7)), (Kinds{Kind::new_instance, Kind::associated}));
    EXPECT_TRUE(calling.has_session());
}

TEST(Association, QuarantineRejectsOnlyThatInstance) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.quarantine(7, "removed")),
              (Kinds{Kind::quarantined, Kind::reset, Kind::disassociated, Kind::new_instance}));
    EXPECT_EQ(association.state(), State::quarantined);
    const Association::Effects effects = association.hello(at(0), 7);
    EXPECT_EQ(kinds(effects), (Kinds{Kind::send_reject}));
    EXPECT_EQ(effects[0].reason, "removed");
    EXPECT_EQ(association.state(), State::quarantined);
    EXPECT_EQ(kinds(association.hello(at(0), 8, 0, kThere)),
              (Kinds{Kind::new_instance, Kind::associated, Kind::send_welcome}));
    EXPECT_EQ(association.state(), State::active);
    EXPECT_EQ(kinds(association.hello(at(0), 7)), (Kinds{Kind::send_reject}));
    EXPECT_EQ(association.uid(), 8u);
}

TEST(Association, QueuedMessagesProbeForNewInstance) {
    Association association = active(7);
    association.quarantine(7, "removed");
    EXPECT_FALSE(association.deadline());
    EXPECT_EQ(kinds(association.wanted(at(0))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(association.state(), State::quarantined);
    EXPECT_EQ(kinds(association.wanted(at(0))), (Kinds{}));
    EXPECT_EQ(kinds(association.welcome(at(0), 7)), (Kinds{}));  // the quarantined instance still answers
    EXPECT_EQ(association.state(), State::quarantined);
    EXPECT_EQ(association.deadline(), kSecond);
    EXPECT_EQ(kinds(association.tick(at(kSecond))), (Kinds{Kind::renew}));
    EXPECT_EQ(kinds(association.tick(at(5 * kSecond))), (Kinds{Kind::reset}));
    EXPECT_EQ(kinds(association.wanted(at(5 * kSecond))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(kinds(association.welcome(at(6 * kSecond), 8)), (Kinds{Kind::new_instance, Kind::associated}));
    EXPECT_EQ(association.state(), State::active);
}

TEST(Association, ProbeAfterAQuarantineOutlastsAShortBackoff) {
    Association association({.reconnect_backoff = kMillisecond});
    association.hello(at(0), 7);
    association.quarantine(7, "removed");
    EXPECT_EQ(kinds(association.wanted(at(0))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(kinds(association.tick(at(kSecond / 2))), (Kinds{}));
    EXPECT_EQ(kinds(association.welcome(at(kSecond / 2), 8)), (Kinds{Kind::new_instance, Kind::associated}));
}

TEST(Association, FindsARestartedPeerWhileGated) {
    Association association = gated(7, 0);
    EXPECT_EQ(kinds(association.wanted(at(kSecond))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(association.state(), State::gated);
    EXPECT_EQ(kinds(association.tick(at(2 * kSecond))), (Kinds{Kind::renew}));
    Association silent = association;
    EXPECT_EQ(kinds(association.welcome(at(3 * kSecond), 8)), (Kinds{Kind::new_instance, Kind::associated}));
    EXPECT_EQ(association.state(), State::active);
    EXPECT_EQ(kinds(silent.tick(at(5 * kSecond))), (Kinds{Kind::reset}));
    EXPECT_EQ(silent.state(), State::idle);
}

TEST(Association, QuarantinedWelcomeReplacesKnownInstance) {
    Association association = active(7);
    association.quarantine(8, "old");
    association.unused("nothing to say");
    EXPECT_EQ(kinds(association.wanted(at(0))), (Kinds{Kind::connect, Kind::send_hello}));
    EXPECT_EQ(kinds(association.welcome(at(0), 8)), (Kinds{Kind::reset, Kind::association_error, Kind::new_instance}));
    EXPECT_EQ(association.uid(), 8u);
    EXPECT_EQ(association.state(), State::quarantined);
}

TEST(Association, QuarantineOfOtherInstanceKeepsCurrentOne) {
    Association association = active(8);
    EXPECT_EQ(kinds(association.quarantine(7, "old")), (Kinds{}));
    EXPECT_EQ(kinds(association.quarantine(0, "unknown")), (Kinds{}));
    EXPECT_EQ(association.state(), State::active);
    EXPECT_TRUE(association.is_quarantined(7));
}

TEST(Association, GreaterSessionGenerationCountsAsNewInstance) {
    Association association({});
    EXPECT_EQ(kinds(association.hello(at(0), 7, 3)), (Kinds{Kind::send_hello, Kind::associated, Kind::send_welcome}));
    for (const uint64_t same : {0, 2, 3}) {  // late, or from a node that does not send this number
        EXPECT_EQ(kinds(association.hello(at(0), 7, same)), (Kinds{Kind::send_welcome}));
    }
    EXPECT_EQ(kinds(association.hello(at(0), 7, 4)),
              (Kinds{Kind::disassociated, Kind::new_instance, Kind::send_hello, Kind::associated, Kind::send_welcome}));
    association.unused("");
    association.wanted(at(0));
    EXPECT_EQ(kinds(association.welcome(at(0), 7, 5)), (Kinds{Kind::new_instance, Kind::send_hello, Kind::associated}));
    association.unused("");
    association.forget();
    EXPECT_EQ(association.uid(), 0u);
    EXPECT_EQ(kinds(association.hello(at(0), 7, 1)), (Kinds{Kind::send_hello, Kind::associated, Kind::send_welcome}));
}

TEST(Association, TreatsAnExpectedInstanceAsANewOne) {
    Association association = active(7);
    association.quarantine(6, "earlier");
    EXPECT_FALSE(association.expect(7));
    EXPECT_FALSE(association.expect(6));  // this instance has ended
    EXPECT_EQ(association.state(), State::active);
    association.quarantine(7, "silent");
    EXPECT_EQ(kinds(association.hello(at(0), 7, 0, kThere)), (Kinds{Kind::send_reject}));
    EXPECT_TRUE(association.expect(7));
    EXPECT_EQ(association.state(), State::idle);
    EXPECT_EQ(kinds(association.hello(at(0), 7, 0, kThere)),
              (Kinds{Kind::new_instance, Kind::associated, Kind::send_welcome}));
    EXPECT_EQ(kinds(association.hello(at(0), 7, 0, kThere)), (Kinds{Kind::send_welcome}));
}

TEST(Association, ExpectedPeerIsConnectedAtOnce) {
    for (const uint64_t next : {7, 8}) {
        Association lost = gated(7, 0);
        EXPECT_FALSE(lost.expect(next));
        EXPECT_EQ(kinds(lost.wanted(at(1))), (Kinds{Kind::connect, Kind::send_hello}));
        EXPECT_EQ(lost.state(), State::handshaking);
    }
    Association quarantined = active(7);
    quarantined.quarantine(7, "removed");
    EXPECT_FALSE(quarantined.expect(8));
    EXPECT_EQ(kinds(quarantined.wanted(at(1))), (Kinds{Kind::connect, Kind::send_hello}));
    Association other = quarantined;
    EXPECT_EQ(kinds(other.welcome(at(2), 8)), (Kinds{Kind::new_instance, Kind::associated}));
    EXPECT_EQ(kinds(quarantined.welcome(at(2), 7)), (Kinds{Kind::reset, Kind::association_error}));
    EXPECT_EQ(quarantined.state(), State::quarantined);
}

TEST(Association, ConfirmsAnInstanceThatHasOnlyConnected) {
    Association association({});
    association.hello(at(0), 7);
    EXPECT_FALSE(association.is_confirmed());
    EXPECT_FALSE(association.deadline());
    association.confirm(at(0));
    EXPECT_EQ(kinds(association.tick(at(kSecond))), (Kinds{Kind::renew}));
    Association other = association;
    EXPECT_TRUE(association.welcome(at(kSecond), 7).empty());
    EXPECT_TRUE(association.is_confirmed());
    EXPECT_FALSE(association.deadline());
    // Another instance answers and gets the waiting messages, or none answers.
    Association silent = other;
    EXPECT_EQ(kinds(other.welcome(at(kSecond), 8)), (Kinds{Kind::disassociated, Kind::new_instance, Kind::associated}));
    EXPECT_TRUE(other.is_confirmed());
    EXPECT_EQ(kinds(silent.tick(at(20 * kSecond))), (Kinds{Kind::reset, Kind::disassociated}));
}

TEST(Association, QuarantineKeepsReasonsAndForgetsTheOldest) {
    Association association = active(1'000);
    association.quarantine(1'000, "the first");
    association.quarantine(1, "the second");
    EXPECT_EQ(association.hello(at(0), 1'000)[0].reason, "the first");
    EXPECT_EQ(association.hello(at(0), 1)[0].reason, "the second");
    for (uint64_t uid = 2; uid <= 64; ++uid) {
        association.quarantine(uid, "one more");
    }
    EXPECT_FALSE(association.is_quarantined(1'000));
    EXPECT_EQ(association.hello(at(0), 1)[0].reason, "the second");
}

TEST(Association, IsGatedWithTheReasonWhenRefused) {
    Association association(kSettings);
    association.wanted(at(0));
    const Association::Effects effects = association.rejected(at(0), wire::RejectCode::wrong_address, "I am B");
    EXPECT_EQ(kinds(effects), (Kinds{Kind::reset, Kind::association_error}));
    EXPECT_EQ(effects[1].reason, "I am B");
    EXPECT_EQ(association.state(), State::gated);
    EXPECT_EQ(kinds(association.wanted(at(1))), (Kinds{}));  // the peer has refused
}

TEST(Association, QuarantineByPeerGatesAndIsReported) {
    Association association = active(7);
    EXPECT_EQ(
        kinds(association.rejected(at(0), wire::RejectCode::quarantined, "removed")),
        (Kinds{Kind::reset, Kind::disassociated, Kind::quarantined_by_peer, Kind::new_instance, Kind::new_session}));
    EXPECT_EQ(association.state(), State::gated);
}

TEST(Association, NoHandshakeRejectRenewsConnections) {
    Association association = active(7);
    EXPECT_EQ(kinds(association.rejected(at(0), wire::RejectCode::no_handshake, "who?")), (Kinds{Kind::renew}));
    EXPECT_EQ(kinds(association.rejected(at(0), wire::RejectCode::no_handshake, "late")), (Kinds{}));
    EXPECT_EQ(association.state(), State::active);
}

}  // namespace association_test
}  // namespace motet
