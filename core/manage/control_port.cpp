#include "core/manage/control_port.h"

#include <zmq.hpp>

#include "core/base/text.h"
#include "core/remote/guarded_file.h"
#include "core/remote/zmq_transport.h"

namespace motet {

namespace {

constexpr Nanos kOperatorConnectionTime = 10 * kSecond;
constexpr int64_t kMaxRemoteReply = 64 * 1024 * 1024;

// The events after which no reply arrives.
constexpr int kFinalEvents = ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;

Result<CurveKey> read_public_key(const std::string &path) {
    const Result<std::string> text = read_guarded_file(path, false);
    if (!text.ok()) {
        return Status(text.status().code(), text.status().message());
    }
    const std::optional<CurveKey> key = parse_key(text.value().substr(0, text.value().find('\n')));
    if (!key) {
        return Status(Code::BAD_VALUE, "\"" + path + "\" has no public key; expected a file NAME.key.pub");
    }
    return *key;
}

Status failure_of_event(const RemoteControl &target, const zmq::message_t &event) {
    uint16_t kind = 0;
    std::memcpy(&kind, event.data(), sizeof kind);
    const std::string prefix = "control port " + target.address + ": ";
    if (kind == ZMQ_EVENT_CONNECT_RETRIED) {
        return {Code::NOT_FOUND, prefix + "no node listens there"};
    }
    if (kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        return {Code::UNTRUSTED, prefix + "the key in \"" + target.key_file + "\" is not in control.operators-file"};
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

Result<std::unique_ptr<ControlPort>> ControlPort::open(const Config &config, ControlService service, Logger &log) {
    ZmqTransportSettings settings;
    settings.max_frame = 2 * kMaxControlCommand;
    settings.hello_timeout = kOperatorConnectionTime;
    settings.thread_name = "motet-operators";
    settings.shares_thread = false;  // a command can block
    settings.curve.enabled = true;
    settings.curve.key_file = config.text("remote.curve.key-file");
    settings.curve.list_setting = "control.operators-file";
    settings.curve.authorized_keys_file = config.text("control.operators-file");
    std::string host = config.text("control.host");
    for (const std::string &fallback : {config.text("remote.bind-host"), config.text("remote.host")}) {
        host = host.empty() ? fallback : host;
    }
    std::unique_ptr<ControlPort> port(new ControlPort(std::move(service), log));
    port->transport_ = std::make_unique<ZmqTransport>(settings, port->clock_);
    Result<uint16_t> bound = port->transport_->listen(host, static_cast<uint16_t>(config.integer("control.port")));
    const Status started = bound.ok() ? port->transport_->start(*port) : std::move(bound.status());
    if (!started.ok()) {
        return Status(started.code(), "the port for operators (control.host, control.port): " + started.message());
    }
    log.info("operators can connect to " + host + " at port " + std::to_string(bound.value()));
    return port;
}

ControlPort::~ControlPort() {
    if (transport_) {
        transport_->stop();
    }
}

void ControlPort::received(Bytes frame, InboundId inbound, ConnectionId) {
    const std::string_view command(reinterpret_cast<const char *>(frame.data()), frame.size());
    const ControlReply reply = answer(command, transport_->identity());
    ByteBuffer bytes;
    *bytes.extend(1) = static_cast<uint8_t>(-static_cast<int32_t>(reply.code));
    bytes.append({reinterpret_cast<const uint8_t *>(reply.text.data()), reply.text.size()});
    transport_->reply(inbound, std::move(bytes));
}

ControlReply ControlPort::answer(std::string_view command, const std::string &key) {
    // An operator has no address, so only the lines with "*" apply.
    const std::optional<Rights> rights = transport_->rights(key, Address(), Rights::client);
    const bool only_reads = ControlService::only_reads(command);
    const auto describe = [&key](std::string_view text) {
        return "\"" + printable(text) + "\" from the operator with the key " + key;
    };
    if (!rights || (rights != Rights::member && !only_reads)) {
        const std::string reason = rights ? "it may only read, because control.operators-file lists it as a client"
                                          : "control.operators-file does not list it with the address *";
        warn("refused " + describe(command.substr(0, 256)) + ": " + reason);
        return ControlService::refusal(command, {Code::UNTRUSTED, "the key " + key + " was refused: " + reason});
    }
    if (!only_reads) {
        log_.warning("control port: " + describe(command));  // all of it, or padding could hide it
    }
    return service_.answer(command);
}

void ControlPort::identities_read(const Status &status) {
    if (!status.ok()) {
        log_.error("control port: reading the keys again: " + status.message());
    }
}

void ControlPort::warn(const std::string &text) {
    if (const std::optional<std::string> more = log_.admit("refused operators", clock_.mono())) {
        log_.warning("control port: " + text + *more);
    }
}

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
