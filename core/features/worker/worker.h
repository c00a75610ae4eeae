// Worker is the Offload of one proxy, and outlasts its instances. It decides which process runs, and gives it jobs
// while it has capacity. It ends an idle process, and replaces one that is worn, sick or outdated.
//
// A process is replaced in one of two orders. Its successor can start beside it, and take over when it is ready. Or it
// exits first, because only one model fits on its device. Either way it is retired: it gets no further job, and is
// asked to exit when it has answered those that it has.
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
    // The progress of replace().
    enum class Stage {
        none,
        waiting,   // until the proxy may start a process
        draining,  // routers avoid the old process, which still takes the messages that wait for the proxy
        starting,
        ready,     // the successor runs beside the old process
        trying,    // the new process gets the jobs, and the old one is kept in case these fail
        retiring,  // the old process finishes its work
        done,
        failed,    // the worker continues with its earlier settings
        needless,  // the proxy stops
    };
    struct Progress {
        Stage stage = Stage::none;
        std::string failure = {};
        JobTally before = {};  // of the old process, from the stage trying on
        JobTally after = {};   // of the new one
        bool is_busy = false;  // that one
    };

    // How far a replacement may go.
    enum class Permission { start, take_over, keep };

    // pool: see SicknessCheck.
    Worker(WorkerSettings settings, std::shared_ptr<PoolHealth> pool)
        : settings_(std::make_shared<const WorkerSettings>(std::move(settings))), health_(std::move(pool)),
          launch_(settings_) {}

    // Returns those of its first process. A replacement changes only the command; see launch_settings().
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
    bool intercept(Envelope *message) override;

    // Called once, after the creation of the proxy.
    void set_owner(Cell &proxy) { owner_.store(&proxy); }

    // Returns why no process runs; empty: one does, or none is needed now.
    std::string problem() const;

    // ---- For a Rollout

    // Returns the settings with which the next process would start.
    std::shared_ptr<const WorkerSettings> launch_settings() const;

    // Returns the outcomes of the jobs of the present process.
    JobTally tally() const;

    // Begins to replace the process by one with these settings. Returns false if another replacement is under way.
    bool replace(std::shared_ptr<const WorkerSettings> settings, bool exits_first);

    // Must be called often until the replacement has ended.
    Progress follow_replacement(Permission permission);

    // Has no effect once the new process has passed its trial.
    void cancel_replacement();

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

    struct Replacement {
        Progress progress = {};
        std::shared_ptr<const WorkerSettings> settings = {};
        bool exits_first = false;
        bool may_take_over = false;
        bool may_keep = false;
        Nanos since = 0;                   // the begin of the stage draining, or of may_take_over
        int64_t last_job = INT64_MAX;      // that the old process takes while it drains
        Ptr<WorkerProcess> previous = {};  // in the stage trying, unless it had to exit first

        bool is(Stage stage) const { return progress.stage == stage; }
        bool is_undecided() const { return progress.stage >= Stage::waiting && progress.stage <= Stage::ready; }
        bool is_under_way() const { return is_undecided() || is(Stage::trying) || is(Stage::retiring); }
        bool has_successor() const { return !exits_first && (is(Stage::starting) || is(Stage::ready)); }
        // The current process is the new one.
        bool starts_in_place() const { return exits_first && is(Stage::starting); }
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
    void begin_replacement(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    void continue_replacement(Effects &effects, Nanos now) MOTET_REQUIRES(mutex_);
    bool has_drained(Nanos now) MOTET_REQUIRES(mutex_);
    void fail_replacement(std::string failure) MOTET_REQUIRES(mutex_);

    void eject(Effects &effects, const std::string &reason, Nanos now) MOTET_REQUIRES(mutex_);
    void drop_successor() MOTET_REQUIRES(mutex_);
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
    std::atomic<Cell *> owner_{nullptr};  // the proxy, which owns this object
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
    std::shared_ptr<const WorkerSettings> launch_ MOTET_GUARDED_BY(mutex_);  // of new processes
    Replacement replacement_ MOTET_GUARDED_BY(mutex_);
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
