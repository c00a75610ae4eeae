// Pool has the further connections of a node to its store, so that no commit waits behind other work. Each request
// blocks a thread. Threads and connections begin when they are needed, and a connection ends after an idle minute.
//
// A node can do without these connections, but another node cannot start without its first two. So if the server
// refuses one, the pool keeps only half of those that it has, for a minute.
//
// A simulation has no threads. There each request has one seeded delay before it and another after it, so commits fall
// into both gaps.
// Knows: how many requests of each kind may run at once. Must never know: what they request.
#pragma once

#include <array>
#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/dispatch/timers.h"
#include "core/store/store.h"

namespace motet::durable {

// Each kind of work has a limit of its own, so that none can take all connections.
enum class Lane : uint8_t {
    callers,     // loads, reads of rows, and uploads
    rehearsals,  // the first ones of steps that are set aside
    retries,     // their further ones, which can take long
    operators,   // counts, listings and commands
    routine,     // tasks, heartbeats and the poll, which wait for no other lane
    watch,       // neither does this look at a store in trouble. It gets a connection of its own, which is not open yet
    builds,      // nor does the build of an index, which can take hours. Its connection ends with it
    in_turn,     // it runs on the connection of the commits, and never in the pool
};

// Any thread can use it.
class Pool : public std::enable_shared_from_this<Pool> {
  public:
    static constexpr size_t kOfCallers = 6;  // how many jobs the work of callers is worth dividing into

    struct Work {
        Lane lane;
        // It gets nullptr if no connection can be opened, and returns whether that is still open.
        std::function<bool(store::Store *)> run;
        std::function<void()> then = {};  // after an error it comes a moment later, which spaces out the attempts
    };

    // connect: see Store::connect_again(). size: the most connections, apart from those for retries, the watch and
    // builds; at least 1. simulated: the timers of a simulation, or nullptr.
    Pool(std::function<std::unique_ptr<store::Store>()> connect, size_t size, Timers *simulated)
        : connect_(std::move(connect)), full_size_(size), simulated_(simulated) {}
    ~Pool() { close(); }

    // Calls both functions once, also after close(), unless a simulation ends.
    void add(Work work) MOTET_OUTWARD;

    // Closes all connections as soon as they are idle. New ones must find the store with this id.
    void renew(const std::string &store_id);

    // Interrupts the requests that run, and waits for them.
    void close() MOTET_OUTWARD;

  private:
    struct Waiting {
        Work work;
        Nanos since = 0;
    };
    struct Connection {
        std::shared_ptr<store::Store> store;
        bool is_open = false;
        uint64_t renewals = 0;  // before it was made
        Nanos idle_since = 0;
        Lane lane = Lane::callers;  // while it is busy
    };
    using Connections = std::list<Connection>;
    struct Simulated;

    bool is_closed();
    void serve();
    size_t size() const MOTET_REQUIRES(mutex_);
    size_t count_connections() const MOTET_REQUIRES(mutex_);
    bool has_room(Lane lane, size_t size) const MOTET_REQUIRES(mutex_);
    std::deque<Waiting>::iterator find_next() MOTET_REQUIRES(mutex_);
    Nanos start_time(const Waiting &waiting) const MOTET_REQUIRES(mutex_);
    Connections::iterator borrow(Lane lane);
    bool run(const Work &work, Connections::iterator connection) MOTET_OUTWARD;
    void give_back(Connections::iterator connection, bool has_failed);

    const std::function<std::unique_ptr<store::Store>()> connect_;
    const size_t full_size_;
    Timers *const simulated_;

    std::mutex mutex_;
    std::condition_variable changed_;
    std::condition_variable closed_;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::deque<Waiting> waiting_ MOTET_GUARDED_BY(mutex_);
    std::array<size_t, static_cast<size_t>(Lane::in_turn)> running_ MOTET_GUARDED_BY(mutex_) = {};
    std::vector<std::thread> threads_ MOTET_GUARDED_BY(mutex_);
    size_t idle_threads_ MOTET_GUARDED_BY(mutex_) = 0;
    Connections idle_ MOTET_GUARDED_BY(mutex_);  // the last one is used next, so that the others can end
    Connections busy_ MOTET_GUARDED_BY(mutex_);
    std::string store_id_ MOTET_GUARDED_BY(mutex_);
    uint64_t renewals_ MOTET_GUARDED_BY(mutex_) = 0;
    std::optional<Nanos> refused_at_ MOTET_GUARDED_BY(mutex_);  // when a connection last failed to open
    size_t reduced_size_ MOTET_GUARDED_BY(mutex_) = 0;          // for a while after that
};

}  // namespace motet::durable
