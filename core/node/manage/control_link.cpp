#include "core/node/manage/control_link.h"

#include <algorithm>
#include <cstring>
#include <zmq.hpp>

#include "core/base/clock.h"
#include "core/remote/transport/zmq_router.h"

namespace motet {

struct ControlLink::Sockets {
    zmq::context_t context;
    zmq::socket_t node{context, zmq::socket_type::dealer};
    zmq::socket_t events{context, zmq::socket_type::pair};
};

ControlLink::ControlLink() : sockets_(std::make_unique<Sockets>()) {}

// ZeroMQ would block on an event without a reader.
ControlLink::~ControlLink() { (void)zmq_socket_monitor(sockets_->node.handle(), nullptr, 0); }

Result<std::unique_ptr<ControlLink>> ControlLink::open(const std::string &endpoint, const CurveKeyPair &own,
                                                       const std::optional<CurveKey> &expected) {
    constexpr int64_t kMaxLinkReply = int64_t{1} << 30;
    constexpr int kFinalEvents = ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
    try {
        std::unique_ptr<ControlLink> link(new ControlLink);
        zmq::socket_t &node = link->sockets_->node;
        node.set(zmq::sockopt::linger, 0);
        link->sockets_->events.set(zmq::sockopt::linger, 0);
        connect_monitor(node, link->sockets_->events, "events", kFinalEvents);
        node.set(zmq::sockopt::ipv6, endpoint.starts_with("tcp://["));
        node.set(zmq::sockopt::maxmsgsize, kMaxLinkReply);
        node.set(zmq::sockopt::sndhwm, 0);  // it has one command at most
        node.set(zmq::sockopt::reconnect_ivl, INT32_MAX / 4);
        if (expected) {
            node.set(zmq::sockopt::curve_serverkey, zmq::buffer(*expected));
            node.set(zmq::sockopt::curve_publickey, zmq::buffer(own.open));
            node.set(zmq::sockopt::curve_secretkey, zmq::buffer(own.secret));
        }
        if (despite_signals([&] { return zmq_connect(node.handle(), endpoint.c_str()); }) != 0) {
            return Status(Code::BAD_ADDRESS, "expected host:port");
        }
        return link;
    } catch (const zmq::error_t &error) {
        return Status(Code::TRANSPORT, error.what());
    }
}

void ControlLink::send(Bytes frame) {
    despite_signals([&] { return zmq_send(sockets_->node.handle(), frame.data(), frame.size(), ZMQ_DONTWAIT); });
}

Result<ControlReply> ControlLink::receive(Nanos timeout) {
    const SystemClock clock;
    const Nanos began = clock.mono();
    void *const node = sockets_->node.handle(), *const events = sockets_->events.handle();
    zmq_pollitem_t waiting[] = {{node, 0, ZMQ_POLLIN, 0}, {events, 0, ZMQ_POLLIN, 0}};
    for (Nanos left = timeout; left >= 0; left = timeout - (clock.mono() - began) - 1) {
        (void)zmq_poll(waiting, 2, std::min<Nanos>((left + kMillisecond - 1) / kMillisecond, INT32_MAX));
        zmq::message_t event;
        if (ended_ == Code::OK && receive_part(sockets_->events, event)) {
            uint16_t kind = 0;
            std::memcpy(&kind, event.data(), sizeof kind);
            ended_ = kind == ZMQ_EVENT_CONNECT_RETRIED         ? Code::NOT_FOUND
                     : kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH ? Code::UNTRUSTED
                                                               : Code::CLOSED;
        }
        if (zmq::message_t reply; receive_part(sockets_->node, reply) && !reply.empty()) {  // it can precede the event
            return ControlReply{static_cast<Code>(-*reply.data<uint8_t>()), reply.to_string().substr(1)};
        }
        if (ended_ != Code::OK) {
            return Status(ended_);
        }
    }
    return Status(Code::TIMEOUT);
}

}  // namespace motet
