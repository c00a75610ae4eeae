// RemoteRef is an actor, or a selection of actors, on another node.
#pragma once

#include <string>

#include "core/local/actor/path.h"
#include "core/remote/peer/peer.h"

namespace motet {

class RemoteRef : public ActorRef, public Pooled {
  public:
    RemoteRef(Ptr<Peer> peer, const ActorPath &path);
    RemoteRef(Ptr<Peer> peer, uint64_t ask);  // an ask of that node, which needs no text

    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    Code tell(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) MOTET_OUTWARD override;
    Code check_room(Room &room) MOTET_OUTWARD override { return peer_->queue.check_room(room, *this); }
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override;
    System &system() const override { return *peer_->system; }
    std::string path() const override { return peer_->text + own_path(); }
    uint64_t incarnation() const override { return incarnation_; }
    bool is_cut_off() const override { return peer_->queue.refusal() != Code::OK; }
    ActorRef *ancestor_here() const override { return ancestor_.get(); }

    Peer &peer() const { return *peer_; }

    // Returns the path on its own node, without the incarnation. It is empty for an ask.
    const std::string &name() const { return path_; }

    // Returns whether the queue to its node has no space for a message with this many bytes of payload.
    bool is_full(size_t bytes) const { return peer_->queue.writable({path_, bytes, {}}) == Code::QUEUE_FULL; }

    // Calls callback once: with OK when a message with this many bytes of payload fits, or with the reason why it will
    // not. Reasons: TOO_LARGE, QUEUE_FULL (too many senders wait), GATED, QUARANTINED, CLOSED. The call is on the
    // thread of the transport, or on this one.
    void notify_writable(size_t bytes, WritableWaiters::Callback callback);

    // Returns the path on its own node, with the incarnation: "/user/a#17".
    std::string local_path() const { return with_incarnation(own_path(), incarnation_); }

    // Returns the lane for small messages. Actors below "/system" belong to the engine: messages of users never delay
    // messages to them.
    wire::Lane lane() const { return lane_; }

  protected:
    // Does the same as deliver(), but an ask stays open. in_pieces: true makes it use the large lane; set if it has.
    Code transmit(Envelope *envelope, bool &in_pieces) MOTET_OUTWARD;

  private:
    std::string own_path() const { return is_ask() ? ask_path(incarnation_) : path_; }
    OutboundMessage describe(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace);
    bool is_ask_of_client() const;
    bool goes_in_pieces(size_t size);
    bool is_reported_full() const { return peer_->queue.full_targets().has(path_) && !is_ask(); }
    Code give_up(Envelope *envelope, Code cause);
    bool may_answer(const ActorRef *sender, bool counted) const;

    const Ptr<Peer> peer_;
    const uint64_t incarnation_;
    const std::string local_path_;  // with the incarnation; both are empty for an ask
    const std::string path_;        // without it
    const bool selection_ = false;
    const wire::Lane lane_ = wire::Lane::ordinary;
    Ref ancestor_;
    NumberCache number_;
    LargeSender::TargetCache large_{0};
};

}  // namespace motet
