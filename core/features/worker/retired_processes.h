// RetiredProcesses holds the processes of one Worker that get no further job, until they have exited. Each may answer
// what it has been asked, up to its own deadline.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/features/worker/worker_process.h"

namespace motet {

// Its owner protects it with a lock.
class RetiredProcesses {
  public:
    bool empty() const { return processes_.empty(); }

    // Takes the process, if there is one, and leaves nullptr.
    void take(Ptr<WorkerProcess> &process, Nanos deadline = 0) {
        if (process) {
            processes_.push_back({process, deadline});
            process = nullptr;
        }
    }

    // Asks those to exit that have no work left, or no time.
    void stop_finished(Nanos now) {
        for (const auto &[process, deadline] : processes_) {
            if (now >= deadline || (process->jobs().unfinished() == 0 && !process->jobs().has_open_asks())) {
                process->stop();
            }
        }
    }

    // Forgets those that have exited, and calls failed(text) for each that did not exit in order.
    template <class Failed> void remove_ended(Failed failed) {
        for (auto each = processes_.begin(); each != processes_.end();) {
            const WorkerProcess::State state = each->process->state();
            if (state.ended && !state.failure.empty()) {
                failed(state.failure);
            }
            each = state.ended ? processes_.erase(each) : each + 1;
        }
    }

    // Returns the streams whose handlers have returned.
    int64_t open_streams() const {
        int64_t count = 0;
        for (const Retired &each : processes_) {
            count += each.process->jobs().streams().producing;
        }
        return count;
    }

  private:
    struct Retired {
        Ptr<WorkerProcess> process;
        Nanos deadline;
    };

    std::vector<Retired> processes_;
};

}  // namespace motet
