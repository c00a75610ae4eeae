#include "core/features/worker/channel.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>

#include "core/base/fork.h"
#include "core/features/worker/child_process.h"

namespace motet {

namespace {

// The arguments of sendmsg() and recvmsg() for a packet, and perhaps one file.
struct PacketHeader : msghdr {
    PacketHeader(char *data, size_t size, bool has_file) : msghdr{}, bytes{data, size} {
        msg_iov = &bytes;
        msg_iovlen = 1;
        msg_control = has_file ? control : nullptr;
        msg_controllen = has_file ? sizeof control : 0;
    }

    iovec bytes;
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
};

}  // namespace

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
bool Channel::send(const Packet &packet, int file) const {
    std::string bytes;
    for (const std::string &word : packet) {
        const auto size = static_cast<uint32_t>(word.size());
        bytes.append(reinterpret_cast<const char *>(&size), sizeof size).append(word);
    }
    PacketHeader header(bytes.data(), bytes.size(), file >= 0);
    if (cmsghdr *rights = CMSG_FIRSTHDR(&header)) {
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(sizeof file);
        std::memcpy(CMSG_DATA(rights), &file, sizeof file);
    }
    while (bytes.size() <= kMaxPacket) {
        const bool sent = sendmsg(descriptor(), &header, MSG_NOSIGNAL) >= 0;
        if (sent || errno != EINTR) {
            return sent;
        }
    }
    return false;
}

std::optional<Channel::Packet> Channel::receive(Descriptor *file) const {
    char buffer[kMaxPacket];
    PacketHeader header(buffer, sizeof buffer, file != nullptr);
    ssize_t received = recvmsg(descriptor(), &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (received < 0 && errno == ECONNRESET) {  // the other end has left packets unread; its own ones still follow
        received = recvmsg(descriptor(), &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    }
    if (received <= 0) {
        return received < 0 && (errno == EAGAIN || errno == EINTR) ? std::optional(Packet()) : std::nullopt;
    }
    if (const cmsghdr *rights = CMSG_FIRSTHDR(&header); file && rights && rights->cmsg_type == SCM_RIGHTS) {
        int number = -1;
        std::memcpy(&number, CMSG_DATA(rights), sizeof number);
        *file = Descriptor(number);
    }
    Packet packet;
    std::string_view rest(buffer, static_cast<size_t>(received));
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
