#include "core/remote/transport/socket_owners.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <span>
#include <sstream>
#include <string>
#include <sys/socket.h>

namespace motet {

bool SocketOwners::Endpoint::is_ipv4() const { return host[0] == 0 && host[1] == 0 && host[2] == htonl(0xffff); }

bool SocketOwners::Endpoint::is_loopback() const {
    return is_ipv4() ? ntohl(host[3]) >> 24 == IN_LOOPBACKNET : host == std::array<uint32_t, 4>{0, 0, 0, htonl(1)};
}

Descriptor SocketOwners::open_diagnosis() {
    return Descriptor(socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
}

// A kernel without the module tcp_diag answers as it does for a missing socket. So it must first find the listener.
SocketOwners::SocketOwners(int listener, Descriptor diagnosis)
    : listener_(endpoint_of(listener, End::own).value_or(Endpoint())), diagnosis_(std::move(diagnosis)) {
    if (!diagnose(diagnosis_.get(), listener_, {listener_.host, 0}).ok()) {
        diagnosis_ = Descriptor();
    }
}

std::optional<SocketOwners::Endpoint> SocketOwners::endpoint_of(int socket, End end) {
    sockaddr_storage place{};
    socklen_t size = sizeof place;
    if ((end == End::own ? getsockname : getpeername)(socket, reinterpret_cast<sockaddr *>(&place), &size) != 0) {
        return std::nullopt;
    }
    if (place.ss_family == AF_INET) {
        const auto &four = reinterpret_cast<const sockaddr_in &>(place);
        return Endpoint{{0, 0, htonl(0xffff), four.sin_addr.s_addr}, four.sin_port};
    }
    const auto &six = reinterpret_cast<const sockaddr_in6 &>(place);
    Endpoint found{.port = six.sin6_port};
    std::memcpy(found.host.data(), &six.sin6_addr, sizeof found.host);
    return place.ss_family == AF_INET6 ? std::optional(found) : std::nullopt;
}

Result<uid_t> SocketOwners::of_caller(int connection) const {
    const std::optional<Endpoint> caller = endpoint_of(connection, End::other);
    if (!caller || endpoint_of(connection, End::own) != listener_) {
        return Status(Code::CLOSED);
    }
    return diagnosis_.get() >= 0 ? diagnose(diagnosis_.get(), *caller, listener_) : search_tables(*caller, listener_);
}

Result<uid_t> SocketOwners::of_callee(int connection) {
    const std::optional<Endpoint> callee = endpoint_of(connection, End::other), own = endpoint_of(connection, End::own);
    if (!callee || !own || !callee->is_loopback()) {
        return Status(Code::CLOSED);
    }
    Result<uid_t> owner = diagnose(open_diagnosis().get(), *callee, *own);
    return owner.ok() ? std::move(owner) : search_tables(*callee, *own);
}

// The kernel has queued its answer when send() returns. If no connection has these addresses, it answers with a
// listener at the first one. And it shows a socket that its process has closed without an inode, often as one of root.
Result<uid_t> SocketOwners::diagnose(int diagnosis, const Endpoint &own, const Endpoint &other) {
    struct {
        nlmsghdr head;
        inet_diag_req_v2 body;
    } request{};
    request.head.nlmsg_len = sizeof request;
    request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
    request.head.nlmsg_flags = NLM_F_REQUEST;
    request.body.sdiag_family = own.is_ipv4() ? AF_INET : AF_INET6;
    request.body.sdiag_protocol = IPPROTO_TCP;
    request.body.idiag_states = UINT32_MAX;
    inet_diag_sockid &id = request.body.id;
    id.idiag_sport = own.port;
    id.idiag_dport = other.port;
    std::ranges::copy(std::span(own.host).last(own.is_ipv4() ? 1 : 4), id.idiag_src);
    std::ranges::copy(std::span(other.host).last(own.is_ipv4() ? 1 : 4), id.idiag_dst);
    std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);
    struct {
        nlmsghdr head;
        inet_diag_msg body;
    } answer{};  // the attributes behind it are cut off
    if (send(diagnosis, &request, sizeof request, 0) < 0 || recv(diagnosis, &answer, sizeof answer, MSG_DONTWAIT) < 0) {
        return Status(Code::IO, std::string("sock_diag: ") + std::strerror(errno));
    }
    if (answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY || answer.body.id.idiag_dport != other.port ||
        answer.body.idiag_inode == 0) {
        return Status(Code::CLOSED);
    }
    return uid_t{answer.body.idiag_uid};
}

// A table is read in pieces, and can skip a line if other sockets close meanwhile. So a miss is tried again.
Result<uid_t> SocketOwners::search_tables(const Endpoint &own, const Endpoint &other) {
    const auto text_of = [](const Endpoint &end, size_t words) {
        std::array<char, 40> text{};
        std::snprintf(text.data(), text.size(), "%08X%08X%08X%08X:%04X", end.host[0], end.host[1], end.host[2],
                      end.host[3], ntohs(end.port));
        return std::string(text.data() + 8 * (4 - words));
    };
    constexpr int kReads = 3;
    bool has_table = false;
    for (int read = 0; read < kReads; ++read) {
        for (const auto &[path, words] : {std::pair("/proc/self/net/tcp", 1u), {"/proc/self/net/tcp6", 4u}}) {
            const std::string wanted = ": " + text_of(own, words) + ' ' + text_of(other, words) + ' ';
            std::ifstream table(path);
            has_table = has_table || table.is_open();
            for (std::string line, skipped; (words == 4 || own.is_ipv4()) && getline(table, line);) {
                const size_t at = line.find(wanted);
                uid_t user = 0;
                uint64_t inode = 0;
                if (at != std::string::npos &&
                    std::istringstream(line.substr(at + wanted.size())) >> skipped >> skipped >> skipped >> skipped >>
                        user >> skipped >> inode &&
                    inode != 0) {
                    return user;
                }
            }
        }
    }
    return has_table ? Status(Code::CLOSED) : Status(Code::IO, "neither sock_diag nor /proc/self/net/tcp is available");
}

}  // namespace motet
