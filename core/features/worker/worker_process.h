// WorkerProcess is one run of a worker process, as seen by its parent node. One thread calls run(), which starts the
// process, reads its reports and output, and ends it.
//
// Knows: the process, the channel, the time limits. Must never know: messages, supervision.
#pragma once

#include <array>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/base/lock_check.h"
#include "core/features/worker/channel.h"
#include "core/features/worker/child_process.h"
#include "core/features/worker/output_lines.h"
#include "core/features/worker/worker_settings.h"
#include "core/local/actor/cell.h"
#include "core/local/message/address.h"

namespace motet {

class WorkerProcess final : public RefCounted {
  public:
    struct State {
        Ref actor;            // while it can receive messages
        bool ended = false;   // the process has exited, or could not start
        std::string failure;  // then: what went wrong; empty after stop(), or if the actor has stopped normally
    };

    explicit WorkerProcess(std::shared_ptr<const WorkerSettings> settings);

    // Returns when the process has ended. Sends a Check to the proxy after each change of the state.
    void run(Cell &proxy);

    // Any thread may call these two.
    State state() const;

    // Asks the process to exit. It is killed after its stop timeout, or after most if that is shorter.
    void stop(Nanos most = kNever);

  private:
    static constexpr Nanos kNever = std::numeric_limits<Nanos>::max();

    std::string supervise();
    Status start();
    void wait_for_input(Nanos deadline);
    void read_reports();
    void on_report(const Channel::Packet &packet);
    void log_output(size_t stream);
    Nanos enforce_deadlines();
    void end_with(std::optional<std::string> outcome);
    void publish(State state);

    const std::shared_ptr<const WorkerSettings> settings_;
    const SystemClock clock_{};
    const Descriptor wake_;  // an eventfd for stop()

    mutable std::mutex mutex_;
    State state_ MOTET_GUARDED_BY(mutex_);
    Nanos kill_at_ MOTET_GUARDED_BY(mutex_) = kNever;

    // Only run() uses these.
    Cell *proxy_ = nullptr;
    std::string name_;  // for the log
    ChildProcess child_;
    Channel channel_;
    std::array<OutputLines, 2> outputs_;
    std::optional<Address> address_;  // of its system, once that has started
    Nanos ready_by_ = kNever;         // until it is ready, or asked to exit
    bool asked_to_exit_ = false;
    std::optional<std::string> outcome_;  // State::failure; nothing: the exit itself is the failure
};

}  // namespace motet
