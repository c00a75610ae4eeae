#include "core/cluster/state/codec.h"

#include <gtest/gtest.h>

#include <fstream>
#include <msgpack.hpp>
#include <nlohmann/json.hpp>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

Member full_member() {
    Member member = suspecting(make_member(7, MemberStatus::leaving), {1, 2, UINT64_MAX});
    member.incarnation = 3;
    member.up_number = 9;
    member.elders = 8;
    member.roles = {"frontend", "backend"};
    member.version = "1.2.3";
    member.vote_ended = true;
    member.data = {{"motet.paths", "\x01\x02\x03\x04\x05\x06\x07\x09"}, {"port", "8080"}};
    return member;
}

std::vector<Packet> one_of_each() {
    Gossip gossip{{1, 2}, {3, UINT64_MAX}};
    gossip.welcome = true;
    gossip.epoch = 1'766'000'000'000;
    gossip.members = {pack(full_member()), pack(make_member(1, MemberStatus::removed))};
    gossip.seen = {0xa5, 1};
    gossip.buckets.assign(kBuckets, 0x0102030405060708u);
    return {
        {1, 0, Hello{1, "Unit", {0, 0}, false, {7, UINT64_MAX}}},
        {1, 2, Offer{true, {5, 6}, {}, true}},
        {1, 2, Join{1, full_member()}},
        {1, 2, Refusal{Code::JOIN_REFUSED, "no"}},
        {1, 2, gossip},
        {1, 2, Heartbeat{9, 1}},
        {1, 2, HeartbeatReply{9, 1, 2, 5}},
        {1, 2, ProbeRequest{9, 3}},
        {1, 2, LeaveNotice{.acts = true}},
        {1, 2, QuorumLeaseRequest{5 * kSecond, 6 * kSecond, 1'766'000'000'000}},
        {1, 2, QuorumLeaseReply{5 * kSecond, 7 * kSecond, 3 * kSecond, 1'766'000'000'000}},
        {1, 2, MergeRequest{{5, 6}, full_member()}},
    };
}

TEST(Codec, EveryPacketSurvivesARoundTrip) {
    for (const Packet &packet : one_of_each()) {
        const PacketBytes bytes = encode(packet);
        const Result<Packet> decoded = decode(bytes);
        ASSERT_TRUE(decoded.ok()) << decoded.status().message();
        EXPECT_EQ(decoded.value().from, packet.from);
        EXPECT_EQ(decoded.value().to, packet.to);
        EXPECT_EQ(decoded.value().body.index(), packet.body.index());
        EXPECT_EQ(encode(decoded.value()), bytes);
    }
    const Packet join = decode(encode(one_of_each()[2])).value();
    EXPECT_EQ(std::get<Join>(join.body).joiner, full_member());
}

std::string to_hex(const PacketBytes &bytes) {
    std::string text;
    for (const uint8_t byte : bytes) {
        text += "0123456789abcdef"[byte >> 4];
        text += "0123456789abcdef"[byte & 15];
    }
    return text;
}

TEST(Codec, WritesTheVectorsByteForByte) {
    std::ifstream file("tests/vectors/membership.json");  // tests run in the root of the repository
    const nlohmann::json vectors = nlohmann::json::parse(file);
    const std::vector<Packet> packets = one_of_each();
    ASSERT_EQ(vectors.size(), packets.size());
    for (size_t i = 0; i < packets.size(); ++i) {
        EXPECT_EQ(to_hex(encode(packets[i])), vectors[i].at("hex").get<std::string>()) << i;
        if (const Gossip *gossip = std::get_if<Gossip>(&packets[i].body)) {
            EXPECT_EQ(gossip->members[0].digest().text(), vectors[i].at("digest").get<std::string>());
        }
    }
}

TEST(Codec, NoPacketThatWasCutShortIsTaken) {
    for (const Packet &packet : one_of_each()) {
        const PacketBytes bytes = encode(packet);
        for (size_t size = 0; size < bytes.size(); ++size) {
            EXPECT_FALSE(decode({bytes.data(), size}).ok());
        }
        PacketBytes longer = bytes;
        longer.push_back(0);
        EXPECT_FALSE(decode(longer).ok());
    }
}

