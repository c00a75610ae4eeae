#include "core/remote/transport/listening_socket.h"

#include <arpa/inet.h>
#include <cerrno>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/assertion.h"

namespace motet {

// It does not block, because two listeners of ZeroMQ share it for a moment when the node changes its key.
template <typename Place> static Descriptor listen_at_place(const Place &place) {
    constexpr int kBacklog = 100, kOn = 1, kOff = 0;
    const auto *generic = reinterpret_cast<const sockaddr *>(&place);
    Descriptor file(socket(generic->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const bool listens = file.get() >= 0 && setsockopt(file.get(), SOL_SOCKET, SO_REUSEADDR, &kOn, sizeof kOn) == 0 &&
                         (generic->sa_family != AF_INET6 ||
                          setsockopt(file.get(), IPPROTO_IPV6, IPV6_V6ONLY, &kOff, sizeof kOff) == 0) &&
                         bind(file.get(), generic, sizeof place) == 0 && listen(file.get(), kBacklog) == 0;
    return listens ? std::move(file) : Descriptor();
}

Descriptor listen_at_port(const std::string &host, uint16_t port) {
    if (host == "*") {
        Descriptor both = listen_at_port("::", port);
        return both.get() < 0 && errno == EAFNOSUPPORT ? listen_at_port("0.0.0.0", port) : std::move(both);
    }
    sockaddr_in four{};
    four.sin_family = AF_INET;
    four.sin_port = htons(port);
    if (inet_pton(AF_INET, host.c_str(), &four.sin_addr) == 1) {
        return listen_at_place(four);
    }
    sockaddr_in6 six{};
    six.sin6_family = AF_INET6;
    six.sin6_port = htons(port);
    errno = EADDRNOTAVAIL;
    return inet_pton(AF_INET6, host.c_str(), &six.sin6_addr) == 1 ? listen_at_place(six) : Descriptor();
}

Descriptor listen_at_path(const std::string &path) {
    sockaddr_un place{};
    MOTET_ASSERT(path.size() < sizeof place.sun_path);
    place.sun_family = AF_UNIX;
    path.copy(place.sun_path, sizeof place.sun_path - 1);
    unlink(path.c_str());
    return listen_at_place(place);
}

}  // namespace motet
