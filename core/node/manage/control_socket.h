// ControlSocket lets operators on this machine control a node through a local socket. Only the user of the node and
// root can use it: the socket has the mode 0600, and the kernel confirms the user of the other end. Each connection has
// one command: a line in, and "CODE LENGTH\n" and the text out.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "core/base/log.h"
#include "core/base/status.h"
#include "core/node/manage/control_service.h"

namespace motet {

class ControlSocket {
  public:
    using Answer = std::function<ControlReply(std::string_view line)>;

    // Listens at a path. Replaces a socket without a listener. Errors: BAD_VALUE (the path is not valid for a socket),
    // ADDRESS_IN_USE, IO, NO_THREAD.
    static Result<std::unique_ptr<ControlSocket>> open(const std::string &path, Answer answer, Logger &log);

    // Ends the present connection, and removes the socket.
    ~ControlSocket();

  private:
    ControlSocket(std::string path, Answer answer, Logger &log);
    Status listen();
    void serve();
    void converse(int client);
    bool is_welcome(int client);
    bool wait_for(int descriptor, short events, int64_t deadline_ms) const;

    const std::string path_;
    const Answer answer_;
    Logger &log_;
    int listener_ = -1;
    int stop_ = -1;  // an eventfd, readable when this object ends
    std::thread thread_;
};

// Sends a command to the node at a path. Errors: BAD_VALUE, NOT_FOUND (no node listens there), IO (not permitted, or
// not a node), TIMEOUT. The reply contains the errors of the command itself.
Result<ControlReply> control_call(const std::string &path, const std::string &command, Nanos timeout);

}  // namespace motet
