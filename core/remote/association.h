// Association is the relation of this node to one address: whether it can send there, and which instance of the node
// there is the present one.
//
//   idle ---- wanted ----> handshaking --- welcome ---> active
//     ^                        | timeout, refusal          | link lost
//     + reconnect backoff over +------> gated <------------+          any --- quarantine ---> quarantined
//
// An active association that is not used becomes idle again. Its instance stays known until the owner forgets it. If a
// link is lost, the node first asks on new connections whether the instance is still there. Only if it is not, the
// association is gated.
//
// A HELLO of the peer makes the association active from every state, unless its instance is quarantined. An instance
// stays quarantined until it is expected; another one at the same address is accepted at once. While messages wait for
// a gated or quarantined peer, the node looks for another instance, but not if the peer has refused this node.
//
// Every program can send a HELLO in the name of an address. So an instance that has answered at its address counts
// until the sender of the HELLO proves that it is there too: it repeats the secret that this node sends only to that
// address. If it has not, the node asks for it.
//
// The HELLO of an ended instance can arrive after that of its successor. If the node remembers the ended instance, it
// asks at the address and changes nothing. Otherwise the ended instance replaces its successor until that sends the
// next HELLO. The successor then gets a new session, because this node has forgotten it.
//
// Pure: each input takes a time and returns effects, in order. Knows: states, times, uids. Must never know: sockets,
// frames, queues, threads.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/message/handshake.h"
#include "core/remote/instance_history.h"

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
            new_instance,         // the peer is another instance than before: system messages are numbered from 1 again
            new_session,          // the instance was replaced and has returned: it must restart its numbers too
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
    uint64_t uid() const { return uid_; }  // of the present instance; 0: not known
    bool is_quarantined(uint64_t uid) const { return history_.quarantine_reason(uid) != nullptr; }
    bool is_over() const { return over_; }  // the present instance has sent a shutdown notice
    // If it is active: whether the instance has answered this node, and not only called.
    bool is_confirmed() const { return contact_ == Contact::confirmed; }
    // Whether the instance had answered, and is asked again on new connections.
    bool is_renewing() const { return contact_ == Contact::renewing || contact_ == Contact::outage; }
    bool has_quarantined() const { return history_.has_quarantined(); }
    bool has_answered() const { return answered_; }  // the present instance has, at its address
    uint64_t secret() const { return secret_; }      // of the last HELLO in the name of this instance; 0: none
    bool is_proved() const { return proved_; }       // the sender of that HELLO has proved that it is there

    // Something waits to be sent.
    Effects wanted(Now now);
    // The sender of a HELLO in the name of the peer.
    struct Caller {
        uint64_t secret;  // 0: it has sent none
        bool there;       // it has repeated the secret of this node
    };
    // A valid HELLO has arrived. session_generation: if it is greater than before, the instance has forgotten this
    // node, and is treated like another one. If the HELLO is accepted, the last effect is to welcome it.
    Effects hello(Now now, uint64_t uid, uint64_t session_generation = 0, const Caller &caller = {});
    Effects welcome(Now now, uint64_t uid, uint64_t session_generation = 0);
    // A HELLO is sent to an instance that has only called, before anything else: by now there may be another one.
    void confirm(Now now);
    Effects rejected(Now now, wire::RejectCode code, const std::string &reason);
    // A connection to the peer broke, or could not be made.
    Effects link_lost(Now now, const std::string &reason);
    // Nothing seems to arrive on the present connections. REQUIRES: active.
    Effects link_silent(Now now);
    // Nothing was sent or received for so long that the connections are not worth their cost.
    Effects unused(const std::string &reason);
    // The peer shuts down.
    Effects on_shutdown_notice(Now now, const std::string &reason);
    // This node must never communicate with that instance again. If it is not the present one, it is only remembered.
    Effects quarantine(uint64_t uid, const std::string &reason);
    // The cluster knows that the instance is there. It is no longer quarantined, and the address no longer gated.
    // Returns whether it is the present one and was quarantined. Then it must forget what was between the nodes, as
    // this node does when they meet again.
    bool expect(uint64_t uid);
    Effects tick(Now now);

    // Forgets the present instance, but not its quarantine. REQUIRES: idle.
    void forget();

    // When tick() is next needed.
    std::optional<Nanos> deadline() const;

    static const char *name(State state);

  private:
    static constexpr Nanos kOutage = 60 * kSecond;  // how long the network may be down

    // What is known of an active association: whether the instance receives the frames of this node.
    enum class Contact {
        called,     // it has called, or has answered on a connection that is closed
        asked,      // and was sent a HELLO
        confirmed,  // it has answered
        renewing,   // then a link was lost, and it is asked on new connections
        outage,     // the same, because nothing arrives: then connections are likely to fail
    };

    Effects start_handshake(Now now);
    void await_welcome(Now now);
    Nanos patience() const;
    bool is_confirming() const;
    Effects renew(Now now, Contact why);
    Effects doubt(Now now);
    bool is_doubt_unanswered(Now now) const;
    bool is_another(uint64_t uid, uint64_t session_generation) const {
        return uid != uid_ || pardoned_ || (session_generation_ != 0 && session_generation > session_generation_);
    }
    Effects activate(uint64_t uid, uint64_t session_generation, bool inbound);
    Effects gate(Now now, Effect::Kind event, const std::string &reason);

    AssociationSettings settings_;
    State state_ = State::idle;
    uint64_t uid_ = 0;
    Nanos until_ = 0;     // handshaking, confirming, quarantined and probing: gives up; gated: may be tried again
    Nanos retry_at_ = 0;  // handshaking, confirming, probing: the next HELLO, on a new connection
    Nanos pause_ = 0;     // before that; slow peers need their time too
    uint64_t session_generation_ = 0;  // of that instance
    bool over_ = false;                // is_over()
    bool pardoned_ = false;            // expected, and not met since: it will be treated like another instance
    bool inbound_ = false;             // the peer has opened the present association
    bool probing_ = false;             // gated or quarantined, and asking which instance is there now
    bool refused_ = false;             // gated, because the peer has refused this node
    bool answered_ = false;            // has_answered()
    uint64_t secret_ = 0;              // secret()
    bool proved_ = false;              // is_proved()
    std::optional<Nanos> doubted_at_;  // when it was asked whether it is still there; nothing: it has answered since
    Contact contact_ = Contact::called;
    Nanos renewable_at_ = 0;    // until then a link that is lost is lost again
    std::string last_failure_;  // of a connection, while handshaking
    InstanceHistory history_;
};

}  // namespace motet
