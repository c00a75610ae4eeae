// Worker is the Offload of one proxy, and outlasts its instances. It decides which process runs, and gives it jobs
// while it has capacity. It ends an idle process, and replaces one that is worn or sick.
//
// The successor of a worn process starts beside it, and takes over when it is ready. That of a sick process starts only
// after it has exited. Either way the old process is retired: it gets no further job, and is asked to exit when it has
// answered those that it has.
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
#include "core/features/worker/batch_run.h"
#include "core/features/worker/pace.h"
#include "core/features/worker/retired_processes.h"
#include "core/features/worker/sickness_check.h"
#include "core/features/worker/worker_process.h"
#include "core/local/actor/context.h"
#include "core/local/actor/offload.h"

namespace motet {

class Worker final : public Offload, public std::enable_shared_from_this<Worker> {
  public:
    // pool: see SicknessCheck.
    Worker(WorkerSettings settings, std::shared_ptr<PoolHealth> pool)
        : settings_(std::make_shared<const WorkerSettings>(std::move(settings))), health_(std::move(pool)) {}

    const WorkerSettings &settings() const { return *settings_; }
    const std::shared_ptr<PoolHealth> &pool_health() const { return health_.pool(); }

    // Offload
    State state() const override { return state_.load(); }
    int64_t unfinished() const override { return unfinished_.load(); }
    bool accepts() const override { return accepts_.load(); }
    Preference preference() const override { return health_.preference(); }
    Envelope *continue_batch(LockedMailbox &queue) const override { return run_.take_next(queue); }
    Inbox::Popped take(Cell &cell) override;
    void on_accepting(std::function<void()> listener) override;
    void catch_up() override;

    // Returns why no process runs; empty: one does, or none is needed now.
    std::string problem() const;

    // ---- In a turn of the proxy

    // An instance begins, and needs a process. That starts when all earlier ones have ended.
    void attach(Cell &proxy);

    // The instance ends. All processes are asked to exit, but in a restart the retired ones finish their work first.
    void detach(bool is_restart);

    // Sends the present message as a job. Returns false if it must wait until the worker accepts it.
    bool give(Context &context);

    // Ends the process when it has finished its jobs, and then stops the proxy. awaits_calls: its open asks and streams
    // can end first.
    void poison(bool awaits_calls);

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
        std::string fail;            // the proxy, with this text
        bool stop = false;           // the proxy
        bool resume = false;         // the worker has begun to accept messages
        Ptr<WorkerProcess> crashed;  // soon after another one
        bool has_held_message = false;
        bool gives_back = false;  // the messages that wait, to the router
        SicknessCheck::Finding finding;
        std::vector<std::pair<LogLevel, std::string>> log;
    };

    void update();
    Effects decide() MOTET_REQUIRES(mutex_);
    void remove_ended(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void recycle(Effects &effects, const WorkerProcess::State &current, Nanos now) MOTET_REQUIRES(mutex_);
    void eject(Effects &effects, const std::string &reason, Nanos now) MOTET_REQUIRES(mutex_);
    void end_if_unneeded(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void check_health(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void publish(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    int64_t capacity(const WorkerProcess::State &current, Nanos now) MOTET_REQUIRES(mutex_);
    int64_t open_streams() MOTET_REQUIRES(mutex_);
    Ptr<WorkerProcess> create(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void stop_all(bool spares_retired = false) MOTET_REQUIRES(mutex_);
    bool wait_if_full(ActorRef &intake, size_t bytes);

    const std::shared_ptr<const WorkerSettings> settings_;
    const SystemClock clock_{};
    std::atomic<State> state_{State::starting};
    std::atomic<int64_t> unfinished_{0};
    std::atomic<bool> accepts_{false};
    SicknessCheck health_;  // changed under the lock
    BatchRun run_;
    std::atomic<bool> is_queue_full_{false};  // that of remoting to the process

    mutable std::mutex mutex_;
    Ptr<Cell> proxy_ MOTET_GUARDED_BY(mutex_);  // while it has an instance
    std::shared_ptr<const std::function<void()>> listener_ MOTET_GUARDED_BY(mutex_);
    Phase phase_ MOTET_GUARDED_BY(mutex_) = Phase::detached;
    Ptr<WorkerProcess> current_ MOTET_GUARDED_BY(mutex_);    // gets the jobs
    Ptr<WorkerProcess> successor_ MOTET_GUARDED_BY(mutex_);  // starts meanwhile

    RetiredProcesses retired_ MOTET_GUARDED_BY(mutex_);
    Pace pace_ MOTET_GUARDED_BY(mutex_);            // of current_
    std::string failure_ MOTET_GUARDED_BY(mutex_);  // the last one, until a process runs again

    bool holds_message_ MOTET_GUARDED_BY(mutex_) = false;  // give() has refused one
    bool awaits_calls_ MOTET_GUARDED_BY(mutex_) = false;   // while it is poisoned
    Nanos busy_at_ MOTET_GUARDED_BY(mutex_) = 0;           // the last time with work
    Nanos recycle_at_ MOTET_GUARDED_BY(mutex_) = 0;        // the earliest start of a successor
    Nanos catching_up_at_ MOTET_GUARDED_BY(mutex_) = 0;    // 0: catch_up() was not called
};

}  // namespace motet
