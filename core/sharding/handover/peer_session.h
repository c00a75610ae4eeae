// A PeerSession notes that another node has just answered. It ends when this node gives up the connection, after which
// messages to that node are refused, or reach another process. So a sender knows beforehand that it should wait.
#pragma once

#include "core/remote/peer/remote_ref.h"

namespace motet {

class PeerSession {
  public:
    PeerSession() = default;
    explicit PeerSession(const RemoteRef &answering) : peer_(&answering.peer()), losses_(peer_->times_lost.load()) {}

    Peer *peer() const { return peer_.get(); }

    bool has_ended() const {
        return peer_ && (peer_->times_lost.load() != losses_ || peer_->absent || peer_->queue.refusal() != Code::OK);
    }

  private:
    Ptr<Peer> peer_;
    uint64_t losses_ = 0;
};

}  // namespace motet
