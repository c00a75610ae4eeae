// ZapHandler is the socket that ZeroMQ asks whether to admit a connection (ZAP, RFC 27). No frame arrives on that
// connection before the answer.
// Knows: the form of requests and answers. Must never know: which callers may connect.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/remote/transport/io_loop.h"

namespace zmq {
class context_t;
class socket_t;
}  // namespace zmq

namespace motet {

class ZapHandler {
  public:
    static constexpr int kMaxPerTurn = 256;  // requests, so that frames do not starve

    // A context has one handler, which must exist before a socket listens. Throws zmq::error_t.
    explicit ZapHandler(zmq::context_t &context);
    ~ZapHandler();

    // Makes a socket ask the handler. Must be called before it binds.
    static void guard(zmq::socket_t &listener);

    struct Request {
        std::string route;
        std::string id;
        std::string address;  // of the caller, without its port
        std::string key;      // that the caller has proved with CURVE; empty: none
    };
    std::optional<Request> next();

    // identity: see ZmqRouter::identity(); nothing refuses the connection.
    void answer(const Request &request, const std::optional<std::string> &identity);

    void watch(IoLoop &loop);

  private:
    std::unique_ptr<zmq::socket_t> socket_;
    bool may_have_requests_ = true;
};

}  // namespace motet
