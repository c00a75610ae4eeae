// Association is the state of this node's connection to one address: whether it can send there, and which instance of
// the peer is the current one.
//
//   idle ---- wanted ----> handshaking --- welcome ---> active
//     ^                        | timeout, refusal          | link lost
//     + reconnect backoff over +------> gated <------------+          any --- removal ---> quarantined
//
// An active association that is not used becomes idle again. Its instance stays known until the owner forgets it. If a
// link is lost, the node first sends a HELLO on new connections. The association is gated only if the instance does not
// answer.
//
// Watches, asks and the numbers of frames belong to a session with one instance. If contact is lost, the node ends that
// session and gates the address. It raises its generation and calls the peer, which learns of the end from the
// handshake, before it reads or sends anything of the next session.
//
// A HELLO of the peer makes the association active from every state, unless the cluster has removed its instance. That
// stays quarantined until expect() names it. Another instance at the same address is accepted at once. While messages
// wait for a gated or quarantined peer, the node probes for another instance, unless the peer has refused this node.
//
// Any program can send a HELLO in the name of an address. So an instance that has answered at its address stays current
// until the sender of a HELLO proves that address. The proof is the secret that this node sends only there. Without the
// proof, the node sends its own HELLO to the address.
//
// The HELLO of an ended instance can arrive after that of its successor. If the node remembers the ended instance, it
// asks at the address and changes nothing. Otherwise the ended instance replaces its successor until that sends the
// next HELLO. The successor then gets a new session, because this node has forgotten it.
//
// Pure: each input takes a time and returns effects, in order.
// Knows: states, times, uids. Must never know: sockets, frames, queues, threads.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/local/message/handshake.h"
#include "core/remote/peer/instance_history.h"

namespace motet {

struct AssociationSettings {
    Nanos handshake_timeout = 20 * kSecond;
    Nanos handshake_retry = 1 * kSecond;  // the first pause before a new connection; later ones are longer
    Nanos reconnect_backoff = 5 * kSecond;
};

class Association {
  public:
    enum class State { idle, handshaking, active, gated, quarantined };

    // What the owner must do.
    struct Effect {
        enum class Kind {
            connect,              // open a connection, if there is none
            send_hello,           // on it
            ask,                  // send a HELLO at once, which repeats the secret of the HELLO that has arrived
            send_welcome,         // in reply to the HELLO
            send_reject,          // in reply to the HELLO: quarantined, with reason
            renew,                // replace the connections by new ones; nothing is lost
            close,                // close connections, forget tables; what waits to be sent stays
            reset,                // close connections, forget tables; what waits to be sent is lost
            new_instance,         // the session has ended: so do its watches, and all numbers start again
            new_session,          // the peer does not know that its session has ended, and must learn it
            associated,           // event
            disassociated,        // event, with reason
            association_error,    // event, with reason
            quarantined,          // event, with reason
            quarantined_by_peer,  // event, with reason
        };
        Kind kind;
        std::string reason;
        bool inbound = false;  // of an event: the peer has opened the association
    };
    using Effects = std::vector<Effect>;

    explicit Association(const AssociationSettings &settings) : settings_(settings) {}

    State state() const { return state_; }
    uint64_t uid() const { return uid_; }                                // of the current instance; 0: unknown
    uint64_t session_generation() const { return session_generation_; }  // of that instance; 0: unknown
    bool is_quarantined(uint64_t uid) const { return history_.quarantine_reason(uid) != nullptr; }
    // Whether the watches and the numbers that the current instance knows are still valid.
    bool has_session() const { return uid_ != 0 && !has_ended_session_ && !has_shut_down_ && !is_quarantined(uid_); }
    // Whether the node has lost contact recently, and must call until the peer knows that.
    bool must_inform(Now now) const { return has_ended_session_ && !has_shut_down_ && now.mono < informs_until_; }
    bool is_over() const { return has_shut_down_; }  // the current instance has sent a shutdown notice
    // If it is active: whether the instance has answered a HELLO of this node.
    bool is_confirmed() const { return contact_ == Contact::confirmed; }
    // Whether the instance had answered, and must now answer on new connections.
    bool is_renewing() const { return contact_ == Contact::renewing || contact_ == Contact::outage; }
    bool is_refused() const { return refused_; }  // if it is gated: because the peer has refused this node
    bool has_quarantined() const { return history_.has_quarantined(); }
    bool has_answered() const { return answered_; }  // the current instance, at its address
    uint64_t secret() const { return secret_; }      // of the last HELLO in the name of this instance; 0: none
    bool is_proved() const { return proved_; }       // the sender of that HELLO has proved its address

