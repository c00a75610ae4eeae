#include "core/remote/transport/socket_info.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <filesystem>
#include <iterator>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "core/base/descriptor.h"

namespace motet {

std::string describe_lack_of_files() {
    const Descriptor probe(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    return probe.get() < 0 && errno == EMFILE
               ? ": this process has too many open files; close some, or raise its limit (ulimit -n)"
               : "";
}

size_t open_files_high_watermark() {
    constexpr rlim_t kMaxReserve = 64;
    rlimit limit{};
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur - std::min(kMaxReserve, limit.rlim_cur / 8)
                                                 : SIZE_MAX;
}

size_t open_files() {
    std::error_code error;
    const std::filesystem::directory_iterator files("/proc/self/fd", error);
    return error ? SIZE_MAX : static_cast<size_t>(std::distance(begin(files), end(files)));
}

std::string local_place(int socket) {
    sockaddr_storage place{};
    socklen_t size = sizeof place;
    if (getsockname(socket, reinterpret_cast<sockaddr *>(&place), &size) != 0) {
        return {};
    }
    switch (place.ss_family) {
    case AF_INET:
        return std::to_string(reinterpret_cast<const sockaddr_in &>(place).sin_port);
    case AF_INET6:
        return std::to_string(reinterpret_cast<const sockaddr_in6 &>(place).sin6_port);
    default:
        return reinterpret_cast<const sockaddr_un &>(place).sun_path;
    }
}

std::optional<uint64_t> bytes_read(int socket) {
    tcp_info info{};
    socklen_t size = sizeof info;
    int unread = 0;
    if (getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || ioctl(socket, SIOCINQ, &unread) != 0) {
        return std::nullopt;
    }
    return info.tcpi_bytes_received - std::min<uint64_t>(info.tcpi_bytes_received, static_cast<uint64_t>(unread));
}

bool is_tcp_lossless(int socket) {
    constexpr uint8_t kEstablished = 1;  // TCP_ESTABLISHED, whose header conflicts with that of tcp_info
    tcp_info info{};
    socklen_t size = sizeof info;
    return getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_state == kEstablished &&
           info.tcpi_retransmits == 0;
}

std::string remote_place(int socket) {
    sockaddr_storage place{};
    socklen_t size = sizeof place;
    std::array<char, INET6_ADDRSTRLEN> host{};
    if (getpeername(socket, reinterpret_cast<sockaddr *>(&place), &size) == 0) {
        if (place.ss_family == AF_INET) {
            const auto &four = reinterpret_cast<const sockaddr_in &>(place);
            inet_ntop(AF_INET, &four.sin_addr, host.data(), host.size());
            return std::string(host.data()) + ":" + std::to_string(ntohs(four.sin_port));
        }
        if (place.ss_family == AF_INET6) {
            const auto &six = reinterpret_cast<const sockaddr_in6 &>(place);
            inet_ntop(AF_INET6, &six.sin6_addr, host.data(), host.size());
            return "[" + std::string(host.data()) + "]:" + std::to_string(ntohs(six.sin6_port));
        }
    }
    return "this machine";
}

}  // namespace motet
