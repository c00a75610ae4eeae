#include "core/remote/transport/zmq_links.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <unistd.h>
#include <utility>
#include <zmq.hpp>

#include "core/base/user.h"
#include "core/local/message/wire.h"
#include "core/remote/transport/socket_info.h"
#include "core/remote/transport/socket_owners.h"

namespace motet {

namespace {

constexpr int kConnectTimeoutMs = 5'000;
constexpr int kReconnectMs = 100;
constexpr int kReconnectMaxMs = 1'000;
constexpr int kLinkEvents = ZMQ_EVENT_CONNECTED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED |
                            ZMQ_EVENT_CLOSED | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;

// The route of a link is a letter and a number. No number is used twice, because ZeroMQ aborts on a duplicate route.
using LinkRoute = std::array<uint8_t, 1 + sizeof(uint64_t)>;

LinkRoute link_route(uint64_t number) {
    LinkRoute route;
    route[0] = 'l';
    std::memcpy(&route[1], &number, sizeof(number));
    return route;
}

uint64_t link_number(Bytes route) {
    uint64_t number = 0;
    if (route.size() == sizeof(LinkRoute)) {
        std::memcpy(&number, &route[1], sizeof(number));
    }
    return number;
}

ZmqLinks::Loss loss_of(ZmqLinks::Link &link, ZmqLinks::Loss::Cause cause, const std::string &reason) {
    return {link.users, std::exchange(link.loss_reported, true) ? "" : reason, cause};
}

}  // namespace

ZmqLinks::ZmqLinks(zmq::context_t &context, wire::Lane lane, const ZmqTransportSettings &settings,
                   const ZmqCurve *curve, IoLoop &loop, ProcessWatch &processes)
    : uses_unix_(settings.unix_uid != 0), only_own_user_(settings.only_own_user),
      has_small_frames_(lane != wire::Lane::large), curve_(curve), loop_(loop), processes_(processes),
      router_(context, settings, "lane-" + std::to_string(static_cast<int>(lane)), kLinkEvents),
      watch_({settings.hello_timeout, settings.max_frame, wire::kLanes}) {
    if (!activity_.is_valid()) {
        throw zmq::error_t();
    }
    zmq::socket_t &socket = router_.socket();
    socket.set(zmq::sockopt::connect_timeout, kConnectTimeoutMs);
    socket.set(zmq::sockopt::reconnect_ivl, kReconnectMs);
    socket.set(zmq::sockopt::reconnect_ivl_max, kReconnectMaxMs);
}

Result<ZmqLinks::Link *> ZmqLinks::attach(ConnectionId user, const Destination &destination) {
    const auto [found, is_new] = links_.try_emplace(destination.endpoint, Link{destination});
    Link &link = found->second;
    if (link.destination.key != destination.key) {
        return Status(Code::PEER_REFUSED, "another node is known at " + destination.endpoint + ", with another key");
    }
    if (Status connected = is_new ? connect(link) : Status(); !connected.ok()) {
        links_.erase(found);
        return connected;
    }
    link.users.push_back(user);
    return &link;
}

void ZmqLinks::detach(ConnectionId user, Link &link) {
    std::erase(link.users, user);
    if (link.users.empty()) {
        disconnect(link);
        links_.erase(links_.find(link.destination.endpoint));
    }
}

Status ZmqLinks::connect(Link &link) {
    const Destination &to = link.destination;
    link.number = ++last_number_;
    try {
        const LinkRoute route = link_route(link.number);
        zmq::socket_t &socket = router_.socket();
        if (to.key) {
            curve_->secure_client(socket);
            socket.set(zmq::sockopt::curve_serverkey, zmq::const_buffer(to.key->data(), to.key->size()));
        }
        socket.set(zmq::sockopt::ipv6, to.ipv6);
        socket.set(zmq::sockopt::connect_routing_id, zmq::const_buffer(route.data(), route.size()));
        if (despite_signals([&] { return zmq_connect(socket.handle(), to.endpoint.c_str()); }) != 0) {
            throw zmq::error_t();
        }
    } catch (const zmq::error_t &error) {
        return Status(Code::TRANSPORT, "cannot connect to " + to.endpoint + ": " + error.what());
    }
    by_number_[link.number] = &link;
    return {};
}

// ZeroMQ would look for an endpoint that it does not know among the interfaces; see listening_socket.h.
void ZmqLinks::disconnect(Link &link) {
    if (by_number_.erase(link.number) > 0) {
        despite_signals([&] { return zmq_disconnect(router_.socket().handle(), link.destination.endpoint.c_str()); });
    }
    link.local.reset();
    watch_.closed(std::exchange(link.file, -1));
}

void ZmqLinks::reconnect(Link &link, std::vector<Loss> &losses) {
    disconnect(link);
    if (const Status connected = connect(link); !connected.ok()) {
        losses.push_back({link.users, connected.message(), Loss::Cause::broken});
    }
}

Transport::Sent ZmqLinks::send(Link &link, const Ptr<SharedBytes> &frame, std::vector<Loss> &losses) {
    if (link.local && link.local->state() == UnixLink::State::admitted && send_notice(link, UnixNotice::Kind::moved)) {
        link.local->on_moved();
    }
    if (link.local && link.local->state() == UnixLink::State::moved) {
        return link.local->send(frame);
    }
    switch (router_.send(link_route(link.number), frame)) {
    case 0:
        return Transport::Sent::yes;
    case EAGAIN:
        return Transport::Sent::full;
    default:
        reconnect(link, losses);
        return Transport::Sent::gone;
    }
}

bool ZmqLinks::send_notice(const Link &link, UnixNotice::Kind kind) {
    return router_.send(link_route(link.number), make_counted<SharedBytes>(UnixNotice{kind}.write())) == 0;
}

// Returns whether a reply counts. No message leaves before one does, so none reaches another user who has taken the
// port of a node. A connection that has ended can receive nothing, and its last reply may say why it has.
bool ZmqLinks::admits(Now now, Link &link, std::vector<Loss> &losses) {
    if (!only_own_user_ || link.is_admitted || !link.destination.endpoint.starts_with("tcp:")) {
        return true;
    }
    while (const std::optional<ZmqRouter::Event> event = router_.next_event()) {  // one of them has the descriptor
        on_event(now, *event, losses);
    }
    const Result<uid_t> owner = SocketOwners::of_callee(link.file);
    const bool counts = owner.ok() ? owner.value() == geteuid() : owner.status().code() == Code::CLOSED;
    link.is_admitted = counts && link.file >= 0;
    if (!counts) {
        const std::string user = owner.ok() ? "the user " + name_of_user(owner.value())
                                            : "an unknown user (" + owner.status().message() + ')';
        losses.push_back(
            loss_of(link, Loss::Cause::refused,
                    "the program at " + link.destination.endpoint + " belongs to " + user +
                        ", and this node has no keys, so it accepts only its own user; run both as one user, give both "
                        "keys, or set remote.curve.enabled = off on both"));
    }
    return counts;
}

// Takes the next step to a Unix socket. Returns whether the reply was a notice, which is not for the users of the link.
bool ZmqLinks::negotiate(Link &link, Bytes reply) {
    const std::optional<UnixNotice> notice = UnixNotice::read(reply);
    if (notice && notice->kind == UnixNotice::Kind::offer && link.local) {
        link.local->on_offer(link.destination.peer, *notice);
    } else if (uses_unix_ && (has_small_frames_ || link.has_small_frames) && !link.local &&
               send_notice(link, UnixNotice::Kind::request)) {
        link.local = std::make_unique<UnixLink>(loop_, processes_);
    }
    return notice.has_value();
}

void ZmqLinks::receive(Now now, const std::function<void(ConnectionId user, Bytes frame)> &each,
                       std::vector<Loss> &losses) {
    if (activity_.take()) {
        watch_.on_activity(now);
    }
    const bool drained = router_.receive([&](Bytes route, Bytes frame) {
        if (const auto found = by_number_.find(link_number(route)); found != by_number_.end()) {
            watch_.on_frame(found->second->file);
            if (!admits(now, *found->second, losses) || negotiate(*found->second, frame)) {
                return;
            }
            // A copy, because a user may be detached during the call.
            for (const ConnectionId user : std::vector<ConnectionId>(found->second->users)) {
                each(user, frame);
            }
        }
    });
    if (drained) {
        watch_.on_drained();
    }
    for (int i = 0; i < ZmqRouter::kMaxPerTurn && router_.may_have_events(); ++i) {
        if (const std::optional<ZmqRouter::Event> event = router_.next_event()) {
            on_event(now, *event, losses);
        }
    }
    if (now.mono >= watch_.deadline()) {
        check_links(now, losses);
    }
}

Nanos ZmqLinks::watch() {
    router_.watch(loop_);
    if (watch_.is_quiet()) {  // otherwise the signal would end every wait
        activity_.watch(loop_);
    }
    return watch_.deadline();
}

void ZmqLinks::on_event(Now now, const ZmqRouter::Event &event, std::vector<Loss> &losses) {
    const auto found = links_.find(event.endpoint);
    if (found == links_.end()) {
        return;
    }
    Link &link = found->second;
    // The retries of earlier links to the endpoint can arrive late. So only a retry that directly follows a failed
    // attempt counts fully. Another one counts half, since a lack of files causes only such retries. While keys are
    // tried, links follow each other too quickly even for that.
    constexpr int kUnreachable = 4;
    const bool follows_failure = std::exchange(link.has_given_up, event.kind == ZMQ_EVENT_CLOSED);
    const int weight = follows_failure ? 2 : link.destination.is_guess ? 0 : 1;
    if (event.kind == ZMQ_EVENT_CONNECTED) {
        watch_.closed(link.file);
        watch_.opened(now, event.value, false);
        if (bytes_read(event.value)) {  // otherwise it is already closed, or its bytes cannot be counted
            activity_.add(event.value);
        }
        link.file = event.value;
        link.is_admitted = link.loss_reported = false;
        link.failures = 0;
    } else if (event.kind == ZMQ_EVENT_DISCONNECTED && link.file == event.value) {
        // The event of an earlier link to the same endpoint has another descriptor.
        watch_.closed(std::exchange(link.file, -1));
        link.local.reset();
        link.is_admitted = false;
        losses.push_back(loss_of(link, Loss::Cause::closed, "the connection to " + event.endpoint + " was lost"));
    } else if (event.kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH && !curve_) {
        losses.push_back(loss_of(link, Loss::Cause::refused,
                                 "the node at " + event.endpoint +
                                     " has no keys, so it accepts only its own user; run both as one user, give both "
                                     "keys, or set remote.curve.enabled = off on both"));
    } else if (event.kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        losses.push_back(loss_of(link, Loss::Cause::unknown_key,
                                 "the node at " + event.endpoint + " does not accept the key of this node, " +
                                     key_text(curve_->own_key()) +
                                     "; check its cluster.url or remote.curve.authorized-keys-file"));
    } else if (event.kind == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) {
        losses.push_back(loss_of(link, Loss::Cause::refused,
                                 "the program at " + event.endpoint +
                                     " is not a node with the same remote.curve.enabled and the expected key"));
    } else if (event.kind == ZMQ_EVENT_CONNECT_RETRIED && link.file < 0 && link.failures < kUnreachable &&
               (link.failures += weight) >= kUnreachable) {
        // The first attempt may only have lost its packets, while other lanes work. The second attempt also puts the
        // pause of ZeroMQ between two rounds over the addresses of a host.
        losses.push_back(
            loss_of(link, Loss::Cause::unreachable, "cannot connect to " + event.endpoint + describe_lack_of_files()));
    }
}

// Reconnects the links on which the peer sends a message that does not end.
void ZmqLinks::check_links(Now now, std::vector<Loss> &losses) {
    const ConnectionWatch::Queries queries{.received = bytes_read, .readable = activity_.readable()};
    for (const ConnectionWatch::Violation &violation : watch_.check(now, queries)) {
        const auto found = std::find_if(links_.begin(), links_.end(),
                                        [&](const auto &entry) { return entry.second.file == violation.file; });
        if (found != links_.end()) {
            losses.push_back(loss_of(found->second, Loss::Cause::broken,
                                     "the connection to " + found->first + " was closed: " + violation.reason));
            reconnect(found->second, losses);
        }
    }
}

}  // namespace motet
