// ZmqRouter is a ROUTER socket of ZeroMQ with its monitor, which reports connections that begin and end. A route is the
// name of one connection of the socket.
//
// The descriptor of a ZeroMQ socket signals only what arrives after the last call on the socket, even if that was a
// send. So a socket that was used is queried before the loop waits.
#pragma once

#include <cerrno>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/shared_bytes.h"
#include "core/remote/transport/io_loop.h"
#include "core/remote/transport/zmq_settings.h"

namespace zmq {
class context_t;
class message_t;
class socket_t;
}  // namespace zmq

namespace motet {

// Returns the endpoint of ZeroMQ for a TCP port.
std::string tcp_endpoint(const std::string &numeric_host, uint16_t port);

// A signal can interrupt a call of ZeroMQ on a thread of the program, even if the call does not wait.
template <typename Call> int despite_signals(const Call &call) {
    int result;
    do {
        result = call();
    } while (result < 0 && errno == EINTR);
    return result;
}

// Takes the next part of a message. Returns false if none waits.
bool receive_part(zmq::socket_t &socket, zmq::message_t &part);

// Lets a PAIR socket receive the events of another one. name: unique in the context. events: the ZMQ_EVENT_* to report,
// but none that the calling thread causes, since a signal can tear those apart. Throws zmq::error_t.
void connect_monitor(zmq::socket_t &socket, zmq::socket_t &monitor, const std::string &name, int events);

class ZmqRouter {
  public:
    // The most frames or events that one socket delivers in a turn, so that other sockets and sending do not starve.
    static constexpr int kMaxPerTurn = 256;

    // name, events: see connect_monitor(). Throws zmq::error_t.
    ZmqRouter(zmq::context_t &context, const ZmqTransportSettings &settings, const std::string &name, int events);
    ~ZmqRouter();

    // For options, bind and connect.
    zmq::socket_t &socket() {
        may_have_frames_ = true;
        return *socket_;
    }

    // Returns 0 or an errno.
    int send(Bytes route, const Ptr<SharedBytes> &frame);

    // Calls each for the frames that wait, up to a limit. A message of several parts counts as an empty frame. Returns
    // whether no frame is left.
    bool receive(const std::function<void(Bytes route, Bytes frame)> &each);

    // During receive(): the descriptor of the frame's connection; the identity that the peer has proved on it, or an
    // empty string.
    int source() const;
    std::string identity() const;

    struct Event {
        uint16_t kind = 0;  // ZMQ_EVENT_*
        int32_t value = 0;  // usually a descriptor
        std::string endpoint;
    };
    bool may_have_events() const { return may_have_events_; }
    std::optional<Event> next_event();

    // Returns whether frames have arrived since the last wait, if the socket was used in that time.
    bool has_frames();

    // Lets a frame cause a turn on any thread that waits for input. Otherwise it wakes the thread of the loop.
    void share(IoLoop &loop);

    void watch(IoLoop &loop);

  private:
    std::unique_ptr<zmq::socket_t> socket_;
    std::unique_ptr<zmq::socket_t> monitor_;
    bool may_have_frames_ = true;  // false from an empty read until the next use or signal
    bool may_have_events_ = true;
    bool shared_ = false;
    const zmq::message_t *receiving_ = nullptr;
};

}  // namespace motet
