// Transport sends frames of bytes between nodes. It is one of a node's three replaceable interfaces: ZmqTransport is
// the real one, and a simulation has its own.
//
// Everything but waking happens on one thread at a time: the transport's own, or the simulator's. On it, the transport
// calls the sink, and the sink calls the transport. A thread that has to send, or that waits for a frame,
// may take its place for a moment.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/rights.h"
#include "core/base/shared_bytes.h"
#include "core/base/status.h"
#include "core/local/dispatch/shared_io.h"
#include "core/local/message/address.h"
#include "core/local/message/wire.h"

namespace motet {

// A connection that this node opened; 0: none.
using ConnectionId = uint64_t;

// A connection that a peer opened to this node; replies can be sent on it. 0: none.
using InboundId = uint64_t;

// Returns whether one connection was opened after the other. Their numbers increase, and wrap around at 32 bits.
inline bool is_later(InboundId one, InboundId other) { return static_cast<int32_t>(one - other) > 0; }

class TransportSink {
  public:
    virtual ~TransportSink() = default;

    // A frame has arrived on a connection that a peer opened, or, as a reply, on one that this node opened; the other
    // is 0. Connections to one host and port may share a link; then the sink gets a reply for each of them. The bytes
    // are valid during the call.
    virtual void received(Bytes frame, InboundId inbound, ConnectionId connection) = 0;

    // A connection broke or could not be opened. The transport tries again until disconnect().
    virtual void link_lost(ConnectionId connection, const std::string &reason) = 0;

    // A connection has ended only because a key of either side has changed, or may have. The sink opens a new one.
    virtual void link_outdated(ConnectionId /*connection*/) {}

    // Replaces link_lost() if a node is there, but the two do not agree on their keys. One of them may have just
    // changed its key, and the other will then learn of it.
    virtual void link_mistrusted(ConnectionId connection, const std::string &reason) { link_lost(connection, reason); }

    // The peer refuses this node, or has another key than expected. One of the two functions for a loss follows.
    virtual void link_refused(ConnectionId /*connection*/, const std::string & /*reason*/, Reason /*detail*/) {}

    // The kernel reports that the process of this instance of a peer has ended. A closed connection does not prove
    // that. Frames on the Unix socket come before this call; those that are still in ZeroMQ can come later.
    virtual void process_ended(const Address & /*peer*/, uint64_t /*uid*/) {}

    // A program without permission has tried to connect. description: its address, and why it was refused.
    virtual void inbound_refused(const std::string & /*description*/) {}

    // Returns whether a peer has sent a HELLO on a connection that it has opened. Others are closed after a while.
    virtual bool has_hello(InboundId /*inbound*/) const { return true; }

    // Returns whether that peer is a member of the cluster of this node.
    virtual bool is_of_member(InboundId /*inbound*/) const { return false; }

    // Inbound connections were closed, because the process has too few files left.
    virtual void connections_refused(const std::string & /*reason*/) {}

    // The identities of peers were read again, and rights() may return other values than before. After an error, they
    // are unchanged.
    virtual void identities_read(const Status & /*status*/) {}

    // This node proves another identity from now on.
    virtual void own_identity_changed(const std::string & /*identity*/) {}

    // The same, for the identities in the table of members, which change with each node that comes or goes.
    virtual void identities_changed() {}

    // The identities of peers will expire soon. warning: a line for the log.
    virtual void identities_expire(const std::string & /*warning*/) {}

    // Called after wake(), and at the deadline. Returns the next deadline, in monotonic time.
    virtual Nanos work(Now now) = 0;
};

class Transport {
  public:
    enum class Sent {
        yes,   // the transport has taken the frame
        full,  // not now: too much waits on this connection
        gone,  // there is no such connection
    };

    virtual ~Transport() = default;

    // Binds. host "*": every interface, of IPv4 and IPv6. port 0: any free one. Returns the port. Errors: BAD_ADDRESS,
    // ADDRESS_IN_USE, TRANSPORT.
    virtual Result<uint16_t> listen(const std::string &host, uint16_t port) = 0;

    // Binds a socket with a name that only processes of this machine can reach. Returns 0, because it has no port.
    // Errors: BAD_VALUE, ADDRESS_IN_USE, TRANSPORT.
    virtual Result<uint16_t> listen_locally(const std::string & /*name*/) {
        return Status(Code::TRANSPORT, "this transport has no local sockets");
    }

