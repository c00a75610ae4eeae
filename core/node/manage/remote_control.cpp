#include "core/node/manage/remote_control.h"

#include <algorithm>
#include <cstring>
#include <zmq.hpp>

#include "core/base/clock.h"
#include "core/remote/keys/curve_key.h"

namespace motet {

namespace {

constexpr int64_t kMaxRemoteReply = 64 * 1024 * 1024;

// The events after which no reply arrives.
constexpr int kFinalEvents = ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;

Status failure_of_event(const RemoteControl &target, const zmq::message_t &event) {
    uint16_t kind = 0;
    std::memcpy(&kind, event.data(), sizeof kind);
    const std::string prefix = "control port " + target.address + ": ";
    if (kind == ZMQ_EVENT_CONNECT_RETRIED) {
        return {Code::NOT_FOUND, prefix + "no node listens there"};
    }
    if (kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        return {Code::UNTRUSTED, prefix + "the key in \"" + target.key_file +
                                     "\" is not in control.operators-file, or this is not the control.port"};
    }
    return {Code::UNTRUSTED, prefix + "the connection was closed; is \"" + target.node_key_file +
                                 "\" the public key of this node, and is this its control.port?"};
}

// Throws the errors of ZeroMQ.
Result<ControlReply> await_reply(const RemoteControl &target, zmq::socket_t &node, zmq::socket_t &events,
                                 Nanos timeout) {
    const SystemClock clock;
    const Nanos began = clock.mono();
    zmq_pollitem_t waiting[] = {{node.handle(), 0, ZMQ_POLLIN, 0}, {events.handle(), 0, ZMQ_POLLIN, 0}};
    for (Nanos left = timeout; left > 0; left = timeout - (clock.mono() - began)) {
        (void)zmq_poll(waiting, 2, std::min<Nanos>(left / kMillisecond + 1, INT32_MAX));
        zmq::message_t event;
        zmq::message_t reply;
        const bool has_ended = events.recv(event, zmq::recv_flags::dontwait).has_value();
        if (node.recv(reply, zmq::recv_flags::dontwait) && !reply.empty()) {  // it can precede the event
            return ControlReply{static_cast<Code>(-*reply.data<uint8_t>()), reply.to_string().substr(1)};
        }
        if (has_ended) {
            return failure_of_event(target, event);
        }
    }
    return Status(Code::TIMEOUT, "control port " + target.address + ": no answer within " +
                                     std::to_string(timeout / kMillisecond) + " ms");
}

}  // namespace

Result<ControlReply> RemoteControl::call(const std::string &command, Nanos timeout) const {
    if (Status valid = check_control_command(command); !valid.ok()) {
        return valid;
    }
    Result<CurveKeyPair> own = CurveKeyPair::read(key_file);
    Result<CurveKey> expected = read_public_key(node_key_file);
    if (!own.ok() || !expected.ok()) {
        return std::move(own.ok() ? expected.status() : own.status());
    }
    try {
        zmq::context_t context;
        context.set(zmq::ctxopt::blocky, 0);
        zmq::socket_t node(context, zmq::socket_type::dealer);
        zmq::socket_t events(context, zmq::socket_type::pair);
        if (zmq_socket_monitor(node.handle(), "inproc://events", kFinalEvents) != 0) {
            throw zmq::error_t();
        }
        events.connect("inproc://events");
        node.set(zmq::sockopt::ipv6, address.starts_with('['));
        node.set(zmq::sockopt::maxmsgsize, kMaxRemoteReply);
        node.set(zmq::sockopt::curve_serverkey, zmq::buffer(expected.value()));
        node.set(zmq::sockopt::curve_publickey, zmq::buffer(own.value().open));
        node.set(zmq::sockopt::curve_secretkey, zmq::buffer(own.value().secret));
        if (zmq_connect(node.handle(), ("tcp://" + address).c_str()) != 0) {
            return Status(Code::BAD_ADDRESS, "control port \"" + address + "\": expected host:port");
        }
        (void)node.send(zmq::buffer(command), zmq::send_flags::dontwait);
        Result<ControlReply> reply = await_reply(*this, node, events, timeout);
        (void)zmq_socket_monitor(node.handle(), nullptr, 0);  // ZeroMQ would block on an event without a reader
        return reply;
    } catch (const zmq::error_t &error) {
        return Status(Code::TRANSPORT, "control port " + address + ": " + error.what());
    }
}

}  // namespace motet
