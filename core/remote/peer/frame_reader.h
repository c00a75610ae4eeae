// FrameReader reads the frames of one peer: records, and the messages in them, which it delivers. It holds what earlier
// frames have defined, and the large messages that are not complete.
//
// Thread of the transport.
// Knows: the names that the peer uses, what it may send. Must never know: connections, associations, how anything is
// sent.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <string>

#include "core/base/rights.h"
#include "core/local/message/address.h"
#include "core/local/message/type_table.h"
#include "core/remote/lane/inbound_lane.h"
#include "core/remote/lane/large_receiver.h"
#include "core/remote/peer/peer_settings.h"
#include "core/remote/peer/trust.h"

namespace motet {

// LearnedTypes are the message types that one peer has sent, and that the program does not use itself. If there are too
// many, the oldest is removed. So no peer can use up the numbers that others need.
class LearnedTypes {
  public:
    explicit LearnedTypes(TypeTable &table) : table_(table) {}
    ~LearnedTypes() { clear(); }
    LearnedTypes(const LearnedTypes &) = delete;
    LearnedTypes &operator=(const LearnedTypes &) = delete;

    // Returns the number of a name.
    Result<TypeId> learn(std::string_view name) {
        Result<TypeId> type = table_.learn(name);
        if (!type.ok() || type.value() < TypeTable::kFirstLearned) {
            return type;
        }
        if (holds(type.value())) {
            table_.release(type.value());
            return type;
        }
        held_.push_back(type.value());
        if (held_.size() > kMax) {
            table_.release(held_.front());
            held_.pop_front();
        }
        return type;
    }

    // Returns whether a number from kFirstLearned on still stands for the name for which learn() returned it.
    bool holds(TypeId type) const { return std::find(held_.begin(), held_.end(), type) != held_.end(); }

    void clear() {
        std::for_each(held_.begin(), held_.end(), [this](TypeId type) { table_.release(type); });
        held_.clear();
    }

  private:
    static constexpr size_t kMax = 128;

    TypeTable &table_;
    std::deque<TypeId> held_;  // the oldest first
};

class Ask;
class Cell;
struct ActorPath;
struct RemotingNode;

class FrameReader {
  public:
    // The events that the owner handles. An ordinary message causes none of them.
    class Sink {
      public:
        // A record is neither a message nor a definition for messages.
        virtual wire::Problem on_record(Now now, wire::Lane lane, const wire::Record &record) = 0;

        // Definitions are missing. The owner must ask the peer for new tables.
        virtual void request_tables(const wire::ResetTables &request) = 0;

        // The peer is a client, and has sent what only members may send.
        virtual void refuse_client() = 0;

        // A heavy message was delivered to a mailbox that is filling up.
        virtual void hold_back(Cell &actor, std::string_view path) = 0;

        // A tell is about to be delivered, and its target may be full.
        virtual void report_if_full(ActorRef &target, std::string_view path, const Envelope &message) = 0;

        // Returns a ref to an actor of the peer.
        virtual Ref actor(const ActorPath &path) = 0;

        // Returns a ref to an ask of the peer.
        virtual Ref ask(uint64_t incarnation, const wire::CallTerms &terms) = 0;

        // Returns the sender of an ask whose path has an address; none if the ask is one of this node.
        virtual Ref forwarded_ask(const ActorPath &path, const wire::CallTerms &terms) = 0;

        // Takes a message of the peer for a stream of this node.
        virtual void pass_to_stream(Ask &stream, Envelope *envelope) = 0;

      protected:
        ~Sink() = default;
    };

    // address, text: of the peer.
    FrameReader(RemotingNode &node, const Address &address, const std::string &text, const PeerSettings &settings,
                Sink &sink);

    // Notes the arrival of a frame. The caller may read it only if it is in order, or follows a gap.
    InboundLane::Arrival arrive(const wire::FrameHeader &header);
    uint64_t last_sequence(wire::Lane lane) const { return lanes_[static_cast<size_t>(lane)].last_sequence(); }

