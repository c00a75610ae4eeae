// ActivitySignal wakes an IoLoop when bytes arrive on any of a set of connections. ZeroMQ itself signals only whole
// messages, so a ConnectionWatch needs this to notice a message that does not end.
//
// Thread of the transport.
// Knows: descriptors. Must never know: ZeroMQ, what arrives.
#pragma once

#include <array>
#include <sys/epoll.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "core/remote/transport/io_loop.h"

namespace motet {

class ActivitySignal {
  public:
    ActivitySignal() : epoll_(epoll_create1(EPOLL_CLOEXEC)) {}
    ~ActivitySignal() {
        if (is_valid()) {
            ::close(epoll_);
        }
    }
    ActivitySignal(const ActivitySignal &) = delete;
    ActivitySignal &operator=(const ActivitySignal &) = delete;

    // False: the constructor has failed, and has set errno.
    bool is_valid() const { return epoll_ >= 0; }

    // The connection stays in the set until its file is closed.
    void add(int file) const {
        epoll_event event{};
        event.events = EPOLLIN;
        event.data.fd = file;
        epoll_ctl(epoll_, EPOLL_CTL_ADD, file, &event);
    }

    void watch(IoLoop &loop) { loop.watch(epoll_, signaled_); }

    // Returns whether bytes have arrived during the last wait.
    bool take() { return std::exchange(signaled_, false); }

    // Returns some of the connections on which bytes wait to be read. Further calls return the others in turn.
    std::vector<int> readable() const {
        std::array<epoll_event, 256> events;
        const int count = epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), 0);
        std::vector<int> files;
        for (int i = 0; i < count; ++i) {
            files.push_back(events[static_cast<size_t>(i)].data.fd);
        }
        return files;
    }

  private:
    const int epoll_;
    bool signaled_ = false;
};

}  // namespace motet
