// Peer is this node's view of another node: an address, and the last instance that was known there. It consists of
// parts, and carries out what the association decides for all of them.
//
// Any thread appends to the queue and sends. Everything else belongs to the thread of the transport. A node may have
// thousands of idle peers, so queues are lists, which take no memory when they are empty.
//
// Knows: its parts. Must never know: which peers there are, sockets.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/system.h"
#include "core/remote/lane/frame_filler.h"
#include "core/remote/peer/association.h"
#include "core/remote/peer/peer_activity.h"
#include "core/remote/peer/peer_connection.h"
#include "core/remote/peer/peer_receiver.h"
#include "core/remote/peer/remoting_node.h"
#include "core/remote/peer/send_queue.h"
#include "core/remote/peer/system_messenger.h"

namespace motet {

class Peer final : public AskHolder {
  public:
    Peer(RemotingNode &its_node, const Address &its_address, const PeerSettings &settings,
         uint64_t its_session_generation);
    ~Peer() override;

    // Any thread. Sends a message that fits in a frame.
    Code send(wire::Lane lane, const OutboundMessage &message);
    void update_call(const wire::CallUpdate &update) MOTET_OUTWARD override;
    void send_place(const wire::AskPlace &place) MOTET_OUTWARD override;
    void send_trail(const wire::Trail &trail) MOTET_OUTWARD override;
    const std::string &name() const override { return text; }

    // Thread of the transport.

    // The HELLO that has caused effects.
    struct Cause {
        InboundId connection;  // for the reply
        uint64_t secret;
    };

    // Carries out what the association decides, until nothing is left to do.
    void apply(Now now, Association::Effects effects, const Cause &hello = {});

    // Sends what waits.
    void pump(Now now) { apply(now, connection.send_waiting(now)); }

    // Handles all timeouts that are due.
    void scan(Now now);

    // Returns when to call scan(), if nothing arrives before.
    Nanos deadline(Now now) const;

    // Events.
    struct Caller {
        InboundId connection;
        std::string identity;  // that it has proved; empty: none
        Rights rights;
    };
    void on_hello(Now now, wire::Lane lane, const wire::Hello &hello, const Caller &caller);
    void on_welcome(Now now, const wire::Welcome &welcome);
    std::optional<Code> on_reject(Now now, const wire::Reject &reject);  // returns the code if the peer will not accept
    void on_ack(Now now, wire::Lane lane, uint64_t sequence);
    void on_link_lost(Now now, wire::Lane lane, const std::string &reason, bool is_mistrusted);
    void on_shutdown(Now now, const wire::ShutdownNotice &notice);
    void on_process_ended(Now now);  // without that notice

    // Returns whether its instance has ended without saying which messages it has read.
    bool has_crashed() const { return association.is_over() && has_crashed_; }

    // The keys were read again. rights: of the identity that the peer has proved; nothing: its key was removed.
    void set_rights(Now now, std::optional<Rights> rights);

    // Returns whether its last HELLO had the rights of a client.
    bool is_client() const { return is_client_; }

    // The peer is silent: its session ends, and all watchers of its actors are notified.
    void lose_contact(Now now, const std::string &reason);

    // Does the same for an instance that the cluster has removed, and refuses it from now on. uid 0: the current one.
    void quarantine(Now now, uint64_t uid, const std::string &reason);

    // The instance with this uid runs. Ends its quarantine, and the reconnect backoff of the address.
    void expect(uint64_t uid);

    // Forgets the session. repeats: see SystemMessenger::end_session().
    void end_session(Now now, bool repeats);

    // This node shuts down. flush(): returns whether the peer has received everything. close(): the rest becomes dead
    // letters. has_waited: this node has waited for the peer, so it logs a warning.
    bool flush(Now now);
    void close(bool has_waited);

    const Ptr<System> system;  // which keeps remoting alive
    RemotingNode &node;        // this one
    const Address address;
    const std::string text;               // of the address
    std::atomic<bool> ready{false};       // waits in the IoTaskQueue
    std::atomic<bool> absent{false};      // connections fail, and no node has answered since this one began to try
    std::atomic<bool> is_member{false};   // its last HELLO had the rights of a member
    std::atomic<uint64_t> times_lost{0};  // how often all messages in flight to it were given up

    const uint64_t secret;        // see wire::Hello
    uint64_t session_generation;  // grows when this node ends a session; see wire::Hello
    PeerActivity activity;
    Association association;
    SendQueue queue;
    FrameFiller filler;  // of the ordinary lane
    SystemMessenger messenger;
    PeerConnection connection;
    PeerReceiver receiver;

  private:
    void carry_out(Now now, const Association::Effects &effects, const Cause &hello);
    void reset(const std::string &reason);
    void fail_calls(uint64_t time, const std::string &reason, bool has_closed);
    void on_new_instance(Now now, bool was_reset);
    void begin_session();
    bool names_ended_session(const wire::Hello &hello) const;
    void grant(Rights rights);
    void forget_received(Now now);
    void count_lost(wire::Lane lane, uint64_t sent);

    std::atomic<bool> is_client_{false};  // the threads of handlers read it when they reply
    bool has_crashed_ = false;
    uint64_t resets_ = 0;  // of the peer's last HELLO; see wire::Hello
    Timer last_replies_;   // until it fires, replies of a peer that has shut down may still arrive
};

}  // namespace motet
