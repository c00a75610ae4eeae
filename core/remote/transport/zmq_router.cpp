#include "core/remote/transport/zmq_router.h"

#include <cerrno>
#include <cstring>
#include <sys/epoll.h>
#include <zmq.hpp>

#include "core/base/fork.h"
#include "core/base/host.h"

namespace motet {

namespace {

constexpr size_t kMaxBytesPerTurn = size_t{256} * 1024;

// TCP closes a connection if its data are not acknowledged for this long. That does not mean that the peer has failed.
constexpr int kUnacknowledgedMs = kTcpMark;

// ZeroMQ checks the size of a frame before it decrypts it. CURVE adds the name of a command, a nonce, the code that
// authenticates the frame, and its flags. Source: RFC 26 of ZeroMQ, CurveZMQ.
constexpr size_t kCurveOverhead = 8 + 8 + 16 + 1;

void release_frame(void *, void *frame) { static_cast<SharedBytes *>(frame)->release(); }

bool has_input(zmq::socket_t &socket) {
    int events = 0;
    size_t size = sizeof events;
    despite_signals([&] { return zmq_getsockopt(socket.handle(), ZMQ_EVENTS, &events, &size); });
    return (events & ZMQ_POLLIN) != 0;
}

}  // namespace

std::string tcp_endpoint(const std::string &numeric_host, uint16_t port) {
    return "tcp://" + (is_ipv6(numeric_host) ? "[" + numeric_host + "]" : numeric_host) + ":" + std::to_string(port);
}

bool receive_part(zmq::socket_t &socket, zmq::message_t &part) {
    return despite_signals([&] { return zmq_msg_recv(part.handle(), socket.handle(), ZMQ_DONTWAIT); }) >= 0;
}

void connect_monitor(zmq::socket_t &socket, zmq::socket_t &monitor, const std::string &name, int events) {
    const std::string endpoint = "inproc://" + name;
    if (despite_signals([&] { return zmq_socket_monitor(socket.handle(), endpoint.c_str(), events); }) != 0 ||
        despite_signals([&] { return zmq_connect(monitor.handle(), endpoint.c_str()); }) != 0) {
        throw zmq::error_t();
    }
}

ZmqRouter::ZmqRouter(zmq::context_t &context, const ZmqTransportSettings &settings, const std::string &name, int events)
    : socket_(std::make_unique<zmq::socket_t>(context, zmq::socket_type::router)),
      monitor_(std::make_unique<zmq::socket_t>(context, zmq::socket_type::pair)) {
    socket_->set(zmq::sockopt::linger, 0);
    socket_->set(zmq::sockopt::router_mandatory, true);
    socket_->set(zmq::sockopt::maxmsgsize,
                 static_cast<int64_t>(settings.max_frame + (settings.curve.enabled ? kCurveOverhead : 0)));
    socket_->set(zmq::sockopt::sndhwm, settings.max_queued_frames);
    socket_->set(zmq::sockopt::rcvhwm, settings.max_queued_frames);
    socket_->set(zmq::sockopt::tcp_maxrt, kUnacknowledgedMs);
    monitor_->set(zmq::sockopt::linger, 0);
    connect_monitor(*socket_, *monitor_, name, events);
}

// A thread of ZeroMQ would block on an event that no socket receives.
ZmqRouter::~ZmqRouter() { zmq_socket_monitor(socket_->handle(), nullptr, 0); }

int ZmqRouter::send(Bytes route, const Ptr<SharedBytes> &frame) {
    void *const handle = socket().handle();
    // If a send fails, it fails at the first part.
    if (despite_signals([&] { return zmq_send(handle, route.data(), route.size(), ZMQ_SNDMORE | ZMQ_DONTWAIT); }) < 0) {
        return errno;
    }
    zmq_msg_t message;
    const Bytes bytes = frame->view();
    zmq_msg_init_data(&message, const_cast<uint8_t *>(bytes.data()), bytes.size(), release_frame, Ptr(frame).detach());
    if (despite_signals([&] { return zmq_msg_send(&message, handle, ZMQ_DONTWAIT); }) < 0) {
        zmq_msg_close(&message);
    }
    return 0;
}

bool ZmqRouter::receive(const std::function<void(Bytes route, Bytes frame)> &each) {
    size_t taken = 0;
    for (int i = 0; may_have_frames_ && i < kMaxPerTurn && taken < kMaxBytesPerTurn; ++i) {
        zmq::message_t route;
        zmq::message_t frame;
        if (!receive_part(*socket_, route)) {
            may_have_frames_ = false;
            break;
        }
        bool more = route.more();
        size_t parts = 0;
        while (more && receive_part(*socket_, frame)) {
            more = frame.more();
            ++parts;
        }
        const Bytes bytes = parts == 1 ? Bytes(frame.data<uint8_t>(), frame.size()) : Bytes();
        taken += bytes.size();
        receiving_ = &frame;
        each({route.data<uint8_t>(), route.size()}, bytes);
        receiving_ = nullptr;
    }
    return !may_have_frames_;
}

int ZmqRouter::source() const { return zmq_msg_get(receiving_->handle(), ZMQ_SRCFD); }

std::string ZmqRouter::identity() const {
    const char *user = receiving_ == nullptr ? nullptr : zmq_msg_gets(receiving_->handle(), "User-Id");
    return user == nullptr ? std::string() : user;
}

std::optional<ZmqRouter::Event> ZmqRouter::next_event() {
    zmq::message_t numbers;
    zmq::message_t endpoint;
    may_have_events_ = receive_part(*monitor_, numbers) && receive_part(*monitor_, endpoint);
    if (!may_have_events_) {
        return std::nullopt;
    }
    Event event{.endpoint = endpoint.to_string()};
    std::memcpy(&event.kind, numbers.data(), sizeof event.kind);
    std::memcpy(&event.value, numbers.data<uint8_t>() + sizeof event.kind, sizeof event.value);
    return event;
}

bool ZmqRouter::has_frames() {
    may_have_frames_ = may_have_frames_ && has_input(*socket_);
    return may_have_frames_;
}

void ZmqRouter::share(IoLoop &loop) {
    shared_ = loop.add(socket_->get(zmq::sockopt::fd), EPOLLIN, [this] { may_have_frames_ = true; });
}

void ZmqRouter::watch(IoLoop &loop) {
    has_frames();
    may_have_events_ = may_have_events_ && has_input(*monitor_);
    loop.watch(shared_ ? -1 : socket_->get(zmq::sockopt::fd), may_have_frames_);
    loop.watch(monitor_->get(zmq::sockopt::fd), may_have_events_);
}

}  // namespace motet
