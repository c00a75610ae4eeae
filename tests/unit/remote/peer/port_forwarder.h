// PortForwarder forwards a port of the loopback interface to another port, like a gateway that translates addresses.
#pragma once

#include <arpa/inet.h>
#include <atomic>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

namespace motet {

class PortForwarder {
  public:
    PortForwarder() : listener_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        port = bind_any(listener_);
        listen(listener_, 16);
    }

    ~PortForwarder() {
        stopping_ = true;
        if (thread_.joinable()) {
            thread_.join();
        }
        for (const int fd : fds_) {
            close(fd);
        }
        close(listener_);
    }

    void lead_to(uint16_t target) {
        thread_ = std::thread([this, target] { run(target); });
    }

    // Drops all data from now on, but keeps the connections open.
    void swallow() { swallows_ = true; }
    // Drops all data of the existing connections, but forwards new ones. spared: so many of the oldest still work.
    void clog(size_t spared = 0) {
        spared_ = 2 * spared;
        clogs_ = true;
        clogs_.wait(true);
    }
    // Ends all connections. New ones work again.
    void cut() { cuts_ = true; }
    // Ends all connections. New ones are accepted, but their data is dropped until cut().
    void cut_off() {
        stays_off_ = true;
        cuts_ = true;
    }

    uint16_t port = 0;

    // Returns a port without a listener. It stays bound until the process ends, so that no other socket gets it. A node
    // can still listen there.
    static uint16_t free_port() {
        const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        const int on = 1;
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
        return bind_any(fd);
    }

  private:
    static uint16_t bind_any(int fd) {
        sockaddr_in address = loopback(0);
        socklen_t size = sizeof(address);
        bind(fd, reinterpret_cast<sockaddr *>(&address), size);
        getsockname(fd, reinterpret_cast<sockaddr *>(&address), &size);
        return ntohs(address.sin_port);
    }

    static sockaddr_in loopback(uint16_t port) {
        sockaddr_in address = {};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        address.sin_port = htons(port);
        return address;
    }

    // fds_ holds pairs. Data from one socket of a pair goes to the other one.
    void run(uint16_t target) {
        while (!stopping_) {
            if (cuts_.exchange(false)) {
                for (const int fd : std::exchange(fds_, {})) {
                    close(fd);
                }
                swallows_ = stays_off_.exchange(false);
                clogged_ = 0;
            }
            if (clogs_) {
                clogged_ = fds_.size();
                clogs_ = false;
                clogs_.notify_all();
            }
            std::vector<pollfd> polled = {{listener_, POLLIN, 0}};
            for (const int fd : fds_) {
                polled.push_back({fd, POLLIN, 0});
            }
            poll(polled.data(), polled.size(), 20);
            for (size_t i = 1; i < polled.size(); ++i) {
                char bytes[65536];
                const ssize_t got =
                    (polled[i].revents & POLLIN) != 0 ? recv(polled[i].fd, bytes, sizeof(bytes), 0) : -1;
                if (got > 0 && (swallows_ || (i > spared_ && i <= clogged_))) {
                    continue;
                }
                if (got > 0) {
                    send(fds_[(i - 1) ^ 1], bytes, static_cast<size_t>(got), MSG_NOSIGNAL);
                } else if (polled[i].revents != 0) {
                    shutdown(fds_[(i - 1) ^ 1], SHUT_WR);
                }
            }
            if (polled[0].revents != 0) {
                const sockaddr_in address = loopback(target);
                fds_.push_back(accept(listener_, nullptr, nullptr));
                fds_.push_back(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
                connect(fds_.back(), reinterpret_cast<const sockaddr *>(&address), sizeof(address));
            }
        }
    }

    const int listener_;
    std::vector<int> fds_;
    std::atomic<bool> stopping_{false};
    std::atomic<bool> swallows_{false};
    std::atomic<bool> clogs_{false};
    std::atomic<bool> cuts_{false};
    std::atomic<bool> stays_off_{false};
    std::atomic<size_t> spared_{0};
    size_t clogged_ = 0;  // the entries of fds_ from spared_ up to this number are blocked
    std::thread thread_;
};

}  // namespace motet