    // Something waits to be sent.
    Effects wanted(Now now);
    // The sender of a HELLO in the name of the peer.
    struct Caller {
        uint64_t secret;  // 0: it has sent none
        bool there;       // it has repeated the secret of this node
    };
    // A valid HELLO has arrived. If its session_generation has grown, the instance has forgotten this node, and counts
    // as a new instance. If the HELLO is accepted, the last effect is send_welcome.
    Effects hello(Now now, uint64_t uid, uint64_t session_generation = 0, const Caller &caller = {});
    Effects welcome(Now now, uint64_t uid, uint64_t session_generation = 0);
    // The node sends a HELLO before the first frame to an instance that has never answered. The address may have
    // another instance by now.
    void confirm(Now now);
    Effects rejected(Now now, wire::RejectCode code, const std::string &reason);
    // A connection to the peer broke, or could not be made.
    Effects link_lost(Now now, const std::string &reason);
    // The two nodes do not agree on their keys. A peer that has answered before is not gated for that until its new
    // handshake has timed out, because the news of a changed key can come later than its first use.
    Effects link_mistrusted(Now now, const std::string &reason);
    // Nothing seems to arrive on the open connections. REQUIRES: active.
    Effects link_silent(Now now);

    // A key has changed, so the connections are replaced. Unlike a loss, this never gates the peer.
    Effects link_outdated(Now now);
    // Nothing was sent or received for so long that the connections are not worth their cost.
    Effects unused(const std::string &reason);
    // This node needs the connections for other peers. What waits to be sent is lost.
    Effects evict(Now now, const std::string &reason);
    // The peer shuts down.
    Effects on_shutdown_notice(Now now, const std::string &reason);
    // The peer is silent, so its session ends. The same instance can begin another one.
    Effects lose_contact(Now now, const std::string &reason);
    // The cluster has removed that instance, so it is refused. If it is not the current one, it is only remembered.
    Effects quarantine(uint64_t uid, const std::string &reason);
    // The cluster knows that the instance runs. Ends its quarantine, and the reconnect backoff. Returns true if it is
    // the current instance and was quarantined. Both nodes must then forget their session.
    bool expect(uint64_t uid);
    // is_lossless: the present connections are established, and TCP has not had to repeat a packet that is under way.
    Effects tick(Now now, bool is_lossless = false);

    // Forgets the current instance, but not its quarantine. REQUIRES: idle.
    void forget();

    // Returns when to call tick().
    std::optional<Nanos> deadline() const;

    static const char *name(State state);

  private:
    static constexpr Nanos kOutage = 60 * kSecond;  // how long the network may be down
    // Until the peer knows that its session has ended, it loses what it sends. After this time it has closed its unused
    // connections, so a handshake comes before its next message.
    static constexpr Nanos kInforming = 600 * kSecond;

    // Whether the instance of an active association receives the frames of this node.
    enum class Contact {
        called,     // it has only sent a HELLO, or has answered on a connection that is now closed
        asked,      // this node has sent a HELLO to it
        confirmed,  // it has answered
        renewing,   // it had answered, a link was lost, and it must answer on new connections
        outage,     // as renewing, but because nothing arrives: new connections are likely to fail too
    };

    Effects start_handshake(Now now);
    void await_welcome(Now now);
    Nanos timeout() const;
    bool is_confirming() const;
    Effects renew(Now now, Contact why);
    Effects verify_instance(Now now);
    bool is_verification_overdue(Now now) const;
    bool is_another(uint64_t uid, uint64_t session_generation) const {
        return uid != uid_ || has_ended_session_ ||
               (session_generation_ != 0 && session_generation > session_generation_);
    }
    Effects activate(uint64_t uid, uint64_t session_generation, bool inbound);
    void end_session(Effects &effects);
    Effects gate(Now now, Effect::Kind event, const std::string &reason);

    AssociationSettings settings_;
    State state_ = State::idle;
    uint64_t uid_ = 0;
    Nanos until_ = 0;                  // when a handshake, confirmation or probe fails; gated: when the backoff ends
    Nanos retry_at_ = 0;               // handshaking, confirming, probing: the next HELLO
    Nanos connected_at_ = 0;           // the same states: when the present connection was opened
    Nanos pause_ = 0;                  // before the next HELLO; it grows, so that slow peers get time to answer
    uint64_t session_generation_ = 0;  // of the current instance
    bool has_shut_down_ = false;       // is_over()
    bool has_ended_session_ = false;   // the current instance counts as a new one at the next handshake
    Nanos informs_until_ = 0;          // must_inform()
    bool inbound_ = false;             // the peer has opened the current association
    bool probing_ = false;             // gated or quarantined, and sending HELLOs to find a new instance
    bool refused_ = false;             // gated, because the peer has refused this node
    bool answered_ = false;            // has_answered()
    uint64_t secret_ = 0;              // secret()
    bool proved_ = false;              // is_proved()
    std::optional<Nanos> verifying_since_;  // the first unanswered HELLO of verify_instance()
    Contact contact_ = Contact::called;
    Nanos renewable_at_ = 0;  // each lost link moves it on by a backoff; if it gets far ahead, the association is gated
    std::string last_failure_;  // of a connection, while handshaking
    InstanceHistory history_;
};

}  // namespace motet
