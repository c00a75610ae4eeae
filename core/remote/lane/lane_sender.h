// LaneSender sends the frames of one lane to a peer, on one connection at a time. It keeps each frame until the peer
// has acknowledged it, and sends it again on the next connection.
//
// Thread of the transport, unless stated otherwise.
#pragma once

#include <atomic>
#include <optional>

#include "core/remote/lane/outbound_lane.h"
#include "core/remote/lane/sent_frames.h"
#include "core/remote/transport/transport.h"

namespace motet {

class LaneSender {
  public:
    using Frame = OutboundLane::Frame;

    LaneSender(wire::Lane lane, std::shared_ptr<SharedBuffer> sent) : lane_(lane), sent_(std::move(sent)) {}

    ConnectionId connection() const { return connection_; }  // 0: none
    void open(ConnectionId connection) {
        connection_ = connection;
        needs_hello_ = true;
    }
    // Returns the connection that the caller must close. Its unacknowledged frames are sent again on the next
    // connection.
    ConnectionId close();

    // Whether the next frame on the connection must be a HELLO.
    bool needs_hello() const { return needs_hello_; }
    void set_needs_hello(bool needed) { needs_hello_ = needed && connection_ != 0; }

    // Returns the next frame that was not sent yet; nullptr: none was taken.
    const Frame *taken() const { return taken_ ? &*taken_ : nullptr; }
    Frame *taken() { return taken_ ? &*taken_ : nullptr; }
    void take(Frame frame) { taken_ = std::move(frame); }
    void drop_taken() { taken_.reset(); }

    // Takes an empty frame if the peer must still be notified that earlier frames were dropped. epoch: of the lane's
    // names.
    bool take_reset(uint32_t epoch);

    // Sends the frame that was taken. Returns its size; 0: the transport takes none now. from, to: uids.
    size_t send(Transport &transport, uint64_t from, uint64_t to);

    // Whether frames must be sent again before new ones. Returns false if the transport takes none now.
    bool is_resending() const { return sent_.again() != nullptr; }
    bool resend(Transport &transport);

    // Any thread may ask for the time of the last frame, and set it after it has sent one.
    Nanos last_frame() const { return last_frame_.load(std::memory_order_relaxed); }
    void set_last_frame(Nanos now) { last_frame_.store(now, std::memory_order_relaxed); }

    // The peer has all frames up to this one. Returns whether sending had stopped until then.
    bool acknowledge(uint64_t sequence);
    bool is_full() const { return sent_.is_full(kWindow); }
    const std::list<SentFrames::Frame> &sent() const { return sent_.frames(); }

    // Returns whether the oldest frame has not been acknowledged for so long that the connection must be replaced. The
    // time doubles while no frame arrives, because the link may be slow. Call it about once a second while frames wait.
    bool is_stalled(Nanos now);

    // Returns how many messages were in frames that will not be sent again.
    uint64_t settled_messages() const { return settled_messages_; }

    // Returns the sequence number of the last frame, if this many frames still wait; 0 if that frame may never arrive.
    uint64_t last_sequence(size_t waiting) const;

    // Forgets all frames. The peer will count the messages that have not arrived. Returns the frame that was taken, but
    // not sent.
    std::optional<Frame> reset();

    // Forgets the frames that were sent, without having the peer count them.
    void forget_sent() { sent_.clear(); }

    // The peer is another instance.
    void restart();

  private:
    static constexpr size_t kWindow = size_t{16} * 1024 * 1024;  // bytes that are not acknowledged
    static constexpr Nanos kPatience = 5 * kSecond;

    const wire::Lane lane_;
    std::atomic<Nanos> last_frame_{0};
    ConnectionId connection_ = 0;
    bool needs_hello_ = false;
    uint64_t sequence_ = 0;  // of the last frame to this instance
    SentFrames sent_;
    uint64_t settled_messages_ = 0;
    bool reset_ = false;  // frames were given up, and the next frame must have the reset flag
    std::optional<Frame> taken_;
    uint64_t oldest_ = 0;  // the frame that is_stalled() has found first; 0: none on this connection
    Nanos oldest_since_ = 0;
    Nanos patience_ = kPatience;
};

}  // namespace motet
