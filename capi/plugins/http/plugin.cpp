#include "capi/plugins/http/plugin.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <exception>

#include "capi/plugins/http/server.h"

namespace motet::http {
namespace {

constexpr int kBacklog = 64;

// A value of TCP_USER_TIMEOUT, in milliseconds. In a forked child, the engine closes sockets with this value, so that
// the child does not keep the port. See core/base/fork.h.
constexpr int kCloseInChild = 60'007;

struct Outcome {
    int32_t code = MOTET_OK;
    std::string text;  // the address, or the reason for the failure
};

std::string in_url(const std::string &host) { return host.find(':') == std::string::npos ? host : "[" + host + "]"; }

uint16_t port_of(int socket) {
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    getsockname(socket, reinterpret_cast<sockaddr *>(&own), &size);
    return ntohs(own.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6 &>(own).sin6_port
                                           : reinterpret_cast<sockaddr_in &>(own).sin_port);
}

// Listens at the first address of a host where this is possible.
Outcome listen_at(const std::string &host, const std::string &port, int &socket) {
    const std::string url = "http://" + in_url(host) + ":";
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    wanted.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
    addrinfo *found = nullptr;
    if (const int problem = getaddrinfo(host.c_str(), port.c_str(), &wanted, &found); problem != 0) {
        return {MOTET_E_BAD_ADDRESS, "http.host \"" + host + "\": " + gai_strerror(problem)};
    }
    int error = 0;
    for (const addrinfo *at = found; at != nullptr; at = at->ai_next) {
        const int made = ::socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, at->ai_protocol);
        const int on = 1;  // a restarted node can use its port again
        (void)setsockopt(made, IPPROTO_TCP, TCP_USER_TIMEOUT, &kCloseInChild, sizeof kCloseInChild);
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
        return {MOTET_OK, url + std::to_string(port_of(socket))};
    }
    return {error == EADDRINUSE ? MOTET_E_ADDRESS_IN_USE : MOTET_E_IO,
            url + port + " (http.host, http.port): the HTTP server cannot listen there: " + std::strerror(error)};
}

Outcome begin(motet_system_t *system, motet_config_t *config, void **server) {
    int socket = -1;
    Outcome outcome = listen_at(motet_config_get(config, "http.host"), motet_config_get(config, "http.port"), socket);
    if (outcome.code != MOTET_OK) {
        return outcome;
    }
    std::unique_ptr<Server> started =
        Server::start(socket, [system](std::string_view path) { return answer(system, path); });
    if (!started) {  // the socket is closed
        return {MOTET_E_NO_THREAD, "no thread can be started that answers at " + outcome.text};
    }
    *server = started.release();
    return outcome;
}

}  // namespace
}  // namespace motet::http

int32_t motet_http_begin(motet_system_t *system, motet_config_t *config, void **server, char *text, size_t capacity) {
    motet::http::Outcome outcome{MOTET_E_NO_MEMORY, ""};
    try {
        outcome = motet::http::begin(system, config, server);
    } catch (const std::exception &) {
    }
    std::snprintf(text, capacity, "%s", outcome.text.c_str());
    return outcome.code;
}

void motet_http_end(void *server) { delete static_cast<motet::http::Server *>(server); }
