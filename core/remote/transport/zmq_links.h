// ZmqLinks are the TCP connections that this node has opened on one lane, with one socket for all peers. Connections of
// the transport to the same endpoint share a link, even if they use different host names. ZeroMQ cannot close one of
// two links to an endpoint without the other. The frames of a link may move to a UnixLink.
//
// Thread of the transport.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/remote/transport/activity_signal.h"
#include "core/remote/transport/connection_watch.h"
#include "core/remote/transport/transport.h"
#include "core/remote/transport/unix_link.h"
#include "core/remote/transport/zmq_curve.h"
#include "core/remote/transport/zmq_router.h"

namespace motet {

class ZmqLinks {
  public:
    struct Destination {
        Address peer;  // of the first user
        std::string endpoint;
        bool ipv6 = false;
        std::optional<CurveKey> key;  // that the peer must have; nothing without encryption
        bool is_guess = false;        // it may have another one
    };

    struct Link {
        Destination destination;
        uint64_t number = 0;  // in its route
        std::vector<ConnectionId> users;
        int file = -1;                    // of the TCP connection; -1: not connected
        bool is_admitted = false;         // that connection; see admits()
        bool loss_reported = false;       // since it was last connected
        int failures = 0;                 // of attempts since it was last connected
        bool has_given_up = false;        // the last event was the end of an attempt to connect
        bool has_small_frames = false;    // although it is of the large lane
        std::unique_ptr<UnixLink> local;  // of this TCP connection; nullptr: not requested yet
    };

    struct Loss {
        // closed: by the peer. mistrusted: the peer may have another key than expected
        enum class Cause { broken, closed, mistrusted, refused, unknown_key, unreachable, outdated };
        std::vector<ConnectionId> users;
        std::string reason;  // empty: the loss was reported before
        Cause cause;
    };

    // curve: nullptr if nothing is encrypted. Throws zmq::error_t.
    ZmqLinks(zmq::context_t &context, wire::Lane lane, const ZmqTransportSettings &settings, const ZmqCurve *curve,
             IoLoop &loop, ProcessWatch &processes);

    // Returns the link to a destination, and connects it if it is new. It is valid until its last user is detached.
    // Errors: PEER_REFUSED (the link has another key), TRANSPORT.
    Result<Link *> attach(ConnectionId user, const Destination &destination);
    void detach(ConnectionId user, Link &link);

    // Returns gone if ZeroMQ has given up the link, as it does after a failed handshake. The link is then connected
    // again, and errors are added to losses.
    Transport::Sent send(Link &link, const Ptr<SharedBytes> &frame, std::vector<Loss> &losses);

    // Calls each for the frames that wait, once for every user of their link. Adds the links that are lost to losses.
    void receive(Now now, const std::function<void(ConnectionId user, Bytes frame)> &each, std::vector<Loss> &losses);

    // See ZmqRouter.
    bool has_frames() { return router_.has_frames(); }

    // Returns when to call receive(), if no descriptor becomes readable before.
    Nanos watch();

  private:
    Status connect(Link &link);
    void disconnect(Link &link);
    void reconnect(Link &link, std::vector<Loss> &losses);
    bool send_notice(const Link &link, UnixNotice::Kind kind);
    bool admits(Now now, Link &link, std::vector<Loss> &losses);
    bool negotiate(Link &link, Bytes reply);
    void on_event(Now now, const ZmqRouter::Event &event, std::vector<Loss> &losses);
    void check_links(Now now, std::vector<Loss> &losses);

    const bool uses_unix_;
    const bool only_own_user_;
    // Large frames stay on ZeroMQ: the thread of the transport would copy them, and other frames would wait for that.
    const bool has_small_frames_;
    const ZmqCurve *const curve_;
    IoLoop &loop_;
    ProcessWatch &processes_;
    ZmqRouter router_;
    ConnectionWatch watch_;
    ActivitySignal activity_;
    std::unordered_map<std::string, Link> links_;  // by endpoint
    std::unordered_map<uint64_t, Link *> by_number_;
    uint64_t last_number_ = 0;
};

}  // namespace motet