TEST(Codec, ChangedBytesNeverDoMoreThanBeRefused) {
    Random random(1);
    const std::vector<Packet> packets = one_of_each();
    for (int i = 0; i < 20000; ++i) {
        PacketBytes bytes = encode(packets[random.below(packets.size())]);
        for (uint64_t change = 0; change <= random.below(3); ++change) {
            bytes[random.below(bytes.size())] = static_cast<uint8_t>(random.next());
        }
        const Result<Packet> decoded = decode(bytes);
        if (decoded.ok()) {
            EXPECT_TRUE(decode(encode(decoded.value())).ok());
        } else {
            EXPECT_FALSE(decoded.status().message().empty());
        }
    }
}

TEST(Codec, UnknownKeysAreSkippedAndMissingOnesNamed) {
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer> packer(buffer);
    packer.pack_map(6);
    packer.pack(0).pack(5).pack(1).pack(11).pack(2).pack(12).pack(3).pack(4).pack(4).pack(5);
    packer.pack(77).pack("from a later version");
    const auto *data = reinterpret_cast<const uint8_t *>(buffer.data());
    const Result<Packet> decoded = decode({data, buffer.size()});
    ASSERT_TRUE(decoded.ok()) << decoded.status().message();
    EXPECT_EQ(std::get<Heartbeat>(decoded.value().body).sequence, 4u);

    msgpack::sbuffer poor;
    msgpack::packer<msgpack::sbuffer>(poor).pack_map(1).pack(0).pack(5);
    const Result<Packet> refused = decode({reinterpret_cast<const uint8_t *>(poor.data()), poor.size()});
    EXPECT_EQ(refused.status().code(), Code::MALFORMED);
    EXPECT_NE(refused.status().message().find("from is missing"), std::string::npos) << refused.status().message();
}

TEST(Codec, AKindOfALaterVersionIsNamed) {
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer>(buffer).pack_map(1).pack(0).pack(200);
    const Result<Packet> refused = decode({reinterpret_cast<const uint8_t *>(buffer.data()), buffer.size()});
    EXPECT_EQ(refused.status().code(), Code::VERSION_MISMATCH);
    EXPECT_NE(refused.status().message().find("200"), std::string::npos);
}

TEST(Codec, NothingAboveTheCapIsTaken) {
    const PacketBytes huge(kMaxPacket + 1, 0xc0);
    EXPECT_EQ(decode(huge).status().code(), Code::TOO_LARGE);
}

TEST(Codec, TheLargestMemberFitsIntoAPacketOfAnyKind) {
    Member member = make_member(UINT64_MAX);
    member.node.address = Address::tcp(std::string(kMaxSystemName, 's'), std::string(kMaxHost, 'h'), 65535);
    member.incarnation = member.up_number = member.observed = UINT32_MAX;
    member.roles.assign(kMaxRoles, std::string(kMaxRoleSize, 'r'));
    member.version = std::string(kMaxVersionSize, 'v');
    member.broken_links.assign(kMaxBrokenLinks, UINT64_MAX);
    member.suspicions.assign(kMaxSuspicions, {UINT64_MAX, UINT32_MAX, kMaxSilence});
    for (size_t i = 0; i < kMaxReservedKeys; ++i) {
        const std::string key = std::string(kReservedPrefix) + std::string(32, static_cast<char>('A' + i));
        member.data[key] = std::string(kMaxReservedSize / kMaxReservedKeys - key.size(), 'v');
    }
    for (size_t i = 0; i < kMaxDataKeys; ++i) {
        member.data[std::string(kMaxDataSize / kMaxDataKeys / 2, static_cast<char>('A' + i))] =
            std::string(kMaxDataSize / kMaxDataKeys / 2, 'v');
    }
    EXPECT_LE(pack(member).size() + kGossipOverhead + kBuckets * 8 + (kMaxMembers + 7) / 8, kMaxPacket);
}

TEST(CodecDeathTest, TheEncoderRefusesToExceedTheCap) {
    Gossip gossip;
    gossip.members.assign(kMaxPacket / pack(full_member()).bytes.size() + 1, pack(full_member()));
    EXPECT_DEATH(encode({1, 2, gossip}), "above the cap");
}

TEST(Codec, MemberFitsInItsReportedSize) {
    const size_t empty = encode({1, 2, Gossip{}}).size();
    for (const size_t suspicions : {0u, 1u, 20u, 256u}) {
        Member member = full_member();
        member.node.uid = UINT64_MAX;
        member.suspicions.assign(suspicions, {UINT64_MAX, 0});
        Gossip gossip;
        gossip.members = {pack(member)};
        EXPECT_LE(encode({1, 2, gossip}).size() - empty, gossip.members[0].size()) << suspicions;
    }
}

}  // namespace
}  // namespace motet
