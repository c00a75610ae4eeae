// ZmqContexts owns the contexts of ZeroMQ, and thus its threads. Large messages have a context of their own, so that
// no other lane waits for their thread. It has the usual priority: a lower one would starve beside a busy program.
//
// ZeroMQ ends the process if it cannot create a thread or an event queue. So this class first checks that enough
// threads and files are free.
// Knows: what ZeroMQ needs of the process. Must never know: sockets, frames.
#pragma once

#include <memory>

#include "core/base/status.h"
#include "core/local/message/wire.h"

namespace zmq {
class context_t;
}  // namespace zmq

namespace motet {

class ZmqContexts {
  public:
    ZmqContexts();
    ~ZmqContexts();

    // Creates the main context, for the listener and the lanes to a first peer. Errors: those of check_free(). Throws
    // zmq::error_t.
    Result<zmq::context_t *> open();

    // Returns the context for the sockets of a new lane. REQUIRES: open(). Throws zmq::error_t.
    zmq::context_t &for_lane(wire::Lane lane);

    // REQUIRES: all sockets are closed.
    void close();

  private:
    std::unique_ptr<zmq::context_t> main_;
    std::unique_ptr<zmq::context_t> large_;
};

}  // namespace motet
