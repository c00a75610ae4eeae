// PeerConnection sends the frames of all lanes to one peer. It opens connections when they are needed, sends a HELLO
// first on each, and notices when nothing arrives.
//
// Thread of the transport, unless stated otherwise.
#pragma once

#include <array>
#include <string>

#include "core/remote/lane/lane_sender.h"
#include "core/remote/peer/association.h"
#include "core/remote/peer/link_probe.h"
#include "core/remote/peer/reliable_delivery.h"
#include "core/remote/peer/send_queue.h"

namespace motet {

class Peer;
struct RemotingNode;

class PeerConnection {
  public:
    // The other arguments are parts of the peer.
    PeerConnection(Peer &peer, Association &association, SendQueue &queue, ReliableSender &system_messages,
                   const PeerSettings &settings);

    // Any thread. Decides when and on which thread a queued message leaves. is_first: the queue was empty.
    void on_queued(wire::Lane which, const OutboundMessage &message, bool is_first);

    // A frame has arrived, and is about to be read.
    void on_records(Nanos now, wire::Lane which, Bytes records);

    // Sends what can be sent now. Returns effects of the association, which the caller must carry out first.
    Association::Effects send_waiting(Now now);

    // Sends a record on the control lane. If the queue is full, the record is lost, as on a broken connection.
    // Heartbeats and system messages are sent again.
    void send_control(Bytes record);

    // Effects of the association.
    void open();             // a connection, on a lane that needs one
    void expect_hello();     // the next frame on each connection is a HELLO
    void resend_hello();     // sends a HELLO now: on the open connections, or on a new one
    void renew();            // closes all connections and opens a new one; nothing is lost
    void close();            // closes all connections; what waits stays
    void drop(Code cause);   // what waits, or was sent and not acknowledged, becomes dead letters
    void restart();          // the peer is another instance
    void refuse_messages();  // or accepts them, as the state of the association requires

    // Sends one HELLO in reply to a HELLO that was not accepted, and repeats its secret. If neither node accepts the
    // HELLO of the other, only that proof helps. A HELLO on each lane would multiply with each reply.
    void challenge(uint64_t secret);

    // The peer has the frames up to this one. Returns whether the window was full, so that more frames can be sent now.
    bool on_ack(wire::Lane which, uint64_t sequence);
    void on_link_lost(wire::Lane which);

    // Notices whether what is sent arrives. probe_link(): sends a HELLO, which the peer must answer soon.
    LinkProbe &probe() { return probe_; }
    void check_silence(Nanos now);
    void probe_link(Nanos now);
    // Whether the frames of a lane do not arrive, although the peer may answer on the other lanes.
    bool has_stalled_lane(Nanos now);
    // Whether there are connections, and none of them loses packets.
    bool is_lossless() const;

    void on_offer_reply(const wire::OfferReply &reply);

    // New connections expect this identity. accepted: the HELLO with this identity was accepted, so connections that
    // expect another one are closed.
    // Returns whether it has closed any.
    bool set_identity(const std::string &identity, bool accepted);

    bool is_connected() const;
    bool is_unreachable() const { return unreachable_; }  // the last attempt to connect has failed
    uint64_t unacknowledged() const;                      // frames that were sent
    uint64_t unacknowledged_messages() const;
    bool is_flushed(wire::Lane which) const;          // nothing waits, and all is acknowledged
    uint64_t last_sequence(wire::Lane which) const;   // see LaneSender::last_sequence()
    uint64_t last_in_flight(wire::Lane which) const;  // the last frame that is sent and not acknowledged; 0: none
    bool has_sent(uint64_t sequence) const;           // whether the ordinary frames up to this one were sent or dropped
    uint64_t frames() const { return frames_; }       // that were sent

  private:
    enum class Sent { yes, nothing, not_now };  // nothing: no frame waits, or the WELCOME is missing

    LaneSender &lane(wire::Lane which) { return lanes_[static_cast<size_t>(which)]; }
    const LaneSender &lane(wire::Lane which) const { return lanes_[static_cast<size_t>(which)]; }
    wire::Lane first_lane() const;
    void open(wire::Lane which);
    void clear_control();
    bool send_hello(wire::Lane which, uint64_t echo = 0);
    void send_hellos();
    Sent send_frame(wire::Lane which);
    void send_pieces();
    bool take_frame(wire::Lane which);
    bool take_piece(OutboundLane::Frame &frame);

    Peer &peer_;
    RemotingNode &node_;
    Association &association_;
    SendQueue &queue_;
    ReliableSender &system_messages_;
    std::array<LaneSender, wire::kLanes> lanes_;
    LinkProbe probe_;
    std::string identity_;  // see set_identity()
    uint64_t frames_ = 0;
    bool unreachable_ = false;
};

}  // namespace motet
