#include "core/durable/writer/commit/set_aside.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/durable/step/stored_message.h"

namespace motet::durable {

namespace {

constexpr Nanos kQuickRehearsal = 100 * kMillisecond;

DurableActor &actor_of(const Request &step) { return *DurableActor::of(step.cell.get()); }

// Returns whether all earlier steps of its actor are stored.
bool is_next_to_store(const Request &step) {
    const auto unconfirmed = actor_of(step).output().unconfirmed();
    return !unconfirmed.empty() && unconfirmed[0] == step.step;
}

bool writes_rows(const Request &step) { return step.step->rows || step.step->has_deleted(); }

// Returns "the table rows_chats_lines", or the like.
std::string name_of_tables(const Request &step) {
    std::set<std::string> names;
    for (const store::Table *table : tables_written_by(step)) {
        names.insert(table->name);
    }
    return names.empty() ? "the tables of " + actor_of(step).id.path
                         : (names.size() == 1 ? "the table " : "the tables ") + joined(names, " and ");
}

}  // namespace

std::set<const store::Table *> tables_written_by(const Request &step) {
    std::set<const store::Table *> tables;
    if (step.step->rows) {
        const Layout &layout = *actor_of(step).partition->layout;
        for (const auto &[place, row] : step.step->rows->changes) {
            tables.insert(layout.tables[place.first].get());
        }
        for (const auto &[table, through] : step.step->rows->cleared) {
            tables.insert(layout.tables[table].get());
        }
    }
    return tables;
}

bool is_void(const Request &step) { return actor_of(step).is_void(step.step->load) || step.cell->stopped(); }

// ---- Which steps wait

SetAside::Line *SetAside::find_line(const Request &step) {
    const auto found = lines_.empty() || !writes_rows(step) ? lines_.end() : lines_.find(name_of_tables(step));
    return found == lines_.end() ? nullptr : &found->second;
}

bool SetAside::must_wait(const Request &step) {
    const Line *line = find_line(step);
    return !is_void(step) && (step.is_suspect || (line && line->is_closed));
}

void SetAside::leave_line(Waiter &waiter) {
    if (std::exchange(waiter.line, nullptr)) {
        waiter.stage->waiters.erase(waiter.place);
    }
}

void SetAside::move(Waiter &waiter, Stage &stage) {
    waiter.steps.front().is_suspect = true;
    stage.waiters.splice(stage.waiters.end(), std::exchange(waiter.stage, &stage)->waiters, waiter.place);
}

// Its actor loses the later steps.
void SetAside::give_up(Waiter &waiter, const Status &why) {
    leave_line(waiter);
    Request first = std::move(waiter.steps.front());
    waiters_.erase(first.cell.get());
    on_given_up_(std::move(first), why);
}

// Follows each change of its first step. It lets the steps go that need not wait, and ends the waiter if none is left.
void SetAside::enter_line(Waiter &waiter) {
    leave_line(waiter);
    const Cell *cell = waiter.steps.front().cell.get();
    for (; !waiter.steps.empty() && !must_wait(waiter.steps.front()); waiter.steps.pop_front()) {
        steps_.push_back(std::move(waiter.steps.front()));
    }
    if (waiter.steps.empty()) {
        waiters_.erase(cell);
        return;
    }
    const std::string tables = name_of_tables(waiter.steps.front());
    Line &line = lines_[tables];
    if (line.is_empty() && !line.is_closed) {
        line.since = system_.clock().mono();
    }
    line.tables = tables;
    std::list<Waiter *> &untried = line.untried.waiters;
    waiter = {std::move(waiter.steps), &line, &line.untried, untried.insert(untried.end(), &waiter)};
}

bool SetAside::take(Request &step) {
    if (lines_.empty() || (!waiters_.contains(step.cell.get()) && !must_wait(step))) {
        return false;
    }
    Waiter &waiter = waiters_[step.cell.get()];
    waiter.steps.push_back(std::move(step));
    if (!waiter.line || is_void(waiter.steps.front())) {
        enter_line(waiter);
    }
    return true;
}

bool SetAside::take_failed(size_t count, const Status &why) {
    const auto is_named = [&why](const Request &step) {
        return std::ranges::any_of(tables_written_by(step),
                                   [&why](const store::Table *table) { return why.is_about(table->name); });
    };
    const auto end = steps_.begin() + static_cast<ptrdiff_t>(count);
    const bool has_named = std::any_of(steps_.begin(), end, is_named);
    bool has_any = false;
    for (auto each = steps_.begin(); each != end; ++each) {
        each->upload = 0;  // it may be gone by the next attempt
        if (has_named ? is_named(*each) : writes_rows(*each)) {
            has_any = each->is_suspect = true;
            Line &line = lines_[name_of_tables(*each)];
            line.since = line.is_empty() ? system_.clock().mono() : line.since;
            line.is_closed = true;
            line.windows = {1, 1};
            line.why = why.message();
            line.is_lock = why.code() == Code::NOT_BEGUN;
        }
    }
    // An actor can have later steps that wait already.
    std::unordered_map<const Cell *, size_t> taken;
    std::vector<Waiter *> changed;
    for (Request &each : std::exchange(steps_, {})) {
        if (!taken.contains(each.cell.get()) && !must_wait(each)) {
            steps_.push_back(std::move(each));
            continue;
        }
        Waiter &waiter = waiters_[each.cell.get()];
        const size_t before = taken[each.cell.get()]++;
        if (before == 0) {
            changed.push_back(&waiter);
        }
        waiter.steps.insert(waiter.steps.begin() + static_cast<ptrdiff_t>(before), std::move(each));
    }
    for (Waiter *waiter : changed) {
        enter_line(*waiter);
    }
    return has_any;
}

void SetAside::confirmed(const Request &step, Nanos now) {
    if (Line *line = find_line(step)) {
        line->stored_at = now;
    }
}

// Drops what is void, gives back what a move cannot wait for, and tells the actors and the queue what waits.
void SetAside::review(Nanos now) {
    review_at_ = now + 100 * kMillisecond;
    std::map<std::string, int64_t> bytes;
    std::vector<Waiter *> lost, overdue;
    for (auto &[tables, line] : lines_) {
        for (const Stage *stage : line.stages()) {
            for (Waiter *waiter : stage->waiters) {
                DurableActor &actor = actor_of(waiter->steps.front());
                if (is_void(waiter->steps.front())) {
                    lost.push_back(waiter);
                } else if (actor.stalls_partition.load() && is_next_to_store(waiter->steps.front())) {
                    overdue.push_back(waiter);
                } else {
                    actor.output().set_locked_out(now + kSecond);
                    bytes[actor.id.path] += static_cast<int64_t>(actor.output().bytes());
                }
            }
        }
    }
    for (Waiter *waiter : lost) {
        enter_line(*waiter);
    }
    for (Waiter *waiter : overdue) {
        const std::string &why = waiter->why.empty() ? waiter->line->why : waiter->why;
        give_up(*waiter, {Code::NOT_STORED, why + ", and its entity must move to another node"});
    }
    queue_.note_set_aside(bytes);
    std::erase_if(lines_, [](const auto &each) {
        const Line &line = each.second;
        return !line.is_closed && line.is_empty() && !line.untried.rehearsal.any() && !line.slow.rehearsal.any() &&
               !line.failed.rehearsal.any();
    });
}

// A lock and an error in the same tables are two problems, and each is named with a key that has met it.
void SetAside::add_waits(std::vector<StoreReport::TableWait> &waits) const {
    for (const auto &[tables, line] : lines_) {
        const auto is_locked_out = [](const Waiter *waiter) { return waiter->errors == 0; };
        const std::list<Waiter *> &failed = line.failed.waiters;
        int64_t untried = std::ssize(line.untried.waiters) + std::ssize(line.slow.waiters);
        for (const bool is_lock : {true, false}) {
            const auto fits = [&](const Waiter *waiter) { return is_locked_out(waiter) == is_lock; };
            if (const auto first = std::ranges::find_if(failed, fits); first != failed.end()) {
                const int64_t count = std::ranges::count_if(failed, fits) + std::exchange(untried, 0);
                waits.push_back(
                    {tables, actor_of((*first)->steps.front()).id, count - 1, (*first)->why, is_lock, line.since});
            }
        }
        if (untried > 0 && !line.why.empty()) {
            const Waiter *first = (line.slow.waiters.empty() ? line.untried : line.slow).waiters.front();
            waits.push_back(
                {tables, actor_of(first->steps.front()).id, untried - 1, line.why, line.is_lock, line.since});
        }
    }
}

// ---- Rehearsals

struct SetAside::Trial {
    std::vector<std::pair<Ptr<Cell>, std::shared_ptr<const Step>>> steps = {};
    Nanos sent_at = 0;
    Nanos stored_at = 0;                 // as its line had it then
    Nanos patience = kPatienceWithRows;  // 0: the timeout of the store
    size_t *window = nullptr;            // of its line, if it is a first try
};

struct SetAside::Outcome {
    Status status;
    Nanos time = 0;
};

void SetAside::rehearse(Round &round) {
    if (lines_.empty()) {
        return;
    }
    if (round.now >= review_at_ || waiters_.empty()) {
        review(round.now);
    }
    for (auto &[tables, line] : lines_) {
        for (Stage *stage : line.stages()) {
            if (!stage->rehearsal.any() && !stage->waiters.empty()) {
                send(round, line, *stage);
            }
        }
    }
}

// A step is rehearsed only when the earlier ones of its actor are stored. It would otherwise miss their rows, and its
// locks could hold up their commit.
//
// A retry waits longer for a lock, so that the step goes on as soon as that ends, and its holder can be found.
//
// Short first tries take turns between the oldest steps and the newest. So a step does not wait for all that hang
// before it, however many they are.
void SetAside::send(Round &round, Line &line, Stage &stage) {
    constexpr Nanos kLockWaitOfRetry = 500 * kMillisecond;
    struct Query {
        store::Rehearsal rehearsal;
        const Clock &clock;
    };
    const bool is_retry = &stage == &line.failed;
    Query query{{{}, is_retry ? kLockWaitOfRetry : store::kLockWait}, system_.clock()};
    Trial trial{.sent_at = round.now, .stored_at = line.stored_at};
    bool is_backward = false;
    if (&stage == &line.untried) {
        is_backward = line.takes_newest = line.has_hung && !line.takes_newest;
        trial.window = &line.windows[is_backward ? 1 : 0];
        trial.patience =
            line.has_hung ? std::clamp(3 * line.latest, kQuickRehearsal, kPatienceWithRows) : kPatienceWithRows;
    }
    RowBatcher rows;
    size_t bytes = 0;
    for (auto begin = stage.waiters.begin(), end = stage.waiters.end(); begin != end;) {
        const Waiter *waiter = is_backward ? *--end : *begin++;
        if (trial.steps.size() == (trial.window ? *trial.window : 1) || bytes >= kMaxBytesOfBatch ||
            round.now < waiter->retry_at) {
            break;
        }
        const Request &first = waiter->steps.front();
        DurableActor &actor = actor_of(first);
        if (is_next_to_store(first)) {
            rows.add(query.rehearsal.rows, actor.id, *actor.partition->layout, first.step->rows.get(),
                     first.step->has_deleted());
            trial.patience = waiter->errors < 2 ? trial.patience << 2 * waiter->errors : 0;
            trial.steps.emplace_back(first.cell, first.step);
            bytes += first.step->bytes;
        }
    }
    if (trial.steps.empty()) {
        return;
    }
    query.rehearsal.patience = trial.patience;
    const auto ask = [](store::StoreQueries &store, const Query &own) -> Result<Outcome> {
        const Nanos begin = own.clock.mono();
        Status status = store.rehearse(own.rehearsal);
        if (!status.ok() && !store::is_rejection(status)) {
            return status;
        }
        return Outcome{std::move(status), own.clock.mono() - begin};
    };
    const auto take = [this, &line, trial = std::move(trial)](const Query &, Result<Outcome> found) {
        Status &error = found.status();
        take_answer(line, trial, found.ok() ? std::move(found.value()) : Outcome{{Code::IO, error.message()}});
        return std::move(error);
    };
    round.jobs.add(is_retry ? Lane::retries : Lane::rehearsals, std::move(query), ask, take, stage.rehearsal.token());
}

// Only a commit can tell whether a value is wrong, because that depends on the order of the steps. So such an answer
// lets them pass.
void SetAside::take_answer(Line &line, const Trial &trial, const Outcome &outcome) {
    std::vector<Waiter *> group;
    for (const auto &[cell, step] : trial.steps) {
        const auto found = waiters_.find(cell.get());
        if (found != waiters_.end() && found->second.steps.front().step == step &&
            !is_void(found->second.steps.front())) {
            group.push_back(&found->second);
        }
    }
    if (group.empty()) {
        return;
    }
    const Code code = outcome.status.code();
    if (code == Code::OK || code == Code::REFUSAL || code == Code::INVALID) {
        return pass(line, trial, group, outcome.time);
    }
    line.why = outcome.status.message();
    line.is_lock = code == Code::NOT_BEGUN;
    const bool has_hung = trial.window && !line.is_lock && system_.clock().mono() - trial.sent_at >= trial.patience;
    if (trial.window) {
        line.is_closed = true;
        line.has_hung = line.has_hung || has_hung;
        *trial.window = std::max<size_t>(trial.steps.size() / 2, 1);
    }
    if (trial.steps.size() == 1) {
        has_hung &&trial.patience < kPatienceWithRows ? move(*group[0], line.slow)
                                                      : fail(*group[0], trial, outcome.status);
    }
}

// All other steps of the node will wait for the commit of a group, so a slow one does not grow.
void SetAside::pass(Line &line, const Trial &trial, std::span<Waiter *const> group, Nanos time) {
    line.latest = time;
    line.fastest = std::min(line.fastest, time);
    if (trial.window && group.size() == *trial.window &&
        (time < kQuickRehearsal || (time < kPatienceWithRows / 2 && time < line.fastest * 3 / 2))) {
        *trial.window *= 2;
    }
    for (Waiter *waiter : group) {
        Request first = std::move(waiter->steps.front());
        first.is_suspect = false;
        first.patience = std::min(2 * (first.patience + time) + kPatienceWithRows / 4, 3600 * kSecond);
        const Cell *cell = first.cell.get();
        steps_.push_back(std::move(first));
        waiter->steps.pop_front();
        leave_line(*waiter);
        waiter->steps.empty() ? void(waiters_.erase(cell)) : enter_line(*waiter);
    }
    const auto is_suspect = [](const Waiter *waiter) { return waiter->steps.front().is_suspect; };
    const std::list<Waiter *> &untried = line.untried.waiters;
    const bool still_hangs = line.has_hung && (!line.slow.waiters.empty() || !line.failed.waiters.empty());
    if (line.is_closed && !still_hangs && std::ranges::none_of(untried, is_suspect)) {
        line.is_closed = line.has_hung = false;
        for (Waiter *waiter : std::vector(untried.begin(), untried.end())) {
            enter_line(*waiter);
        }
    }
}

// A code cannot tell a bad value from a trigger whose remote end is down. So a step is to blame only if its tables have
// taken another one between two of its errors. Otherwise it is given back: soon if it is alone, since nothing will ever
// tell more, and late if the trouble seems to be a general one.
void SetAside::fail(Waiter &waiter, const Trial &trial, const Status &why) {
    constexpr int32_t kErrors = 3;
    constexpr Nanos kSoon = 3 * kSecond, kLate = 30 * kSecond;
    const Nanos now = system_.clock().mono();
    Stage &failed = waiter.line->failed;
    move(waiter, failed);
    if (why.code() == Code::NOT_BEGUN) {
        waiter.errors = 0;
    } else if (waiter.errors++ == 0) {
        waiter.first_error = now;
    }
    const Nanos age = waiter.errors > 0 ? now - waiter.first_error : 0;
    const bool has_answer = why.code() == Code::FAILED;
    const bool is_to_blame = has_answer && trial.stored_at > waiter.first_error;
    if (waiter.errors >= kErrors &&
        age >= (is_to_blame || (has_answer && failed.waiters.size() == 1) ? kSoon : kLate)) {
        return give_up(waiter, {is_to_blame ? Code::FAILED : Code::NOT_STORED, why.message()});
    }
    waiter.why = why.message();
    waiter.retry_at = trial.sent_at + std::clamp(age / 2, 100 * kMillisecond, kSecond);
}

}  // namespace motet::durable
