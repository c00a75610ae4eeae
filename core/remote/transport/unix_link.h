// UnixLink moves the frames of one link of ZeroMQ to a Unix socket, if the peer runs on this machine.
//
//   1. The peer replies on the link. This node requests an offer.
//   2. This node connects to the socket in the offer, and sends the ticket. The peer admits it with one byte.
//   3. This node sends the notice "moved" on the link, and all further frames on the socket.
//
// If a step fails, the frames stay on the link. Replies always do. The peer closes the link whenever it closes the
// socket, so only ZeroMQ reports a loss.
//
// Thread of the transport.
// Knows: one socket. Must never know: ZeroMQ, what a frame contains.
#pragma once

#include <optional>

#include "core/base/assertion.h"
#include "core/remote/transport/process_watch.h"
#include "core/remote/transport/transport.h"
#include "core/remote/transport/unix_wire.h"

namespace motet {

class UnixLink {
  public:
    enum class State { requested, connected, admitted, moved, failed };

    // The request was sent.
    UnixLink(IoLoop &loop, ProcessWatch &processes) : loop_(loop), processes_(processes) {}

    State state() const { return state_; }

    // peer: the address to which the link leads.
    void on_offer(const Address &peer, const UnixNotice &offer);

    // The notice "moved" was sent. REQUIRES: admitted.
    void on_moved() {
        MOTET_ASSERT(state_ == State::admitted);
        state_ = State::moved;
    }

    // Keeps at most one frame, of which the socket has not taken all. REQUIRES: moved.
    Transport::Sent send(const Ptr<SharedBytes> &frame);

  private:
    void read_admission();
    void write_rest();
    bool write();

    IoLoop &loop_;
    ProcessWatch &processes_;
    State state_ = State::requested;
    std::optional<LoopFile> socket_;
    UniqueAddress peer_;
    Descriptor process_;  // of the peer, until it has admitted this node
    ProcessWatch::Hold watch_;
    Ptr<SharedBytes> frame_;  // that is being written
    size_t written_ = 0;      // bytes of it, with its size
};

}  // namespace motet
