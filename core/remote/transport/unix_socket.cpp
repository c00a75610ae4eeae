#include "core/remote/transport/unix_socket.h"

#include <cinttypes>
#include <cstddef>
#include <cstdio>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/fork.h"
#include "core/remote/transport/socket_info.h"

namespace motet {

namespace {

class AbstractName {
  public:
    explicit AbstractName(uint64_t uid)
        : length_(std::snprintf(address_.sun_path + 1, sizeof address_.sun_path - 1, "motet-%016" PRIx64, uid)) {}

    const sockaddr *get() const { return reinterpret_cast<const sockaddr *>(&address_); }
    socklen_t size() const { return static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + size_t(length_)); }

  private:
    sockaddr_un address_ = {AF_UNIX, {}};
    const int length_;
};

// ZeroMQ cannot work without free files, but a node can work without this socket. A new descriptor has the lowest free
// number.
Descriptor keep_if_spare(int number) {
    Descriptor file(number);
    if (number < 0 || static_cast<size_t>(number) >= open_files_high_watermark() / 2) {
        return Descriptor();
    }
    close_in_child(number);
    return file;
}

Descriptor new_unix_socket() { return keep_if_spare(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)); }

// Returns nothing unless the other end belongs to the user of this process.
std::optional<pid_t> peer_of_same_user(int socket) {
    constexpr uid_t kUnmapped = 65'534;  // how a user namespace shows all users that it does not contain
    ucred peer{};
    socklen_t size = sizeof peer;
    const bool same = getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == geteuid();
    return same && peer.uid != kUnmapped ? std::optional(peer.pid) : std::nullopt;
}

}  // namespace

Descriptor listen_unix(uint64_t uid) {
    const AbstractName name(uid);
    Descriptor file = new_unix_socket();
    const bool listens = bind(file.get(), name.get(), name.size()) == 0 && listen(file.get(), SOMAXCONN) == 0;
    return listens ? std::move(file) : Descriptor();
}

Descriptor connect_unix(uint64_t uid) {
    constexpr int kUnread = 512 * 1024;  // bytes; the kernel doubles this, and may allow less
    const AbstractName name(uid);
    Descriptor file = new_unix_socket();
    if (connect(file.get(), name.get(), name.size()) != 0 || !peer_of_same_user(file.get())) {
        return Descriptor();
    }
    setsockopt(file.get(), SOL_SOCKET, SO_SNDBUF, &kUnread, sizeof kUnread);
    return file;
}

std::optional<Descriptor> accept_unix(int listener) {
    const int number = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (number < 0) {
        return std::nullopt;
    }
    Descriptor file = keep_if_spare(number);
    return peer_of_same_user(file.get()) ? std::move(file) : Descriptor();
}

int process_id_of_peer(int socket) { return peer_of_same_user(socket).value_or(0); }

Descriptor process_of_peer(int socket) {
    constexpr long kPidfdOpen = 434;  // on all architectures; glibc 2.28 has no name for it
    const pid_t process = process_id_of_peer(socket);
    return process > 0 && process != getpid() ? keep_if_spare(static_cast<int>(syscall(kPidfdOpen, process, 0)))
                                              : Descriptor();
}

}  // namespace motet
