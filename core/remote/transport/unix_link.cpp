#include "core/remote/transport/unix_link.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "core/base/assertion.h"
#include "core/remote/transport/unix_socket.h"

namespace motet {

void UnixLink::on_offer(const Address &peer, const UnixNotice &offer) {
    if (state_ != State::requested) {
        return;
    }
    const int file = socket_.emplace(loop_, connect_unix(offer.uid)).get();
    peer_ = {peer, offer.uid};
    // The admission follows this call. So it shows that the number of the process had not passed to another one.
    process_ = process_of_peer(file);
    state_ = State::connected;
    if (::send(file, &offer.ticket, sizeof offer.ticket, MSG_NOSIGNAL) != sizeof offer.ticket ||
        !socket_->on(EPOLLIN, [this] { read_admission(); })) {
        state_ = State::failed;
        socket_.reset();
        process_ = Descriptor();
    }
}

void UnixLink::read_admission() {
    uint8_t admission = 0;
    const ssize_t size = recv(socket_->get(), &admission, sizeof admission, 0);
    if (size < 0 && errno == EAGAIN) {
        return;
    }
    Descriptor process = std::move(process_);
    if (size == 1) {
        state_ = State::admitted;
        socket_->ignore();
        watch_ = processes_.add(peer_, std::move(process));
    } else {
        state_ = State::failed;
        socket_.reset();
    }
}

Transport::Sent UnixLink::send(const Ptr<SharedBytes> &frame) {
    MOTET_ASSERT(state_ == State::moved);
    if (frame_ && !write()) {
        return Transport::Sent::full;
    }
    frame_ = frame;
    if (!write()) {
        socket_->on(EPOLLOUT, [this] { write_rest(); });
    }
    return Transport::Sent::yes;
}

void UnixLink::write_rest() {
    if (!frame_ || write()) {
        socket_->ignore();
    }
}

// Returns whether the frame is finished. On a broken socket it is lost, as on any broken connection.
bool UnixLink::write() {
    const Bytes bytes = frame_->view();
    auto size = static_cast<FrameSplitter::Size>(bytes.size());
    const size_t of_size = std::min(written_, sizeof size);
    const Bytes rest = bytes.subspan(written_ - of_size);
    std::array<iovec, 2> parts = {{{reinterpret_cast<uint8_t *>(&size) + of_size, sizeof size - of_size},
                                   {const_cast<uint8_t *>(rest.data()), rest.size()}}};
    msghdr message{};
    message.msg_iov = parts.data();
    message.msg_iovlen = parts.size();
    const ssize_t taken = sendmsg(socket_->get(), &message, MSG_NOSIGNAL);
    const bool broken = taken < 0 && errno != EAGAIN && errno != ENOBUFS && errno != ENOMEM;
    written_ += static_cast<size_t>(std::max<ssize_t>(taken, 0));
    if (!broken && written_ < sizeof size + bytes.size()) {
        return false;
    }
    frame_ = nullptr;
    written_ = 0;
    return true;
}

}  // namespace motet
