#include "capi/plugins/http/server.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <exception>
#include <system_error>

namespace motet::http {
namespace {

using namespace std::chrono_literals;

constexpr unsigned kMostConnections = 256;
constexpr unsigned kMostOfAddress = 16;
constexpr size_t kConnectionMemory = 1 << 14;        // for a request
constexpr std::chrono::seconds kPatience = 10s;      // for a request to arrive, and its answer to be read
constexpr std::chrono::milliseconds kLook = 1s;      // between checks of the time while there are connections
constexpr std::chrono::milliseconds kPause = 100ms;  // if no connection can be accepted

MHD_Result send(MHD_Connection *connection, const Answer &answer, const char *allowed = nullptr) {
    MHD_Response *response = MHD_create_response_from_buffer(answer.body.size(), const_cast<char *>(answer.body.data()),
                                                             MHD_RESPMEM_MUST_COPY);
    if (response == nullptr) {
        return MHD_NO;
    }
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer.type);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    if (allowed != nullptr) {
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, allowed);
    }
    const MHD_Result sent = MHD_queue_response(connection, static_cast<unsigned>(answer.status), response);
    MHD_destroy_response(response);
    return sent;
}

}  // namespace

std::unique_ptr<Server> Server::start(int socket, Answering answering) {
    std::unique_ptr<Server> server(new Server(std::move(answering)));
    return server->begin(socket) ? std::move(server) : nullptr;
}

bool Server::begin(int socket) {
    wake_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    daemon_ = MHD_start_daemon(MHD_USE_EPOLL, 0, nullptr, nullptr, serve, this, MHD_OPTION_LISTEN_SOCKET, socket,
                               MHD_OPTION_CONNECTION_LIMIT, kMostConnections, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
                               kMostOfAddress, MHD_OPTION_CONNECTION_MEMORY_LIMIT, kConnectionMemory,
                               MHD_OPTION_NOTIFY_CONNECTION, connected, this, MHD_OPTION_NOTIFY_COMPLETED, answered,
                               this, MHD_OPTION_END);
    if (daemon_ == nullptr || wake_ < 0) {
        return false;
    }
    try {
        thread_ = std::thread([this] { run(); });
    } catch (const std::system_error &) {
    }
    return thread_.joinable();
}

Server::~Server() {
    if (thread_.joinable()) {
        eventfd_write(wake_, 1);
        thread_.join();
    }
    if (daemon_ != nullptr) {
        MHD_stop_daemon(daemon_);
    }
    if (wake_ >= 0) {
        close(wake_);
    }
}

void Server::run() {
    const int events = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    pollfd waiting[2] = {{wake_, POLLIN, 0}, {events, POLLIN, 0}};
    while (waiting[0].revents == 0) {
        const int ready = poll(waiting, 2, wait_time());
        moved_ = false;
        MHD_run(daemon_);
        close_late();
        if (ready > 0 && since_.empty() && !moved_) {  // a client waits, but the process has no free descriptor
            poll(waiting, 1, static_cast<int>(kPause.count()));
        }
    }
}

// Returns the time until the next check in milliseconds; negative: no limit.
int Server::wait_time() const {
    MHD_UNSIGNED_LONG_LONG soon = 0;
    const bool due = MHD_get_timeout(daemon_, &soon) == MHD_YES;
    const auto look = static_cast<MHD_UNSIGNED_LONG_LONG>(kLook.count());
    return due || !since_.empty() ? static_cast<int>(due ? std::min(soon, look) : look) : -1;
}

// Otherwise, clients that send single bytes could block others.
void Server::close_late() {
    const Clock::time_point latest = Clock::now() - kPatience;
    for (const auto &[connection, since] : since_) {
        if (since <= latest) {
            shutdown(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd, SHUT_RDWR);
        }
    }
}

void Server::connected(void *server, MHD_Connection *connection, void **, MHD_ConnectionNotificationCode what) {
    Server &self = *static_cast<Server *>(server);
    self.moved_ = true;
    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        self.since_[connection] = Clock::now();
    } else {
        self.since_.erase(connection);
    }
}

void Server::answered(void *server, MHD_Connection *connection, void **, MHD_RequestTerminationCode) {
    auto &since = static_cast<Server *>(server)->since_;
    if (const auto found = since.find(connection); found != since.end()) {
        found->second = Clock::now();
    }
}

// Called when the head of a request has arrived, and again for its body and its end. MHD_NO closes the connection.
MHD_Result Server::serve(void *server, MHD_Connection *connection, const char *path, const char *method, const char *,
                         const char *, size_t *body, void **seen) {
    try {
        const std::string_view asked = method;
        if (asked != MHD_HTTP_METHOD_GET && asked != MHD_HTTP_METHOD_HEAD) {
            return send(connection,
                        {MHD_HTTP_METHOD_NOT_ALLOWED, "only GET and HEAD are allowed; a node is controlled "
                                                      "by its program, or by the command motet\n"},
                        "GET, HEAD");
        }
        if (*seen == nullptr || *body != 0) {
            *seen = server;
            *body = 0;
            return MHD_YES;
        }
        return send(connection, static_cast<Server *>(server)->answering_(path));
    } catch (const std::exception &) {  // no memory
        return MHD_NO;
    }
}

}  // namespace motet::http
