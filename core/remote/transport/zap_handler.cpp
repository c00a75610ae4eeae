#include "core/remote/transport/zap_handler.h"

#include <array>
#include <zmq.hpp>

#include "core/remote/transport/zmq_router.h"

namespace motet {

// The parts of a request, in their order.
namespace zap {
enum Part { route, delimiter, version, id, domain, address, routing_id, mechanism, credentials, parts };
}  // namespace zap

ZapHandler::ZapHandler(zmq::context_t &context)
    : socket_(std::make_unique<zmq::socket_t>(context, zmq::socket_type::router)) {
    socket_->set(zmq::sockopt::linger, 0);
    if (despite_signals([&] { return zmq_bind(socket_->handle(), "inproc://zeromq.zap.01"); }) != 0) {
        throw zmq::error_t();
    }
}

ZapHandler::~ZapHandler() = default;

void ZapHandler::guard(zmq::socket_t &listener) { listener.set(zmq::sockopt::zap_domain, "motet"); }

std::optional<ZapHandler::Request> ZapHandler::next() {
    if (!may_have_requests_) {
        return std::nullopt;
    }
    std::array<zmq::message_t, zap::parts> parts;
    size_t count = 0;
    for (bool more = true; more; ++count) {
        zmq::message_t part;
        if (!receive_part(*socket_, part)) {
            may_have_requests_ = false;
            return std::nullopt;
        }
        more = part.more();
        if (count < zap::parts) {
            parts[count] = std::move(part);
        }
    }
    const bool has_key = count == zap::parts && parts[zap::mechanism].to_string_view() == "CURVE";
    return Request{parts[zap::route].to_string(), parts[zap::id].to_string(), parts[zap::address].to_string(),
                   has_key ? parts[zap::credentials].to_string() : ""};
}

void ZapHandler::answer(const Request &request, const std::optional<std::string> &identity) {
    const auto send = [this](const std::string &part, int flags) {
        despite_signals([&] { return zmq_send(socket_->handle(), part.data(), part.size(), flags); });
    };
    for (const std::string &part : {request.route, std::string(), std::string("1.0"), request.id,
                                    std::string(identity ? "200" : "400"), std::string(), identity.value_or("")}) {
        send(part, ZMQ_SNDMORE);
    }
    send("", 0);
}

void ZapHandler::watch(IoLoop &loop) {
    int events = 0;
    size_t size = sizeof events;
    despite_signals([&] { return zmq_getsockopt(socket_->handle(), ZMQ_EVENTS, &events, &size); });
    may_have_requests_ = (events & ZMQ_POLLIN) != 0;
    loop.watch(socket_->get(zmq::sockopt::fd), may_have_requests_);
}

}  // namespace motet
