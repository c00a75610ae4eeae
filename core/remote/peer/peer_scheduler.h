// PeerScheduler does the work of remoting that no frame causes: jobs of other threads, sending, timeouts, heartbeats,
// acknowledgements, and the flush before a shutdown.
//
// Thread of the transport, unless stated otherwise.
#pragma once

#include <functional>

#include "core/base/clock.h"
#include "core/remote/peer/peer_expiry.h"

namespace motet {

struct RemotingNode;

class PeerScheduler {
  public:
    explicit PeerScheduler(RemotingNode &node) : node_(node), expiry_(node) {}

    // See TransportSink::work().
    Nanos work(Now now);

    // Waits until the peers have acknowledged everything, for at most that long. REQUIRES: not on the thread of the
    // transport.
    void flush(Nanos most);

    bool is_flushing() const { return flushed_ != nullptr; }
    bool has_flushed() const { return has_flushed_; }

  private:
    void scan(Now now);
    void continue_flush(Now now);

    RemotingNode &node_;
    PeerExpiry expiry_;
    std::function<void()> flushed_;  // ends the wait of flush()
    bool has_flushed_ = false;
};

}  // namespace motet
