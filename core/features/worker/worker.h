// Worker is the Offload of one proxy, and outlasts its instances. It decides which process runs, and gives it jobs
// while it has capacity. It ends an idle process, and replaces a worn one when the successor is ready.
//
// A proxy takes no message while its worker accepts none. So the threads of the processes make these decisions, and
// reach the proxy with system messages.
//
// Knows: its processes, and what the proxy needs. Must never know: system calls, the channel.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/log.h"
#include "core/features/worker/pace.h"
#include "core/features/worker/worker_process.h"
#include "core/local/actor/context.h"
#include "core/local/actor/offload.h"

namespace motet {

class Worker final : public Offload, public std::enable_shared_from_this<Worker> {
  public:
    explicit Worker(WorkerSettings settings) : settings_(std::make_shared<const WorkerSettings>(std::move(settings))) {}

    const WorkerSettings &settings() const { return *settings_; }

    // Offload
    State state() const override { return state_.load(); }
    int64_t unfinished() const override { return unfinished_.load(); }
    bool accepts() const override { return accepts_.load(); }
    void on_accepting(std::function<void()> listener) override;
    void catch_up() override;

    // Returns why no process runs; empty: one does, or none is needed now.
    std::string problem() const;

    // ---- In a turn of the proxy

    // An instance begins, and needs a process. That starts when all earlier ones have ended.
    void attach(Cell &proxy);

    // The instance ends. All processes are asked to exit.
    void detach();

    // Sends the present message as a job. Returns false if it must wait until the worker accepts it.
    bool give(Context &context);

    // Ends the process when it has finished its jobs, and then stops the proxy. awaits_streams: its streams can end
    // first.
    void poison(bool awaits_streams);

  private:
    static constexpr Nanos kSuccessorPause = 30 * kSecond;      // after one has failed
    static constexpr Nanos kLongestRetirement = 600 * kSecond;  // of a replaced process that has open asks

    enum class Phase {
        detached,  // the proxy has no instance, or is stopping
        dormant,   // no process is needed until the next message
        active,
        poisoned,
    };

    // What must be done after the lock is released.
    struct Effects {
        Ptr<WorkerProcess> start;
        std::string fail;     // the proxy, with this text
        bool stop = false;    // the proxy
        bool resume = false;  // the worker has begun to accept messages
        bool has_held_message = false;
        std::vector<std::pair<LogLevel, std::string>> log;
    };

    void update();
    Effects decide() MOTET_REQUIRES(mutex_);
    void remove_ended(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void recycle(Effects &effects, const WorkerProcess::State &current, Nanos now) MOTET_REQUIRES(mutex_);
    void end_if_unneeded(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void publish(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    int64_t capacity(const WorkerProcess::State &current, Nanos now) MOTET_REQUIRES(mutex_);
    int64_t open_streams() MOTET_REQUIRES(mutex_);
    Ptr<WorkerProcess> create(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void stop_all() MOTET_REQUIRES(mutex_);
    bool wait_if_full(ActorRef &intake, size_t bytes);

    const std::shared_ptr<const WorkerSettings> settings_;
    const SystemClock clock_{};
    std::atomic<State> state_{State::starting};
    std::atomic<int64_t> unfinished_{0};
    std::atomic<bool> accepts_{false};
    std::atomic<bool> is_queue_full_{false};  // that of remoting to the process

    mutable std::mutex mutex_;
    Ptr<Cell> proxy_ MOTET_GUARDED_BY(mutex_);  // while it has an instance
    std::shared_ptr<const std::function<void()>> listener_ MOTET_GUARDED_BY(mutex_);
    Phase phase_ MOTET_GUARDED_BY(mutex_) = Phase::detached;
    Ptr<WorkerProcess> current_ MOTET_GUARDED_BY(mutex_);              // gets the jobs
    Ptr<WorkerProcess> successor_ MOTET_GUARDED_BY(mutex_);            // starts meanwhile
    std::vector<Ptr<WorkerProcess>> former_ MOTET_GUARDED_BY(mutex_);  // these have not exited yet
    Pace pace_ MOTET_GUARDED_BY(mutex_);                               // of current_
    std::string failure_ MOTET_GUARDED_BY(mutex_);                     // the last one, until a process runs again
    bool holds_message_ MOTET_GUARDED_BY(mutex_) = false;              // give() has refused one
    bool awaits_streams_ MOTET_GUARDED_BY(mutex_) = false;             // while it is poisoned
    Nanos busy_at_ MOTET_GUARDED_BY(mutex_) = 0;                       // the last time with work
    Nanos recycle_at_ MOTET_GUARDED_BY(mutex_) = 0;                    // the earliest start of a successor
    Nanos retired_at_ MOTET_GUARDED_BY(mutex_) = 0;      // the last replacement; 0: that process was asked to exit
    Nanos catching_up_at_ MOTET_GUARDED_BY(mutex_) = 0;  // 0: catch_up() was not called
};

}  // namespace motet
