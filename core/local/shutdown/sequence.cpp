#include "core/local/shutdown/sequence.h"

#include <algorithm>
#include <ranges>

namespace motet {

std::optional<size_t> ShutdownSequence::find_phase(std::string_view name) const {
    const auto found =
        std::find_if(phases_.begin(), phases_.end(), [&](const Phase &phase) { return phase.name == name; });
    return found == phases_.end() ? std::nullopt : std::optional<size_t>(found - phases_.begin());
}

static Status no_such_phase(std::string_view name, const std::vector<Phase> &phases) {
    std::string text = "there is no phase \"" + std::string(name.substr(0, 100)) + "\" of the shutdown; there are";
    for (const Phase &phase : phases) {
        text += (&phase == phases.data() ? ": " : ", ") + phase.name;
    }
    return Status(Code::NOT_FOUND, text);
}

Result<TaskNumber> ShutdownSequence::add(std::string_view phase, std::string name, bool is_required) {
    const std::optional<size_t> place = find_phase(phase);
    if (!place) {
        return no_such_phase(phase, phases_);
    }
    if (name.empty()) {
        return Status(Code::INVALID, "a task of phase " + std::string(phase) + " needs a name for the log");
    }
    if (state_ == State::finished || (state_ == State::running && *place <= current_)) {
        return Status(Code::INVALID_STATE,
                      "task \"" + name + "\" is too late: phase " + std::string(phase) + " of the shutdown has begun");
    }
    tasks_.emplace(++last_task_, Task{std::move(name), *place, is_required});
    return last_task_;
}

bool ShutdownSequence::cancel(TaskNumber task) { return running_.count(task) == 0 && tasks_.erase(task) != 0; }

Status ShutdownSequence::run(Nanos now, ShutdownReason reason, std::string_view from, Nanos within) {
    const std::optional<size_t> first = from.empty() ? 0 : find_phase(from);
    if (!first) {
        return no_such_phase(from, phases_);
    }
    const bool sooner = within >= 0 && now + within < deadline_;
    deadline_ = sooner ? now + within : deadline_;
    end_ = sooner ? std::min(end_, now + std::max(within, kLeastEnd)) : end_;
    if (state_ == State::idle) {
        state_ = State::running;
        reason_ = reason;
        log(LogLevel::info, std::string("shutdown begins, reason ") + reason_name(reason));
        enter(now, *first);
    } else if (state_ == State::running && *first > current_) {
        abandon_tasks();
        enter(now, *first);
    } else if (state_ == State::running && sooner) {
        phase_end_ = std::min(phase_end_, std::max(latest_end(now), now + phase().least));
        on_timer(now);
    }
    return {};
}

void ShutdownSequence::completed(Nanos now, TaskNumber task, const Status &outcome) {
    if (running_.erase(task) == 0) {
        return;
    }
    const auto ended = tasks_.extract(task);
    if (!outcome.ok()) {
        fail(now, outcome.code(),
             "phase " + phase().name + ", task \"" + ended.mapped().name + "\" failed: " + outcome.message());
    } else if (running_.empty()) {
        leave(now);
    }
}

void ShutdownSequence::prolong(Nanos now) {
    if (state_ == State::running && phase().can_grow) {
        phase_end_ = std::max(phase_end_, std::min(now + phase().timeout, latest_end(phase_begin_)));
    }
}

void ShutdownSequence::on_timer(Nanos now) {
    if (state_ != State::running || now < phase_end_) {
        return;
    }
    std::string names;
    for (const TaskNumber task : running_) {
        names += (names.empty() ? "\"" : ", \"") + tasks_.at(task).name + "\"";
    }
    abandon_tasks();
    fail(now, Code::TIMEOUT, "phase " + phase().name + " is over, but some tasks have not ended: " + names);
}

// Reports a failure. The phase continues with its other tasks, unless it must not recover.
void ShutdownSequence::fail(Nanos now, Code code, const std::string &text) {
    log(LogLevel::warning, "shutdown " + text);
    if (!phase().recover && outcome_ == Code::OK) {
        outcome_ = code;
        outcome_text_ = "shutdown " + text;
        abandon_tasks();
        in_last() ? leave(now) : enter(now, phases_.size() - 1);
    } else if (running_.empty()) {
        leave(now);
    }
}

// These tasks can continue, but the shutdown does not wait for them.
void ShutdownSequence::abandon_tasks() {
    for (const TaskNumber task : std::exchange(running_, {})) {
        note_unfinished(tasks_.extract(task).mapped());
    }
}

void ShutdownSequence::note_unfinished(const Task &task) {
    constexpr size_t kReadable = 500;
    if (task.is_required && unfinished_.size() < kReadable) {
        unfinished_ += (unfinished_.empty() ? "\"" : ", \"") + task.name + "\" in " + phases_[task.phase].name;
    }
}

Status ShutdownSequence::unfinished() const {
    return unfinished_.empty() ? Status()
                               : Status(Code::TIMEOUT, "the shutdown had no time for the tasks " + unfinished_ +
                                                           "; give the close more time, or raise "
                                                           "shutdown.phase.<name>.timeout");
}

void ShutdownSequence::leave(Nanos now) {
    if (in_last()) {
        state_ = State::finished;
        tasks_.clear();
        if (const Status late = unfinished(); !late.ok() && outcome_ == Code::OK) {
            log(LogLevel::warning, late.message());  // a destructor has no other way to report it
            outcome_ = late.code();
            outcome_text_ = late.message();
        }
        effects_.emplace_back(Finish{outcome_, outcome_text_, std::min(end_, phase_end_ + kLeastEnd)});
    } else {
        enter(now, current_ + 1);
    }
}

void ShutdownSequence::enter(Nanos now, size_t phase) {
    for (current_ = phase; !in_last(); ++current_) {
        const auto mine = [this](const auto &task) { return task.second.phase == current_; };
        if (std::none_of(tasks_.begin(), tasks_.end(), mine)) {
            continue;
        }
        if (!this->phase().enabled) {
            log(LogLevel::info, "shutdown phase " + this->phase().name + " is disabled");
        } else if (deadline_ <= now && this->phase().least == 0) {
            log(LogLevel::info, "shutdown phase " + this->phase().name + " is skipped: no time is left");
            for (const auto &task : tasks_ | std::views::filter(mine)) {
                note_unfinished(task.second);
            }
        } else {
            break;
        }
    }
    begin_tasks(now);
}

// A phase leaves half of the time to later ones. The last phase leaves only the time for the steps after it.
Nanos ShutdownSequence::latest_end(Nanos now) const {
    const Nanos half = now + (deadline_ - now) / 2;
    return in_last() ? std::max(half, deadline_ - kLeastEnd) : half;
}

void ShutdownSequence::begin_tasks(Nanos now) {
    phase_begin_ = now;
    const bool takes_the_rest = phase().takes_rest && deadline_ != INT64_MAX;
    phase_end_ = takes_the_rest ? latest_end(now) : std::min(now + phase().timeout, latest_end(now));
    phase_end_ = std::max(phase_end_, now + phase().least);
    if (deadline_ <= now) {  // earlier phases can have used more than the whole time
        end_ = std::max(end_, now + kLeastEnd);
    }
    log(LogLevel::debug, "shutdown phase " + phase().name);
    for (const auto &[number, task] : tasks_) {
        if (task.phase == current_) {
            running_.insert(number);
            effects_.emplace_back(BeginTask{number});
        }
    }
    if (phase_end_ <= now) {  // no time is left for them
        abandon_tasks();
    }
    if (running_.empty()) {
        leave(now);
    }
}

}  // namespace motet
