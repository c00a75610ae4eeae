// UnixListener receives the frames of peers on this machine. Each of its connections continues a connection of ZeroMQ,
// and has the number and the identity of that one. UnixLink describes the steps.
//
// A connection needs a ticket, which its owner gives only to a peer with an accepted HELLO. It is not read before the
// notice "moved" has arrived, which follows the last frame on ZeroMQ. So the frames keep their order.
//
// Thread of the transport.
// Knows: sockets, tickets. Must never know: ZeroMQ, what a frame contains.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/secret_numbers.h"
#include "core/remote/transport/io_loop.h"
#include "core/remote/transport/transport.h"
#include "core/remote/transport/unix_wire.h"

namespace motet {

class UnixListener {
  public:
    UnixListener(IoLoop &loop, size_t max_frame) : loop_(loop), max_frame_(max_frame) {}

    // Listens at the socket of an instance. If that fails, there are no offers.
    void open(uint64_t uid, TransportSink &sink);
    void close();

    // Returns the offer for a connection of ZeroMQ, once. identity: what the peer has proved on it.
    std::optional<UnixNotice> offer(InboundId inbound, const std::string &identity);

    // The notice "moved" has arrived on a connection of ZeroMQ.
    void on_moved(InboundId inbound);

    // A connection of ZeroMQ has closed. The frames that are already in its socket are still read.
    void on_closed(InboundId inbound);

    // See Transport.
    int process_of(InboundId inbound) const;

    // Reads the frames that are left in all sockets.
    void drain();

    // Returns the connections of ZeroMQ that must be closed, because their frames no longer arrive.
    std::vector<InboundId> take_broken() { return std::exchange(broken_, {}); }

    // Returns the identity of the peer while the sink receives a frame; otherwise nullptr.
    const std::string *identity() const { return reading_; }

  private:
    struct Connection {
        Connection(uint64_t its_ticket, const std::string &its_identity, size_t max_frame)
            : ticket(its_ticket), identity(its_identity), frames(max_frame) {}

        const uint64_t ticket;
        const std::string identity;
        std::optional<LoopFile> socket;  // after the admission
        bool has_moved = false;
        FrameSplitter frames;
    };

    void accept();
    void read_ticket(std::list<LoopFile>::iterator socket);
    bool read(InboundId inbound);
    void end(InboundId inbound);

    IoLoop &loop_;
    const size_t max_frame_;
    TransportSink *sink_ = nullptr;
    uint64_t uid_ = 0;
    SecretNumbers tickets_{0};
    std::optional<LoopFile> listener_;
    std::list<LoopFile> unknown_;  // sockets on which no ticket has arrived yet; the oldest first
    std::unordered_map<InboundId, Connection> connections_;
    std::vector<InboundId> broken_;
    ByteBuffer buffer_;  // for all connections
    const std::string *reading_ = nullptr;
};

}  // namespace motet
