// PeerExpiry closes the connections to peers that are not used, and forgets peers that are gone.
//
// Thread of the transport.
#pragma once

#include <vector>

#include "core/base/clock.h"
#include "core/base/ref_counted.h"

namespace motet {

class Peer;
struct RemotingNode;

class PeerExpiry {
  public:
    explicit PeerExpiry(RemotingNode &node) : node_(node) {}

    // A scan of all peers begins.
    void begin(Now now, const std::vector<Ptr<Peer>> &peers);

    // Closes the connections of a peer, or forgets it, if that is due. REQUIRES: the caller has one reference to it.
    void check(Now now, Peer &peer);

  private:
    void evict_absent_clients(Now now, const std::vector<Ptr<Peer>> &peers) const;
    bool has_open_connection(const Peer &peer) const;
    void close_if_unused(Now now, Peer &peer) const;
    bool has_departed(const Peer &peer) const;
    bool is_past(Now now, Peer &peer) const;
    void forget_instance(Now now, Peer &peer) const;

    RemotingNode &node_;
    Nanos departed_until_ = 0;  // departed peers are forgotten if their last activity was at or before this time
};

}  // namespace motet
