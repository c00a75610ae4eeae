#include "capi/plugins/http/plugin.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "capi/plugins/http/answers.h"
#include "capi/plugins/http/server.h"
#include "core/base/fork.h"
#include "core/base/text.h"

namespace motet::http {
namespace {

constexpr int kBacklog = 64;

std::string in_url(const std::string &host) { return host.find(':') == std::string::npos ? host : "[" + host + "]"; }

uint16_t port_of(int socket) {
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    getsockname(socket, reinterpret_cast<sockaddr *>(&own), &size);
    return ntohs(own.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6 &>(own).sin6_port
                                           : reinterpret_cast<sockaddr_in &>(own).sin_port);
}

// Listens at the first address of a host where this is possible. Returns its URL.
Result<std::string> listen_at(const std::string &host, const std::string &port, int &socket) {
    const std::string url = "http://" + in_url(host) + ":";
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    wanted.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
    addrinfo *found = nullptr;
    if (const int problem = getaddrinfo(host.c_str(), port.c_str(), &wanted, &found); problem != 0) {
        return Status(Code::BAD_ADDRESS, "http.host \"" + host + "\": " + gai_strerror(problem));
    }
    int error = 0;
    for (const addrinfo *at = found; at != nullptr; at = at->ai_next) {
        const int made = ::socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, at->ai_protocol);
        const int on = 1;  // a restarted node can use its port again
        (void)setsockopt(made, IPPROTO_TCP, TCP_USER_TIMEOUT, &kTcpMark, sizeof kTcpMark);
        if (made >= 0 && setsockopt(made, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
            bind(made, at->ai_addr, at->ai_addrlen) == 0 && listen(made, kBacklog) == 0) {
            socket = made;
            break;
        }
        error = errno;
        if (made >= 0) {
            close(made);
        }
    }
    freeaddrinfo(found);
    if (socket >= 0) {
        return url + std::to_string(port_of(socket));
    }
    return Status(error == EADDRINUSE ? Code::ADDRESS_IN_USE : Code::IO,
                  url + port + " (http.host, http.port): the HTTP server cannot listen there: " + std::strerror(error));
}

}  // namespace

Status serve(motet_system_t *system, Node &node) {
    const Config &config = node.system().config();
    const Access access(config.text("http.token-file"));
    if (Status status = access.check(); !status.ok()) {
        return status;
    }
    int socket = -1;
    const Result<std::string> url =
        listen_at(config.text("http.host"), std::to_string(config.integer("http.port")), socket);
    if (!url.ok()) {
        return {url.status().code(), without_secrets(url.status().message())};
    }
    std::shared_ptr<Server> server =
        Server::start(socket, [system, access](const Request &request) { return answer(system, access, request); });
    if (!server) {  // the socket is closed
        return {Code::NO_THREAD, "no thread can be started that answers at " + url.value()};
    }
    node.before_end([server = std::move(server)]() mutable { server.reset(); });
    node.system().log().info("HTTP server: listening at " + url.value());
    return {};
}

}  // namespace motet::http
