#include "core/remote/transport/unix_listener.h"

#include <algorithm>
#include <cerrno>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "core/remote/transport/unix_socket.h"

namespace motet {

namespace {

constexpr size_t kMaxWithoutTicket = 32;              // sockets
constexpr size_t kUnixReadSize = size_t{256} * 1024;  // of one connection in a turn, so that others do not starve

// Without a free file, a waiting connection cannot be accepted. A level-triggered event would then end every wait.
constexpr uint32_t kNewConnections = EPOLLIN | EPOLLET;

}  // namespace

void UnixListener::open(uint64_t uid, TransportSink &sink) {
    sink_ = &sink;
    uid_ = uid;
    if (!listener_.emplace(loop_, listen_unix(uid)).on(kNewConnections, [this] { accept(); })) {
        listener_.reset();
    }
}

void UnixListener::close() {
    listener_.reset();
    unknown_.clear();
    connections_.clear();
}

std::optional<UnixNotice> UnixListener::offer(InboundId inbound, const std::string &identity) {
    const uint64_t ticket = tickets_.next();
    if (!listener_ || !connections_.try_emplace(inbound, ticket, identity, max_frame_).second) {
        return std::nullopt;
    }
    return UnixNotice{UnixNotice::Kind::offer, uid_, ticket};
}

// Accepts one connection in a turn, so that a flood of them does not delay frames.
void UnixListener::accept() {
    std::optional<Descriptor> accepted = accept_unix(listener_->get());
    if (!accepted) {
        return;
    }
    listener_->on(kNewConnections, [this] { accept(); });  // causes another event if more connections wait
    if (accepted->get() < 0) {
        return;
    }
    if (unknown_.size() == kMaxWithoutTicket) {
        unknown_.pop_front();
    }
    const auto socket = unknown_.emplace(unknown_.end(), loop_, std::move(*accepted));
    if (!socket->on(EPOLLIN, [this, socket] { read_ticket(socket); })) {
        unknown_.erase(socket);
    }
}

void UnixListener::read_ticket(std::list<LoopFile>::iterator socket) {
    uint64_t ticket = 0;
    const ssize_t size = recv(socket->get(), &ticket, sizeof ticket, 0);
    if (size < 0 && errno == EAGAIN) {
        return;
    }
    const auto found = std::find_if(connections_.begin(), connections_.end(), [ticket](const auto &entry) {
        return entry.second.ticket == ticket && !entry.second.socket;
    });
    constexpr uint8_t kAdmission = 1;
    if (size == sizeof ticket && found != connections_.end() &&
        send(socket->get(), &kAdmission, sizeof kAdmission, MSG_NOSIGNAL) == sizeof kAdmission) {
        found->second.socket.emplace(loop_, socket->release());
    }
    unknown_.erase(socket);
}

void UnixListener::on_moved(InboundId inbound) {
    const auto found = connections_.find(inbound);
    if (found != connections_.end() && found->second.socket &&
        found->second.socket->on(EPOLLIN, [this, inbound] { read(inbound); })) {
        found->second.has_moved = true;
    } else {
        end(inbound);
    }
}

void UnixListener::on_closed(InboundId inbound) {
    const auto found = connections_.find(inbound);
    if (found != connections_.end() && found->second.has_moved) {
        shutdown(found->second.socket->get(), SHUT_RD);  // the stream ends after the bytes that it has now
    } else {
        connections_.erase(inbound);
    }
}

int UnixListener::process_of(InboundId inbound) const {
    const auto found = connections_.find(inbound);
    return found != connections_.end() && found->second.socket ? process_id_of_peer(found->second.socket->get()) : 0;
}

void UnixListener::drain() {
    constexpr int kMaxReads = 4;  // for the megabyte that a socket holds; a peer that runs may send without an end
    std::vector<InboundId> moved;
    for (const auto &[inbound, connection] : connections_) {
        if (connection.has_moved) {
            moved.push_back(inbound);
        }
    }
    for (const InboundId inbound : moved) {
        for (int i = 0; i < kMaxReads && read(inbound); ++i) {
        }
    }
}

// Returns whether bytes have arrived, and the connection still exists.
bool UnixListener::read(InboundId inbound) {
    Connection &connection = connections_.at(inbound);
    if (buffer_.empty()) {
        buffer_.extend(kUnixReadSize);
    }
    const ssize_t size = recv(connection.socket->get(), buffer_.data(), buffer_.size(), 0);
    if (size < 0 && errno == EAGAIN) {
        return false;
    }
    reading_ = &connection.identity;
    const bool continues =
        size > 0 && connection.frames.feed(buffer_.view().first(static_cast<size_t>(size)),
                                           [this, inbound](Bytes frame) { sink_->received(frame, inbound, 0); });
    reading_ = nullptr;
    if (!continues) {
        end(inbound);
    }
    return continues;
}

void UnixListener::end(InboundId inbound) {
    connections_.erase(inbound);
    broken_.push_back(inbound);
}

}  // namespace motet
