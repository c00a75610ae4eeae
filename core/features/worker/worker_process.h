// WorkerProcess is one run of a worker process, as seen by its parent node. One thread calls run(), which starts the
// process, reads its reports and output, and ends it.
#pragma once

#include <array>
#include <functional>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/log.h"
#include "core/features/worker/alarm.h"
#include "core/features/worker/channel.h"
#include "core/features/worker/child_process.h"
#include "core/features/worker/given_jobs.h"
#include "core/features/worker/output_lines.h"
#include "core/features/worker/worker_health.h"
#include "core/features/worker/worker_settings.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/monitor/report.h"
#include "core/local/message/address.h"
#include "core/remote/keys/key_board.h"

namespace motet {

class WorkerProcess final : public RefCounted {
  public:
    struct State {
        Ref intake;              // while it can receive jobs
        int64_t batch_size = 1;  // of its actor
        int64_t most_jobs = 0;   // that its mailbox accepts; 0: any number
        int64_t most_bytes = 0;  // of those
        int pid = 0;
        bool is_relayed = false;  // see pass_job()
        Ref withheld;             // the intake, until the program takes back a report that it has made during its start
        std::string report;       // the problem that its program reports; empty: none
        std::string failing;      // why its actor does not start; empty after it has
        std::string wear;         // why it should be recycled; empty: it can stay
        bool ended = false;       // the process has exited, or could not start
        std::string failure;      // then: what went wrong; empty after stop(), or if the actor has stopped normally
    };

    // chance: see WorkerHealth.
    WorkerProcess(std::shared_ptr<const WorkerSettings> settings, double chance);

    // Returns the last line of its standard error, which often says why it has crashed. REQUIRES: it has ended.
    const std::string &last_words() const { return outputs_[1].last_line(); }

    // Returns when the process has ended. Calls changed after each change of the state or the jobs, and at least once
    // in each interval of heartbeats.
    void run(Cell &proxy, Ptr<KeyBoard> board, const std::function<void()> &changed);

    // Takes the place of run(), if that cannot be called.
    void abandon(std::string failure);

    // Any thread may call the other functions.
    State state() const;
    std::vector<Problem> problems() const;  // that the process has reported last
    GivenJobs &jobs() { return jobs_; }

    // Makes run() notice the end of the next job at once. Otherwise that can take kReportDelay.
    void watch_jobs();

    // Makes run() call changed at this time at the latest.
    void wake_at(Nanos time) { wake_.ring_at(time); }

    // Remoting refuses messages to the process. It gets no more jobs, and is replaced if it does not exit by itself.
    void disconnect();

    // Asks the process to exit. It is killed after its stop timeout, or after most if that is shorter.
    void stop(Nanos most = kNever);

  private:
    static constexpr Nanos kNever = std::numeric_limits<Nanos>::max();
    static constexpr Nanos kReportDelay = 10 * kMillisecond;
    static constexpr Nanos kFollowInterval = 500 * kMillisecond;  // for follow_descendants()

    std::string supervise(const std::function<void()> &changed);
    bool is_running();
    Status start();
    void read_input(Nanos deadline);
    void read_reports(int most);
    void on_report(const Channel::Packet &packet);
    void end_start();
    void send_log_levels();
    void log_output(size_t stream);
    void follow_descendants();
    void limit_restart();
    Nanos enforce_deadlines();
    void end_with(std::optional<std::string> outcome);
    template <typename Change> void publish(const Change &change) {
        const std::lock_guard lock(mutex_);
        change(state_);
    }

    const std::shared_ptr<const WorkerSettings> settings_;
    const SystemClock clock_{};
    Alarm wake_;  // of run()

    mutable std::mutex mutex_;
    State state_ MOTET_GUARDED_BY(mutex_);
    std::vector<Problem> problems_ MOTET_GUARDED_BY(mutex_);
    Nanos kill_at_ MOTET_GUARDED_BY(mutex_) = kNever;
    Nanos lost_at_ MOTET_GUARDED_BY(mutex_) = kNever;  // after disconnect()
    GivenJobs jobs_;

    // Only run() uses these.
    Cell *proxy_ = nullptr;
    struct {
        std::string prefix;   // of its lines
        LogOverrides levels;  // that it has been sent
    } log_;
    ChildProcess child_;
    Ptr<KeyBoard> board_;  // of the node; nullptr: none
    Channel channel_;
    std::array<OutputLines, 2> outputs_;
    std::optional<Address> address_;  // of its system, once that has started
    Nanos ready_by_ = kNever;         // while its actor starts or restarts, until it is asked to exit
    int64_t restart_ = 0;             // to which ready_by_ belongs; see GivenJobs::restart()
    Nanos follow_at_ = 0;             // the next follow_descendants()
    WorkerHealth health_;
    int64_t finished_ = 0;          // jobs, before the last wait for input
    bool has_lost_script_ = false;  // see is_running()
    bool asked_to_exit_ = false;
    bool is_killed_ = false;
    std::optional<std::string> outcome_;  // State::failure; nothing: the exit itself is the failure
};

}  // namespace motet
