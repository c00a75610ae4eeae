#include "core/features/worker/channel.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>

#include "core/base/fork.h"
#include "core/features/worker/child_process.h"

namespace motet {

Status Channel::open(Channel &parent, Channel &worker) {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return io_error("cannot create a socket for the process", errno);
    }
    close_in_child(ends[0]);
    parent = Channel(Descriptor(ends[0]));
    worker = Channel(Descriptor(ends[1]));
    return {};
}

std::string Channel::identify(int descriptor) {
    struct stat file = {};
    return fstat(descriptor, &file) == 0 && S_ISSOCK(file.st_mode) ? std::to_string(file.st_ino) : std::string();
}

// Each word follows its size, which has four bytes in the order of this machine.
bool Channel::send(const Packet &packet) const {
    std::string bytes;
    for (const std::string &word : packet) {
        const auto size = static_cast<uint32_t>(word.size());
        bytes.append(reinterpret_cast<const char *>(&size), sizeof size).append(word);
    }
    return bytes.size() <= kMaxPacket &&
           ::send(descriptor(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

std::optional<Channel::Packet> Channel::receive() const {
    std::string buffer(kMaxPacket, '\0');
    const ssize_t received = recv(descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (received <= 0) {
        return received < 0 && (errno == EAGAIN || errno == EINTR) ? std::optional(Packet()) : std::nullopt;
    }
    Packet packet;
    std::string_view rest(buffer.data(), static_cast<size_t>(received));
    for (uint32_t size = 0; rest.size() >= sizeof size; rest.remove_prefix(sizeof size + size)) {
        std::memcpy(&size, rest.data(), sizeof size);
        if (size > rest.size() - sizeof size) {
            break;
        }
        packet.emplace_back(rest.substr(sizeof size, size));
    }
    return rest.empty() ? packet : Packet();
}

void Channel::end_stream() const { shutdown(descriptor(), SHUT_WR); }

}  // namespace motet
