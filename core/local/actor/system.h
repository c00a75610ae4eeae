// System owns the actors of one node and the services that they share: dispatchers, timers, events, dead letters.
// Knows: local actors. Must never know: sockets, other nodes, languages. Higher modules add those.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/config/config.h"
#include "core/base/lock_check.h"
#include "core/base/log.h"
#include "core/base/secret_numbers.h"
#include "core/base/trace/recorder.h"
#include "core/local/actor/ask/ask_table.h"
#include "core/local/actor/dead_letters.h"
#include "core/local/actor/event_stream.h"
#include "core/local/actor/extensions.h"
#include "core/local/actor/flow/backpressure.h"
#include "core/local/actor/lifecycle/guardians.h"
#include "core/local/actor/mailbox/locked_mailbox.h"
#include "core/local/actor/mailbox/mailboxes.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/props.h"
#include "core/local/actor/remote_provider.h"
#include "core/local/actor/spawn/dispatchers.h"
#include "core/local/actor/spawn/properties.h"
#include "core/local/actor/spawn/spawner.h"
#include "core/local/dispatch/dispatcher.h"
#include "core/local/dispatch/driver.h"
#include "core/local/dispatch/timers.h"
#include "core/local/message/type_table.h"

namespace motet {

class Cell;

// The replaceable parts of a system. The defaults use the operating system.
struct Seams {
    const Clock *clock = nullptr;        // nullptr: that of the operating system
    Dispatchers::Maker dispatcher;       // empty: thread pools
    std::shared_ptr<Driver> driver;      // runs actors and timers while a caller waits; nullptr: threads do that
    Modules modules = kActorModuleOnly;  // they set the properties of deployments
    uint64_t uid = 0;                    // of this instance of the node, and its random seed; 0: a random one
    std::shared_ptr<LogQueue> log;       // nullptr: standard error
};

class System : public RefCounted {
  public:
    // Errors: NO_THREAD, and those of Spawner::read_deployments().
    static Result<Ptr<System>> start(const Config &config, Seams seams = {});
    ~System() override;

    const std::string &name() const { return local_address_.system; }
    uint64_t uid() const { return uid_; }
    const Config &config() const { return config_; }
    const Clock &clock() const { return *clock_; }
    Logger &log() { return log_; }
    TypeTable &types() { return TypeTable::of_process(); }
    Timers &timers() { return timers_; }
    EventStream &events() { return events_; }
    DeadLetters &dead_letters() { return dead_letters_; }
    const Mailboxes &mailboxes() const { return mailboxes_; }
    Backpressure &backpressure() { return backpressure_; }
    AskTable &asks() { return asks_; }
    SpanRecorder &recorder() { return recorder_; }
    Dispatchers &dispatchers() { return dispatchers_; }
    Spawner &spawner() { return spawner_; }
    Guardians &guardians() { return guardians_; }
    ActorMonitor &monitor() { return monitor_; }
    Extensions &extensions() { return extensions_; }

    // Returns a number that a peer cannot guess, for an incarnation or an ask.
    uint64_t secret_number() { return secret_numbers_.next(); }

    // Returns the address by which other nodes reach this one. Without remoting, it is "motet://name".
    const Address &address() const { return remote_ ? remote_->address() : local_address_; }

    // Returns whether an address is this node, under any of its names.
    bool is_own(const Address &address) const;

    // Called once, before actors of users are created.
    void plug_in(Ptr<RemoteProvider> remote);

    // The usual way to create an actor; see Guardians::user() and Spawner::spawn().
    Ptr<Cell> user_guardian() const;
    Result<Ptr<Cell>> spawn(Cell &parent, Ptr<const Props> props, const std::string &name = {}, bool named = true);

    // Returns the ref for a path on this node or another. Errors: BAD_NAME, BAD_ADDRESS.
    Result<Ref> resolve(std::string_view path);
    Result<Ref> resolve(const ActorPath &path);

    // Stops the actors of users, and then calls shut_down(). Idempotent. REQUIRES: not on a thread of this system.
    // Errors: TIMEOUT.
    Status close(Nanos timeout);

    // Stops all remaining actors, and then the threads. A handler that outlasts the timeout is cut off. Errors:
    // TIMEOUT.
    Status shut_down(Nanos timeout);

    // Returns whether the system has shut down while a handler was still running.
    bool cut_off() const { return cut_off_.load(std::memory_order_relaxed); }

    // Waits until a condition holds, and returns whether it does. The caller holds lock, and other threads notify
    // changed. With a driver, timeout is simulated time. Negative: no limit; with a driver, until time would pass.
    bool await(std::unique_lock<std::mutex> &lock, std::condition_variable &changed, Nanos timeout,
               const std::function<bool()> &condition) const MOTET_UNANALYZED;

    // Does the same as await(), for a part of the close. Actors in an event loop can only stop while it is run, so this
    // runs the loops that depend on the calling thread meanwhile. REQUIRES: timeout is not negative.
    bool await_close(std::unique_lock<std::mutex> &lock, std::condition_variable &changed, Nanos timeout,
                     const std::function<bool()> &condition) const MOTET_UNANALYZED;

    Driver *driver() const { return seams_.driver.get(); }

    // Returns whether the engine runs the caller, which then must not wait for the system.
    bool on_own_thread() const;

    // Runs work on a thread that may wait for the system. Errors: NO_THREAD.
    Status run_elsewhere(const std::string &name, std::function<void()> work);

    // The handle of this system in the C ABI.
    void set_handle(void *handle) { handle_.store(handle); }
    void *handle() const { return handle_.load(); }

    // Each cell calls this at its end.
    void cell_terminated(const Cell &cell);

  private:
    System(const Config &config, Seams seams);
    Status begin();

    const Config config_;
    const Seams seams_;
    SystemClock system_clock_;
    const Clock *clock_;
    const uint64_t uid_;
    Logger log_;
    const Address local_address_;
    Timers timers_;
    EventStream events_;
    DeadLetters dead_letters_;
    AskTable asks_;
    SpanRecorder recorder_;
    Spawner spawner_;
    Ptr<RemoteProvider> remote_;
    Extensions extensions_;
    std::atomic<bool> shut_down_{false};
    std::atomic<bool> cut_off_{false};
    std::atomic<void *> handle_{nullptr};
    std::unique_ptr<TimerThread> timer_thread_;
    Dispatchers dispatchers_;
    Mailboxes mailboxes_;
    Backpressure backpressure_{*this};
    ActorMonitor monitor_;
    Guardians guardians_;
    alignas(64) SecretNumbers secret_numbers_;  // is written often, so it has a cache line of its own
};

}  // namespace motet
