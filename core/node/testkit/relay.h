// Relay is the network between the processes of a ProcessKit. Node n listens at kNodeHost, but its address has
// kRelayHost and the same port. The relay accepts the connections there, and forwards their bytes unless the two nodes
// are blocked. Then the bytes wait, as they do in TCP during an outage.
//
// Any thread.
#pragma once

#include <array>
#include <list>
#include <memory>
#include <mutex>
#include <poll.h>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "core/base/descriptor.h"
#include "core/base/lock_check.h"
#include "core/base/status.h"

namespace motet {

class Relay {
  public:
    static constexpr const char *kRelayHost = "127.0.0.1";
    static constexpr const char *kNodeHost = "127.0.0.2";

    // The nodes have the numbers from 1 to count. Errors: IO, NO_THREAD.
    static Result<std::unique_ptr<Relay>> open(size_t count);
    ~Relay();

    uint16_t port(size_t node) const { return listeners_[node - 1].port; }

    // Sets the process group whose connections are those of a node; 0: none. Other processes are never blocked.
    // While a group is kStarting, new connections wait, because they can be of that node.
    static constexpr pid_t kStarting = -1;
    void set_group(size_t node, pid_t group);

    // No byte passes between the two nodes after this call.
    void block(size_t node, size_t other);
    void heal_all();

  private:
    struct Listener {
        Descriptor socket;
        uint16_t port = 0;
        Descriptor reserved;  // the same port at kNodeHost
    };

    // One direction of a connection.
    struct Stream {
        std::string pending;  // read, but not written yet; at most one buffer
        bool ended = false;

        pollfd interest(int from, int to) const;
        void forward(int from, int to);
    };

    struct Link {
        size_t source = 0;  // 0: not a node
        size_t target = 0;
        Descriptor caller;
        Descriptor callee;  // opened when the link is not blocked
        std::array<Stream, 2> streams;

        bool forward(uint16_t port);  // returns whether the link continues
    };

    Relay() = default;
    void run();
    std::vector<pollfd> interests() const MOTET_REQUIRES(mutex_);
    void accept_link(size_t target) MOTET_REQUIRES(mutex_);
    bool is_blocked(const Link &link) const MOTET_REQUIRES(mutex_);
    bool accepts() const MOTET_REQUIRES(mutex_);
    void wake() const;

    std::vector<Listener> listeners_;
    Descriptor wake_;
    std::mutex mutex_;
    std::vector<pid_t> groups_ MOTET_GUARDED_BY(mutex_);
    std::set<std::pair<size_t, size_t>> blocked_ MOTET_GUARDED_BY(mutex_);
    std::list<Link> links_ MOTET_GUARDED_BY(mutex_);
    bool stops_ MOTET_GUARDED_BY(mutex_) = false;
    std::thread thread_;
};

}  // namespace motet
