// Packets of the membership protocol.
#include "core/cluster/state/codec.h"
#include "core/sharding/placement/participation.h"
#include "core/sharding/placement/share.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(cluster_packet, data, size) {
    using namespace motet;
    using fuzz::require;
    const Result<Packet> packet = decode({data, size});
    if (!packet.ok()) {
        require(!packet.status().message().empty(), "a refusal says why");
        return;
    }
    const PacketBytes written = encode(packet.value());
    const Result<Packet> again = decode(written);
    require(again.ok(), "a packet that was written can be read");
    require(encode(again.value()) == written, "a packet comes back as it was");
    if (const Gossip *gossip = std::get_if<Gossip>(&packet.value().body)) {
        for (const PackedMember &packed : gossip->members) {
            const Result<Member> member = unpack(packed);
            require(!member.ok() || unpack(pack(member.value())).value() == member.value(),
                    "a member comes back as it was");
            if (member.ok()) {
                (void)Participation().layout_at(member.value());
                (void)Share::of(member.value(), 0);
            }
        }
    }
}