    // Returns the numeric hosts of this machine under which it can be reached now.
    virtual std::vector<std::string> hosts() const { return {}; }

    // Begins to call the sink. Errors: NO_THREAD.
    virtual Status start(TransportSink &sink) = 0;

    // The sink is not called after stop() has returned. Replies get a moment to leave; other frames are dropped.
    // Idempotent. The sink must not call it.
    virtual void stop() = 0;

    // Causes a call of the sink's work(). From any thread.
    virtual void wake() = 0;

    // Does the same at a time, instead of that of the last call; INT64_MAX: never. The alarm rings earlier if a thread
    // flushes (see SharedIo), and at once in a transport without a timer. From any thread, but one at a time.
    virtual void set_alarm(Nanos time) {
        if (time != INT64_MAX) {
            wake();
        }
    }

    // During work(): returns whether the alarm has rung since the last call.
    virtual bool take_alarm() { return true; }

    // Returns how a thread that waits can receive frames itself; nullptr: it cannot. From any thread.
    virtual SharedIo *shared_io() { return nullptr; }

    // From any thread. If it returns true, the caller is the thread of the transport until leave(), and may only
    // send(). False: that is not possible now.
    virtual bool try_enter() { return false; }
    virtual void leave() {}

    // Only the sink may call the following.

    // Opens a connection. A reply shows that it works; otherwise link_lost() follows. identity: what the peer has
    // proved when it connected to this node; empty: none.
    virtual ConnectionId connect(const Address &peer, wire::Lane lane, const std::string &identity) = 0;

    // Closes a connection, and drops what was not sent yet.
    virtual void disconnect(ConnectionId connection) = 0;

    // Keeps the frame as long as it needs it. Never blocks.
    virtual Sent send(ConnectionId connection, const Ptr<SharedBytes> &frame) = 0;

    // During received(): returns the identity that the peer has proved on that connection; empty: none.
    virtual std::string identity() const { return {}; }

    // Returns the identity that the node at an address must have; empty: any. identity: what it has proved before.
    virtual std::string expected(const Address & /*peer*/, const std::string & /*identity*/) const { return {}; }

    // Returns the rights of an identity as the node at an address; nothing: it may not be that node. unproved: the
    // rights of every peer if this transport proves no identities.
    virtual std::optional<Rights> rights(const std::string & /*identity*/, const Address & /*peer*/,
                                         Rights unproved) const {
        return unproved;
    }

    // Returns whether an identity was that of a member whose row was removed from the table of members.
    virtual bool was_removed(const std::string & /*identity*/) const { return false; }

    // Returns the login with which a client has published this identity itself. It has another one after each start.
    virtual std::optional<std::string> login_of(const std::string & /*identity*/) const { return std::nullopt; }

    // Reads the identities of the peers again, and calls identities_read(). Errors: INVALID_STATE (this transport
    // proves none, or the identity of this node cannot change), and those of reading.
    virtual Status reload_identities() { return Status(Code::INVALID_STATE, "this transport has no keys"); }

    // Returns whether a connection that a peer opened still exists, as far as is known.
    virtual bool is_open(InboundId /*inbound*/) const { return true; }

    // Returns whether a connection leads to a process of the same machine and user.
    virtual bool is_local(ConnectionId /*connection*/) const { return false; }

    // Returns whether a connection is established and loses no packets at present, and a new one would lead to the same
    // place. It says nothing about what the peer has read.
    virtual bool is_lossless(ConnectionId /*connection*/) const { return false; }

    // Most frames of this connection of the large lane will be small, so it may take the way of the other lanes.
    virtual void expect_small_frames(ConnectionId /*connection*/) {}

    // Returns the id of such a process that has opened a connection; 0: it is not one.
    virtual int process_of(InboundId /*inbound*/) const { return 0; }

    // Returns about how many connections can be open at a time, in both directions.
    virtual size_t max_connections() const { return SIZE_MAX; }

    // Replies on a connection that a peer opened. Drops the frame if the connection is gone or full.
    virtual void reply(InboundId inbound, ByteBuffer frame) = 0;
};

}  // namespace motet
