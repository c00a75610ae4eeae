// Guardians are the top of the tree of actors: the root, /user and /system. Stopping them stops all actors.
// Knows: the order in which actors stop. Must never know: threads, why the system closes.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"

namespace motet {

class Cell;
class System;

class Guardians {
  public:
    explicit Guardians(System &system);
    ~Guardians();

    void start() MOTET_UNANALYZED;

    // Each returns nullptr after the system has shut down.
    Ptr<Cell> root() const;
    Ptr<Cell> user() const;
    Ptr<Cell> system() const;

    // Returns whether the actors of users stop, or have stopped. Only /system gets new children then.
    bool closing() const { return closing_.load(); }

    // Returns whether they handle their last messages before that, or are closing().
    bool begins_to_close() const;

    // Returns whether a failure was escalated to the root. No actor handles a message then.
    bool has_failed() const;

    // Asks the owner of the system to close it. The owner sets its function before actors are created.
    void request_close() const;
    void on_close_request(std::function<void()> request) { close_request_ = std::move(request); }

    // Lets the actors of users handle their messages, and then stops them. Does not block: calls stopped at the end.
    void begin_stop_users(std::function<void()> stopped);

    // Stops the actors of users, waits for them, and ends all asks. Errors: TIMEOUT.
    Status stop_users(Nanos timeout);

    // Stops all actors, and waits for them.
    void stop_all(Nanos timeout);

    // Ends the remaining actors without their handlers. REQUIRES: no thread runs actors.
    void abandon();

    // Called for each guardian that has terminated.
    void on_terminated(const Cell &guardian);

    // Called when a failure was escalated to the root. Closes the system.
    void on_root_failed();

  private:
    void send_stop_to_users();
    bool stop_and_wait(Cell &guardian, Nanos timeout);

    System &system_;
    std::atomic<bool> closing_{false};
    std::function<void()> close_request_;

    mutable std::mutex mutex_;
    std::condition_variable terminated_;
    bool has_failed_ MOTET_GUARDED_BY(mutex_) = false;              // the root
    std::optional<Nanos> stopping_since_ MOTET_GUARDED_BY(mutex_);  // the actors of users
    std::function<void()> users_stopped_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> root_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> user_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> system_guardian_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
