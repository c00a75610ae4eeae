#include <motet/remoting.h>

#include <msgpack.hpp>

#include "capi/src/objects.h"
#include "core/remote/peer/remoting.h"

using motet::Association;
using namespace motet::capi;

motet_error_t *motet_system_peers(motet_system_t *system, motet_bytes_t **out) {
    return on_node(system, {cleared(out)}, [&](Node &node) -> Status {
        Result<std::vector<motet::PeerReport>> reports = node.peers();
        if (!reports.ok()) {
            return std::move(reports.status());
        }
        msgpack::sbuffer buffer;
        msgpack::packer packer(buffer);
        packer.pack_array(static_cast<uint32_t>(reports.value().size()));
        for (const motet::PeerReport &peer : reports.value()) {
            packer.pack_map(5).pack("address").pack(peer.address.text());
            packer.pack("state").pack(Association::name(peer.state));
            packer.pack("uid").pack(peer.uid).pack("phi").pack(peer.phi).pack("queued").pack(peer.queued);
        }
        *out = new motet_bytes{std::string(buffer.data(), buffer.size())};
        return {};
    });
}
