// ParentLink is the side of a worker process. It configures the system for its parent node, creates the actor when its
// type is registered, and reports the start and the end of the actor. It also sends heartbeats and problems.
//
// When the parent ends the channel or dies, the system closes. If the process does not exit then, it kills itself.
#pragma once

#include <string>

#include "core/base/clock.h"
#include "core/base/config/config.h"
#include "core/base/ref_counted.h"
#include "core/features/worker/job_reports.h"
#include "core/local/message/address.h"
#include "core/remote/keys/key_board.h"
#include "core/remote/transport/zmq_settings.h"

namespace motet {

class Cell;
class System;

class ParentLink final : public RefCounted {
  public:
    // In a worker, the first call applies the settings of the parent and returns the link. Every other call returns
    // nullptr. Errors: INCOMPATIBLE (the parent has another version of the engine).
    static Result<Ptr<ParentLink>> acquire(Config &config);

    // Returns the keys of the parent; nullptr: it has none, or all are in files.
    const Ptr<KeyBoard> &key_board() const { return board_; }

    const std::optional<Shortcut> &shortcut() const { return shortcut_; }

    // Errors: NO_THREAD, and those of Spawner::spawn().
    Status start(System &system);

    // problem: why the program cannot work; empty: it can again.
    void report_health(const std::string &problem) const;

    // The close waits for the streams under way. Meanwhile the parent must give new work to other processes.
    void report_close() const;

  private:
    Status receive_keys();
    void beat_until_end(Cell &agent) const;

    Ptr<JobReports> reports_;
    Ptr<KeyBoard> board_;
    Address parent_;
    std::optional<Shortcut> shortcut_;
    Nanos stop_timeout_ = 0;
    Nanos heartbeat_interval_ = 0;
};

}  // namespace motet
