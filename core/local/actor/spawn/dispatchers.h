// Dispatchers run the actors of a system. Their names are "default", "blocking", "internal", "pinned" (one thread for
// each actor), those from the configuration, and the event loops of the program. "polled" stands for the dispatchers of
// other languages.
// Knows: names, settings. Must never know: actors.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/config/config.h"
#include "core/base/lock_check.h"
#include "core/base/status.h"
#include "core/local/actor/polled/polled_dispatchers.h"
#include "core/local/dispatch/dispatcher.h"

namespace motet {

class Driver;
class EventLoop;

class Dispatchers {
  public:
    // Creates a dispatcher with its own threads.
    using Maker = std::function<Result<std::unique_ptr<Dispatcher>>(const std::string &name, int threads, Slice slice)>;

    // An empty maker creates thread pools.
    Dispatchers(const Config &config, Maker maker);
    ~Dispatchers();

    // Starts "default" and "internal". Errors: NO_THREAD.
    Status start();
    Dispatcher &standard() const { return *default_; }
    Dispatcher &internal() const { return *internal_; }

    PolledDispatchers &polled() { return polled_; }

    // Returns whether the caller may wait for an actor. A handler on a dispatcher that other actors need may not.
    bool may_wait() const { return !default_->runs_here() && !internal_->runs_here(); }

    // Checks that a dispatcher has this name. Errors: BAD_VALUE, with all names.
    Status check(const std::string &name) const;

    // Returns the dispatcher with a name, and starts it at the first call. "pinned" starts a new one at each call.
    // Errors: BAD_VALUE, NO_THREAD, CLOSED.
    Result<Dispatcher *> get(const std::string &name);

    // Adds an event loop of the program, and returns its descriptor. driver, seed: see PolledQueue. Errors: BAD_NAME,
    // ALREADY_EXISTS, IO, CLOSED.
    Result<int> add_loop(const std::string &name, Driver *driver, uint64_t seed);

    // Return the loop with a name or nullptr, and the loops that only the calling thread is expected to run.
    EventLoop *find_loop(const std::string &name) const;
    std::vector<EventLoop *> loops_of_caller() const;

    // Ends a pinned dispatcher whose actor has terminated. Its own thread may call this.
    void release(Dispatcher &pinned);

    // Returns for how long each started dispatcher has had work without progress, as far as calls of this function have
    // seen. "pinned" and "polled" have the longest time of their kind.
    std::map<std::string, Nanos> stall_times(Nanos now);

    // Returns the name of a dispatcher with threads of the engine.
    std::string name_of(const Dispatcher &dispatcher) const;

    // Ends all threads, and starts no further ones. deadline: a time of clock. Returns false if a thread has not ended
    // by then; this object must then never be destroyed. Idempotent.
    bool shut_down(const Clock &clock, Nanos deadline);

  private:
    struct Pinned;

    struct Watched {
        std::unique_ptr<Dispatcher> dispatcher;
        ProgressWatch watch;
    };

    Slice usual_slice() const;
    Result<std::unique_ptr<Dispatcher>> make(const std::string &name);
    void end(const Pinned &pinned);

    const Config &config_;
    const Maker maker_;
    Dispatcher *default_ = nullptr;
    Dispatcher *internal_ = nullptr;
    PolledDispatchers polled_;
    mutable std::mutex mutex_;
    std::map<std::string, Watched> named_ MOTET_GUARDED_BY(mutex_);
    std::list<std::unique_ptr<Pinned>> pinned_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
