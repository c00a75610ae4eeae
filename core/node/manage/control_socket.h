// ControlSocket lets operators on this machine control a node through a local socket. Only the user of the node and
// root can use it: the socket has the mode 0600, and the kernel confirms the user of the other end. A connection has
// one command: a line in, and "CODE LENGTH\n" and the text out.
//
// One thread answers these in turn, so they must be short. The command "session" instead keeps its connection for any
// number of further ones. It gets a thread of its own, because a call of a method must not hold up the health probes.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "core/base/descriptor.h"
#include "core/base/log.h"
#include "core/base/status.h"
#include "core/base/user.h"
#include "core/node/manage/control_service.h"

namespace motet {

class ControlSocket {
  public:
    // `who` names the user of the other end, as in store::Change.
    using Answer = std::function<ControlReply(std::string_view line, const std::string &who)>;
    struct Sessions {
        // Returns what answers the commands of one session. is_wanted: returns whether its operator still waits.
        std::function<Answer(std::function<bool()> is_wanted)> begin;  // empty: there are none
        size_t longest_command;                                        // a longer one arrives without its end
    };

    // Listens at a path. Replaces a socket without a listener. Errors: BAD_VALUE (the path is not valid for a socket),
    // ADDRESS_IN_USE, IO, NO_THREAD.
    static Result<std::unique_ptr<ControlSocket>> open(const std::string &path, Answer answer, Logger &log,
                                                       Sessions sessions = {});

    // Ends all connections, and removes the socket.
    ~ControlSocket();

  private:
    struct Session {
        std::thread thread;
        std::atomic<bool> has_ended = false;
    };

    ControlSocket(std::string path, Answer answer, Logger &log, Sessions sessions);
    Status listen();
    void serve();
    void converse(Descriptor client, const std::string &who);
    Status begin_session(Descriptor &client, const std::string &who);
    void serve_session(int client, const std::string &who);
    bool send_reply(int client, const ControlReply &reply);
    std::optional<uid_t> welcome_user(int client);
    bool wait_for(int descriptor, short events, int64_t deadline_ms) const;

    const std::string path_;
    const Answer answer_;
    Logger &log_;
    const Sessions sessions_;
    std::list<Session> running_;  // only for thread_
    Descriptor listener_;
    Descriptor stop_;  // an eventfd, readable when this object ends
    std::thread thread_;
};

// Sends a command to the node at a path. Errors: BAD_VALUE, NOT_FOUND (no node listens there), IO (not permitted, or
// not a node), TIMEOUT. The reply contains the errors of the command itself.
Result<ControlReply> control_call(const std::string &path, const std::string &command, Nanos timeout);

// The operator's side of a session. One thread at a time may use it.
class SocketSession {
  public:
    // Errors: those of control_call(), and QUEUE_FULL.
    static Result<std::unique_ptr<SocketSession>> open(const std::string &path, Nanos timeout);

    // Errors: BAD_VALUE (not one line), and TIMEOUT and OUTCOME_UNKNOWN, which end the session; NOT_FOUND after that.
    Result<ControlReply> call(const std::string &command, Nanos timeout);

  private:
    std::string path_;
    Descriptor node_;
};

}  // namespace motet
