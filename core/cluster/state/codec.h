// Codec encodes the packets that members exchange. Every packet is a MessagePack map with small numbers as keys. A
// receiver skips unknown keys, so that a later version may add some.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/cluster/state/compatibility.h"
#include "core/cluster/state/packed_member.h"

namespace motet {

constexpr uint32_t kClusterProtocol = 1;
constexpr size_t kMaxPacket = 60 * 1024;
constexpr size_t kFullGossip = 8 * 1024;  // gossip takes no more members beyond this size; one alone may exceed it

using PacketBytes = std::vector<uint8_t>;

// The numbers are sent, and frozen once released.
enum class PacketKind : uint32_t {
    hello,
    offer,
    join,
    refusal,
    gossip,
    heartbeat,
    heartbeat_reply,
    probe_request,
    leave_notice,
    quorum_lease_request,
    quorum_lease_reply,
    merge_request
};

// Joining, step 1: is there a cluster behind this seed?
struct Hello {
    static constexpr PacketKind kKind = PacketKind::hello;
    uint32_t protocol = kClusterProtocol;
    std::string system;
    Id128 cluster;                // of the sender; zero: none
    bool cut_off = false;         // the sender reaches too few members to act: others may have continued
    std::vector<uint64_t> seeds;  // the first of its seed nodes, each as the hash of its address
};

constexpr size_t kMaxSeedsTold = 256;

// The reply: whether this node is a member itself and can admit others.
struct Offer {
    static constexpr PacketKind kKind = PacketKind::offer;
    bool member = false;
    Id128 cluster;
    std::string note;      // a difference in the configuration that does not keep the other node out
    bool cut_off = false;  // see Hello
};

// Step 2: the sender asks to be admitted.
struct Join {
    static constexpr PacketKind kKind = PacketKind::join;
    uint32_t protocol = kClusterProtocol;
    Member joiner;
    Requirements requirements;
};

struct Refusal {
    static constexpr PacketKind kKind = PacketKind::refusal;
    Code code = Code::PEER_REFUSED;
    std::string reason;
};

// Changed members, and which members know the same state as the sender. The first one that reaches a joining node also
// admits it.
struct Gossip {
    static constexpr PacketKind kKind = PacketKind::gossip;
    Id128 cluster;
    Id128 fingerprint;
    bool welcome = false;
    uint32_t answers = 0;  // how many replies led to this one; 0: it is not a reply
    std::vector<PackedMember> members;
    std::vector<uint8_t> seen;      // empty when converged
    std::vector<uint64_t> buckets;  // present if the sender does not know why the fingerprints differ
    uint64_t epoch = 0;             // State::epoch()
};

// Asks whether the receiver is alive, for the node `origin`.
struct Heartbeat {
    static constexpr PacketKind kKind = PacketKind::heartbeat;
    uint32_t sequence = 0;
    uint64_t origin = 0;
};

struct HeartbeatReply {
    static constexpr PacketKind kKind = PacketKind::heartbeat_reply;
    uint32_t sequence = 0;
    uint64_t origin = 0;
    uint64_t subject = 0;  // the node that is alive
    Nanos wall = 0;        // its clock, since 1970; 0: not sent
};

// Asks the receiver to send a heartbeat to the subject for the sender.
struct ProbeRequest {
    static constexpr PacketKind kKind = PacketKind::probe_request;
    uint32_t sequence = 0;
    uint64_t subject = 0;
};

// The last packet of a node that ends.
struct LeaveNotice {
    static constexpr PacketKind kKind = PacketKind::leave_notice;
    bool acts = false;  // a handler may still run there, until the node's quorum lease expires
};

// Requests the quorum lease, and acknowledges the receiver. Each time is by the clock of the node that its comment
// names.
struct QuorumLeaseRequest {
    static constexpr PacketKind kKind = PacketKind::quorum_lease_request;
    Nanos asked = 0;     // by the sender's clock
    Nanos stamp = 0;     // by the receiver's clock: the newest stamp that the sender has from it
    uint64_t epoch = 0;  // the highest that the sender knows
};

struct QuorumLeaseReply {
    static constexpr PacketKind kKind = PacketKind::quorum_lease_reply;
    Nanos asked = 0;     // as in the request
    Nanos stamp = 0;     // by the sender's clock
    Nanos left = 0;      // the remaining duration of the quorum lease; 0: none is granted
    uint64_t epoch = 0;  // the epoch that a quorum knows
};

// Describes the sender's side when two clusters have met, or two sides of one cluster that have removed each other.
struct MergeRequest {
    static constexpr PacketKind kKind = PacketKind::merge_request;
    Id128 cluster;
    Member oldest;  // of the reachable members; without suspicions
};

using Body = std::variant<Hello, Offer, Join, Refusal, Gossip, Heartbeat, HeartbeatReply, ProbeRequest, LeaveNotice,
                          QuorumLeaseRequest, QuorumLeaseReply, MergeRequest>;

inline PacketKind kind_of(const Body &body) {
    return std::visit([](const auto &packet) { return packet.kKind; }, body);
}

// Whether only members exchange such packets. Nodes of other clusters, and nodes that join, send the others too.
bool is_for_members_only(PacketKind kind);

struct Packet {
    uint64_t from = 0;  // uid of the sender
    uint64_t to = 0;    // uid of the receiver; 0 when the sender cannot know it yet
    Body body;
};

// The result is never longer than kMaxPacket. This is an assertion: the caller limits the content.
PacketBytes encode(uint64_t from, uint64_t to, const Body &body);
inline PacketBytes encode(const Packet &packet) { return encode(packet.from, packet.to, packet.body); }

// Errors: MALFORMED, TOO_LARGE, VERSION_MISMATCH (a packet of an unknown kind), with what is wrong.
Result<Packet> decode(std::span<const uint8_t> bytes);

// The maximum size of a Gossip without members, seen and buckets.
constexpr size_t kGossipOverhead = 128;

}  // namespace motet
