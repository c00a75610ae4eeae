#include "core/remote/transport/zmq_listener.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fcntl.h>
#include <sys/socket.h>
#include <utility>
#include <zmq.hpp>

#include "core/base/fork.h"
#include "core/remote/transport/socket_info.h"

namespace motet {

namespace {

// ZeroMQ sends two heartbeats in this time, and closes the connection if neither is answered. That does not mean that
// the peer has failed.
constexpr int kDeadConnectionMs = 120'000;
constexpr int kLastRepliesMs = 100;  // how long close() waits at most for acknowledgements to leave

// The route of a connection that a peer has opened is a zero and an increasing number, in big-endian order.
using InboundRoute = std::array<uint8_t, 1 + sizeof(uint32_t)>;

// Returns 0 for a route that the peer has chosen itself. Such a connection gets no replies.
InboundId inbound_id(Bytes route) {
    constexpr uint64_t kNotZero = uint64_t{1} << 32;
    if (route.size() != sizeof(InboundRoute) || route[0] != 0) {
        return 0;
    }
    uint32_t number = 0;
    std::memcpy(&number, &route[1], sizeof(number));
    return kNotZero | ntohl(number);
}

InboundRoute inbound_route(InboundId inbound) {
    InboundRoute route = {};
    const uint32_t number = htonl(static_cast<uint32_t>(inbound));
    std::memcpy(&route[1], &number, sizeof(number));
    return route;
}

}  // namespace

ZmqListener::ZmqListener(const ZmqTransportSettings &settings, IoLoop &loop, UnixListener &unix_listener)
    : settings_(settings), loop_(loop), unix_(unix_listener), watch_({settings.hello_timeout, settings.max_frame}) {}

std::string ZmqListener::bind(zmq::context_t &context, const ZmqCurve *curve, const std::string &endpoint,
                              Descriptor port) {
    if (port.get() < 0 || !activity_.emplace().is_valid()) {
        throw zmq::error_t();
    }
    router_.emplace(context, settings_, "listener",
                    ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL);
    curve_ = curve;
    zmq::socket_t &socket = router_->socket();
    socket.set(zmq::sockopt::heartbeat_ivl, kDeadConnectionMs / 2);
    socket.set(zmq::sockopt::heartbeat_timeout, kDeadConnectionMs);
    if (curve != nullptr) {
        curve->secure_listener(socket);
    } else if (settings_.only_own_user && endpoint.starts_with("tcp:")) {  // a local socket has permissions
        handler_.emplace(context);
        ZapHandler::guard(socket);
    }
    socket.set(zmq::sockopt::use_fd, port.get());
    if (despite_signals([&] { return zmq_bind(socket.handle(), endpoint.c_str()); }) != 0) {
        throw zmq::error_t();
    }
    port_file_ = port.release();
    place_ = local_place(port_file_);
    close_in_child(port_file_);
    router_->share(loop_);
    if (handler_) {
        owners_.emplace(port_file_);
        gate_.emplace([this](int file) { return owners_->of_caller(file); }, [this] { read_events(turn_); });
    }
    return socket.get(zmq::sockopt::last_endpoint);
}

// ZeroMQ copies the key when it binds. So this binds again, to a second descriptor of the same listening socket.
Status ZmqListener::change_own_key() {
    const int spare = fcntl(port_file_, F_DUPFD_CLOEXEC, 0);
    if (spare < 0) {
        return {Code::TRANSPORT, std::string("cannot listen with the new key yet: ") + std::strerror(errno)};
    }
    port_file_ = spare;
    zmq::socket_t &socket = router_->socket();
    const std::string endpoint = socket.get(zmq::sockopt::last_endpoint);
    (void)despite_signals([&] { return zmq_unbind(socket.handle(), endpoint.c_str()); });
    // The monitor does not report the end of the connections that ZeroMQ closes itself.
    while (router_->next_event()) {
    }
    while (!inbound_.empty()) {
        on_closed(inbound_.begin()->first);
    }
    watch_.all_closed();
    curve_->secure_listener(socket);
    socket.set(zmq::sockopt::use_fd, spare);
    if (despite_signals([&] { return zmq_bind(socket.handle(), endpoint.c_str()); }) != 0) {
        return {Code::TRANSPORT, "cannot listen on " + endpoint + " with the new key: " + zmq_strerror(errno)};
    }
    return {};
}

void ZmqListener::close() {
    if (router_) {
        router_->socket().set(zmq::sockopt::linger, kLastRepliesMs);
        router_.reset();
    }
    handler_.reset();
    owners_.reset();
    activity_.reset();
}

void ZmqListener::reply(InboundId inbound, ByteBuffer frame) {
    if (inbound != 0) {
        router_->send(inbound_route(inbound), make_counted<SharedBytes>(std::move(frame)));
    }
}

void ZmqListener::receive(Now now, TransportSink &sink) {
    turn_ = now;
    if (activity_->take()) {
        watch_.on_activity(now);
    }
    const auto deliver = [&](Bytes route, Bytes frame) {
        if (gate_ && !admits_frame()) {
            return;
        }
        const InboundId inbound = inbound_id(route);
        on_frame(now, inbound);
        if (const std::optional<UnixNotice> notice = UnixNotice::read(frame)) [[unlikely]] {
            on_notice(*notice, inbound, sink);
        } else {
            sink.received(frame, inbound, 0);
        }
    };
    if (router_->receive(std::cref(deliver))) {
        watch_.on_drained();
    }
    if (router_->may_have_events()) {
        read_events(now);
    }
    if (gate_) {
        answer_callers(sink);
    }
    if (std::exchange(was_mistaken_, false) && curve_ != nullptr && !curve_->is_guessed()) {
        sink.inbound_refused("a connection whose caller expects another key than that of this node, " +
                             key_text(curve_->own_key()));
    }
    for (const InboundId inbound : unix_.take_broken()) {
        if (const auto found = files_.find(inbound); found != files_.end()) {
            disconnect(found->second);
        }
    }
    if (now.mono >= watch_.deadline()) {
        check_connections(now, sink);
    }
}

void ZmqListener::answer_callers(TransportSink &sink) {
    for (int i = 0; i < ZapHandler::kMaxPerTurn; ++i) {
        const std::optional<ZapHandler::Request> request = handler_->next();
        if (!request) {
            break;
        }
        handler_->answer(*request, gate_->stamp().transform([](uint64_t stamp) { return std::to_string(stamp); }));
    }
    for (const std::string &refused : gate_->take_refused()) {
        sink.inbound_refused(refused);
    }
}

bool ZmqListener::admits_frame() {
    const std::string identity = router_->identity();
    uint64_t stamp = 0;
    if (std::from_chars(identity.data(), identity.data() + identity.size(), stamp).ec != std::errc()) {
        return false;
    }
    const int file = router_->source();
    const UserGate::Verdict verdict = gate_->on_frame(file, stamp);
    if (verdict == UserGate::Verdict::disconnect) {
        disconnect(file);
    }
    return verdict == UserGate::Verdict::admit;
}

Nanos ZmqListener::watch() {
    if (handler_) {
        handler_->watch(loop_);
    }
    router_->watch(loop_);
    if (watch_.is_quiet()) {  // otherwise the signal would end every wait
        activity_->watch(loop_);
    }
    return watch_.deadline();
}

void ZmqListener::read_events(Now now) {
    while (const std::optional<ZmqRouter::Event> event = router_->next_event()) {
        if (event->kind == ZMQ_EVENT_DISCONNECTED) {
            on_closed(event->value);
        } else if (event->kind == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) {
            was_mistaken_ = was_mistaken_ || event->value == ZMQ_PROTOCOL_ERROR_ZMTP_CRYPTOGRAPHIC;
        } else if (event->kind == ZMQ_EVENT_ACCEPTED &&
                   local_place(event->value) == place_) {  // otherwise it is already closed
            on_accepted(now, event->value);
        }
    }
}

void ZmqListener::on_accepted(Now now, int file) {
    if (gate_) {
        gate_->opened(file);
    }
    watch_.opened(now, file, true);
    activity_->add(file);
    // A new descriptor has the lowest free number.
    few_files_ = few_files_ || static_cast<size_t>(file) >= open_files_high_watermark();
}

void ZmqListener::on_closed(int file) {
    if (gate_) {
        gate_->closed(file);
    }
    watch_.closed(file);
    if (const auto inbound = inbound_.find(file); inbound != inbound_.end()) {
        forget(inbound->second);
        inbound_.erase(inbound);
    }
}

void ZmqListener::on_frame(Now now, InboundId inbound) {
    auto known = files_.find(inbound);
    if (known == files_.end()) {
        const int file = router_->source();
        if (inbound == 0) {
            watch_.on_frame(file);
            return;
        }
        read_events(now);  // an earlier connection with the same descriptor may have ended
        if (local_place(file) != place_) {
            return;  // the connection was closed after the frame arrived
        }
        known = files_.emplace(inbound, file).first;
        if (const InboundId before = std::exchange(inbound_[file], inbound); before != 0) {
            forget(before);
        }
    }
    watch_.on_frame(known->second);
}

void ZmqListener::forget(InboundId inbound) {
    files_.erase(inbound);
    unix_.on_closed(inbound);
}

void ZmqListener::on_notice(const UnixNotice &notice, InboundId inbound, const TransportSink &sink) {
    if (notice.kind == UnixNotice::Kind::moved) {
        unix_.on_moved(inbound);
    } else if (notice.kind == UnixNotice::Kind::request && is_open(inbound) && sink.has_hello(inbound)) {
        if (const std::optional<UnixNotice> offer = unix_.offer(inbound, identity())) {
            reply(inbound, offer->write());
        }
    }
}

ConnectionWatch::Queries ZmqListener::queries(const TransportSink &sink) const {
    return {bytes_read,
            [this, &sink](int file) {
                const auto inbound = inbound_.find(file);
                return inbound != inbound_.end() && sink.has_hello(inbound->second);
            },
            activity_->readable()};
}

void ZmqListener::check_connections(Now now, TransportSink &sink) {
    free_files(sink);
    for (const auto &[file, reason] : watch_.check(now, queries(sink))) {
        sink.inbound_refused("a connection from " + remote_place(file) + ": " + reason);
        disconnect(file);
    }
}

// Closes connections if few files are left, so that no host can keep others from connecting.
void ZmqListener::free_files(TransportSink &sink) {
    const size_t most = open_files_high_watermark();
    const size_t open = few_files_ ? open_files() : 0;
    few_files_ = open >= most;
    if (!few_files_) {
        return;
    }
    sink.connections_refused(std::strerror(EMFILE));
    const auto group_of = [&](int file) -> std::optional<std::string> {
        const auto inbound = inbound_.find(file);
        if (inbound == inbound_.end() || !sink.has_hello(inbound->second)) {
            return "";
        }
        const std::string place = remote_place(file);
        return sink.is_of_member(inbound->second) ? std::nullopt : std::optional(place.substr(0, place.rfind(':')));
    };
    const std::vector<int> excess = watch_.choose_excess(std::min(open - most, watch_.size()) + 1, most / 8, group_of);
    for (const int file : excess) {
        watch_.closed(file);
        disconnect(file);
    }
    few_files_ = !excess.empty();
}

// The connection may already be closed, and its descriptor may belong to another file.
void ZmqListener::disconnect(int file) const {
    if (file != port_file_ && local_place(file) == place_) {
        shutdown(file, SHUT_RDWR);
    }
}

}  // namespace motet