    wire::Problem read(Now now, wire::Lane lane, Bytes records);

    // Completes a large message with the payload that a process offers. Returns false if it needs the pieces.
    bool take_offer(Now now, int process, const wire::Offer &offer);

    // Delivers the large messages that are complete, if the messages before them have arrived. ordinary: the last
    // frame of that lane that has arrived or is lost.
    void deliver_large(Now now, uint64_t ordinary);

    // Returns when to call deliver_large(), if no frame arrives before.
    Nanos deadline() const { return large_.deadline(); }

    // The peer is another instance, or is known to have forgotten everything.
    void restart();

    // The rest of large messages will not arrive.
    void drop_incomplete();
    void drop_large(Code cause);  // also those that are complete, but wait
    bool has_given_up(Now now) const { return large_.given_up(now); }
    size_t buffered() const { return large_.buffered(); }

    // Returns the bytes of the names of the lane that has the most. drop_names() forgets them, and asks for new ones.
    size_t names_size() const { return lanes_[lane_with_most_names()].names_size(); }
    void drop_names();

    // Returns how many messages of a lane are lost. sent: how many the peer has sent on its earlier connections.
    uint64_t count_lost(wire::Lane lane, uint64_t sent) { return at(lane).lost_of(sent); }

    void set_rights(Rights rights, std::string_view key);  // key: that the peer has proved; empty: none
    Rights rights() const { return rights_; }
    void forget_types() { learned_types_.clear(); }

    // Returns the actor of this node that a path names; none if it is not a path from "/".
    Ref find_target(std::string_view path) const;

    // Returns the actor that the peer names as a sender. A path from "/" belongs to the peer; a full path, to any node.
    // It ignores Aliases, because death watch needs the actor on the other node.
    Ref find_sender(std::string_view path, const wire::CallTerms &terms = {});

  private:
    InboundLane &at(wire::Lane lane) { return lanes_[static_cast<size_t>(lane)]; }
    wire::Problem read_record(Now now, wire::Lane lane, const wire::Record &record);
    wire::Problem read_definition(wire::Lane lane, const wire::Record &record);
    wire::Problem read_envelope(wire::Lane lane, const wire::Record &record);
    wire::Problem read_large(Now now, Bytes body);
    wire::Problem read_piece(Now now, Bytes body);
    void refuse_large(const LargeReceiver::Arrived &message, size_t size, Code cause, const Ref &target,
                      const char *type_name);
    void make_space(size_t size);
    size_t lane_with_most_names() const;
    const Ref &find_target(InboundLane::Target &target) const;
    Ref find_sender(const wire::Envelope &envelope, const Ask *answered);
    Result<TypeId> learn_type(std::string_view name, const Ref &target, const std::string &path);
    void set_hops(Envelope &envelope, std::string_view hops) const;
    void accept_tell(Envelope &message, ActorRef &target, const std::string &path);
    void deliver(Envelope *envelope, const Ref &target, const std::string &path, InboundLane *lane);
    bool deliver_to_stream(Envelope *envelope, const ActorRef &target);
    std::string_view why_untrusted(const Envelope &envelope, const Ref &target, const std::string &path) const;
    void refuse_untrusted(Envelope *envelope, const ActorRef &target, const std::string &path, std::string_view why);
    Status charge_client(const Envelope &envelope);
    Status sign_post(Envelope *&post) const;
    void drop_unknown(wire::Lane lane, const wire::Envelope &envelope);
    void request_tables(wire::Lane lane);

    RemotingNode &node_;
    const Address &address_;
    const std::string &text_;
    Sink &sink_;
    const Ptr<const Hop> hop_;  // the peer, as a node that forwards messages
    std::array<InboundLane, wire::kLanes> lanes_;
    LearnedTypes learned_types_;
    LargeReceiver large_;
    Rights rights_ = Rights::client;
    ClientId client_ = client_with_key({});  // used only with the rights of a client
    bool has_login_ = false;
    bool calls_itself_client_ = false;
};

}  // namespace motet
