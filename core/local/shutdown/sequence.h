// ShutdownSequence is the protocol of a coordinated shutdown as a state machine. Its inputs are tasks, the time, and
// the ends of tasks. Its outputs are tasks to begin, and the end of all phases.
//
// The phases run one after the other, and the tasks of a phase at the same time. A phase ends when its tasks have
// ended, or when its time is over. If there is a time for the whole shutdown, each phase can use at most half of the
// rest. The last phase can use all of it, except for the time of the steps after it. A phase with a shortest time
// always gets that. If a phase must not recover from a failure, the last phase follows at once.
//
// Knows: phases, names of tasks. Must never know: threads, clocks, the work of a task.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/base/assertion.h"
#include "core/base/log.h"
#include "core/local/shutdown/phases.h"
#include "core/local/shutdown/reason.h"

namespace motet {

// The shortest time for the steps after the last phase, so that a short handler always ends.
constexpr Nanos kLeastEnd = 2 * kSecond;

// Identifies a task of a shutdown; 0: none.
using TaskNumber = uint64_t;

class ShutdownSequence {
  public:
    // The effects, in the order in which they must be executed.
    struct BeginTask {
        TaskNumber task;
    };
    struct WriteLine {
        LogLevel level;
        std::string text;
    };
    struct Finish {
        Code code;
        std::string text;  // the problem
        Nanos deadline;    // for the steps after the phases

        Status outcome() const { return code == Code::OK ? Status() : Status(code, text); }
    };
    using Effect = std::variant<BeginTask, WriteLine, Finish>;

    // REQUIRES: at least one phase.
    explicit ShutdownSequence(std::vector<Phase> phases) : phases_(std::move(phases)) {
        MOTET_ASSERT(!phases_.empty());
    }

    // is_required: the shutdown fails if it abandons this task, or has no time left to begin it.
    // Errors: INVALID (no name), NOT_FOUND (no such phase), INVALID_STATE (the phase has begun).
    Result<TaskNumber> add(std::string_view phase, std::string name, bool is_required = false);

    // Returns false if it has begun, or if there is no such task.
    bool cancel(TaskNumber task);

    // Begins with a phase; empty: with the first one. If the shutdown runs already, the earlier deadline applies, and
    // phases before this one are skipped. within: the time for the whole shutdown, including the steps after the last
    // phase, which get at least kLeastEnd; negative: each phase has its own time. Errors: NOT_FOUND.
    Status run(Nanos now, ShutdownReason reason, std::string_view from, Nanos within);

    // Reports the end of a running task. Later reports about it have no effect.
    void completed(Nanos now, TaskNumber task, const Status &outcome);

    // The node still does useful work in the present phase. If that phase can grow, its timeout begins again.
    void prolong(Nanos now);

    void on_timer(Nanos now);
    std::vector<Effect> take_effects() { return std::exchange(effects_, {}); }

    // Returns when on_timer() must be called; INT64_MAX: never.
    Nanos next_deadline() const { return state_ == State::running ? phase_end_ : INT64_MAX; }

    // Returns the reason; nothing before the shutdown begins.
    std::optional<ShutdownReason> reason() const { return reason_; }

    // Returns TIMEOUT if a required task was abandoned or skipped.
    Status unfinished() const;

  private:
    enum class State { idle, running, finished };

    struct Task {
        std::string name;
        size_t phase;
        bool is_required;
    };

    std::optional<size_t> find_phase(std::string_view name) const;
    const Phase &phase() const { return phases_[current_]; }
    bool in_last() const { return current_ + 1 == phases_.size(); }
    void enter(Nanos now, size_t phase);
    void begin_tasks(Nanos now);
    void leave(Nanos now);
    void abandon_tasks();
    void note_unfinished(const Task &task);
    Nanos latest_end(Nanos now) const;
    void fail(Nanos now, Code code, const std::string &text);
    void log(LogLevel level, std::string text) { effects_.emplace_back(WriteLine{level, std::move(text)}); }

    std::vector<Phase> phases_;
    std::map<TaskNumber, Task> tasks_;  // waiting ones, and running ones of the present phase
    std::set<TaskNumber> running_;      // of the present phase
    TaskNumber last_task_ = 0;
    State state_ = State::idle;
    std::optional<ShutdownReason> reason_;
    size_t current_ = 0;
    Nanos deadline_ = INT64_MAX;  // of the phases
    Nanos end_ = INT64_MAX;       // of the whole shutdown
    Nanos phase_begin_ = 0;
    Nanos phase_end_ = INT64_MAX;
    Code outcome_ = Code::OK;
    std::string outcome_text_;
    std::string unfinished_;  // the names of the required tasks that have not ended
    std::vector<Effect> effects_;
};

}  // namespace motet
