#include "core/features/worker/rollouts.h"

#include <msgpack.hpp>

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

#include "core/features/worker/trial.h"
#include "core/features/worker/worker.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/context.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

// One worker in a rollout.
struct RolloutStep {
    Ptr<Cell> proxy;
    Worker *worker;                                  // of the proxy, which keeps it in memory
    std::shared_ptr<const WorkerSettings> before{};  // the rollout
    Worker::Progress progress = {Worker::Stage::waiting};
};

namespace {

struct ReplaceWorkersFields {
    std::vector<std::string> command;
    std::map<std::string, std::string> environment;
    bool one_at_a_time = false;

    static constexpr std::string_view names[] = {"command", "environment", "one_at_a_time"};
    static constexpr size_t kRequired = 0;
    auto fields(auto use) { return use(command, environment, one_at_a_time); }
};

struct WorkersReplacedKeys {
    static constexpr std::string_view names[] = {"count"};
};

// Those that do not run come first, so that a pool does not lose its last running process while others could be mended.
std::vector<RolloutStep> workers_at(Cell &target) {
    std::multimap<std::tuple<bool, int>, RolloutStep> ordered;
    for (const Ptr<Cell> &cell : target.routing() ? target.children().all() : std::vector{Ptr<Cell>(&target)}) {
        if (auto *worker = dynamic_cast<Worker *>(offload_of(*cell)); worker && !cell->stopped()) {
            ordered.emplace(std::tuple(worker->is_available(), worker->settings().index), RolloutStep{cell, worker});
        }
    }
    std::vector<RolloutStep> steps;
    for (auto &[order, step] : ordered) {
        steps.push_back(std::move(step));
    }
    return steps;
}

Status check_rollout(Cell &target, const WorkerChanges &changes) {
    const std::vector<RolloutStep> steps = workers_at(target);
    if (steps.empty()) {
        return {Code::INVALID, target.tree().local_path() + " has no worker processes; expected an actor with "
                                                            "process.command, or a pool of those"};
    }
    for (const auto &[name, value] : changes.environment) {
        if (name.empty() || name.find('=') != std::string::npos) {
            return {Code::BAD_VALUE, "variable \"" + name + "\": expected a name without '='"};
        }
    }
    WorkerSettings settings = *steps[0].worker->launch_settings();
    return changes.apply(settings);
}

}  // namespace

// Looks at its workers with a timer. That costs little beside the start of a process, and also finds the routees that
// the pool has added or removed meanwhile.
class Rollouts::Rollout final : public Behavior {
  public:
    Rollout(Rollouts &all, Ptr<Cell> target, RolloutRequest request, Ref asker)
        : all_(all), target_(std::move(target)), request_(std::move(request)), asker_(std::move(asker)),
          earlier_(all.changes_of(*target_)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        constexpr Nanos kOften = 20 * kMillisecond;
        if (envelope.type() == types::pre_start) {
            return context.self().timers().start(1, {.interval = kOften}, types::check, {}, {}).code();
        }
        if (envelope.type() == types::check) {
            follow_batch(context.system().clock().mono());
            if (batch_.empty() && !begin_batch()) {
                context.self().timers().cancel_all();
                context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
                return Code::OK;
            }
            all_.note(*target_, has_visited_all_ ? later() : earlier_, progress_);
        } else if (envelope.type() == types::post_stop) {
            finish(context);
        }
        return Code::OK;
    }

  private:
    using Stage = Worker::Stage;

    bool rolls_back() const { return !progress_.failure.empty(); }

    WorkerChanges later() const {
        WorkerChanges changes = earlier_;
        changes.add(rolls_back() ? WorkerChanges() : request_.changes);
        return changes;
    }

    // No successor takes over before all are ready. So if one cannot start, no caller has met the new model.
    void follow_batch(Nanos now) {
        using Permission = Worker::Permission;
        const bool are_ready =
            std::ranges::all_of(batch_, [](const auto &step) { return step.progress.stage >= Stage::ready; });
        const Permission permission = !are_ready                     ? Permission::start
                                      : is_going_back_ || judge(now) ? Permission::keep
                                                                     : Permission::take_over;
        for (RolloutStep &step : batch_) {
            step.progress =
                step.proxy->stopped() ? Worker::Progress{Stage::needless} : step.worker->follow_replacement(permission);
            if (step.progress.stage == Stage::failed) {
                fail(step, (are_ready ? "has failed: " : "cannot start: ") + step.progress.failure);
            } else if (step.progress.stage == Stage::done && !is_going_back_) {
                replaced_.push_back(step);
                ++progress_.replaced;
            }
        }
        std::erase_if(batch_, [](const RolloutStep &step) { return step.progress.stage >= Stage::done; });
    }

    // Returns whether the new processes have passed their trial. They are judged together, because one of them may get
    // only the bad requests.
    bool judge(Nanos now) {
        JobTally before;
        JobTally after;
        bool is_busy = false;
        for (const RolloutStep &step : batch_) {
            if (step.progress.stage != Stage::trying) {
                return step.progress.stage > Stage::trying && trial_.has_passed();
            }
            before = before + step.progress.before;
            after = after + step.progress.after;
            is_busy = is_busy || step.progress.is_busy;
        }
        before = before.all() > 0 ? before : tally_of_others();
        if (!batch_.empty() && trial_.fails(now, before, after, is_busy)) {
            fail(batch_.front(), "has failed too many jobs: " + std::to_string(after.failed) + " of " +
                                     std::to_string(after.all()) + " have failed with the new model, and " +
                                     std::to_string(before.failed) + " of " + std::to_string(before.all()) +
                                     " with the old one");
        }
        return trial_.has_passed();
    }

    // An old process may have had no job, or may not have run. The rest of the pool then shows what is usual.
    JobTally tally_of_others() const {
        JobTally all;
        for (const RolloutStep &other : workers_at(*target_)) {
            if (std::ranges::find(batch_, other.worker, &RolloutStep::worker) == batch_.end()) {
                all = all + other.worker->tally();
            }
        }
        return all;
    }

    void fail(const RolloutStep &step, const std::string &failure) {
        if (is_going_back_) {
            progress_.failure += "; some new ones stay, because an old one " + failure;
            replaced_.clear();
        }
        if (rolls_back()) {
            return;
        }
        // This worker has no process now. It gets an old one before any other goes back, so that only one is missing.
        if (request_.one_at_a_time && !replaced_.empty()) {
            replaced_.push_back(step);
        }
        progress_.failure = "the worker processes of " + target_->tree().local_path() +
                            " were not replaced, because the new one with the index " +
                            std::to_string(step.worker->settings().index) + " " + failure;
        for (const RolloutStep &other : batch_) {
            other.worker->cancel_replacement();
        }
    }

    // Returns false if nothing is left to do. The pool may be creating a routee with the old settings at the moment at
    // which the new ones begin to count, so one more search follows that.
    bool begin_batch() {
        if (rolls_back()) {
            return begin_to_go_back();
        }
        trial_ = {};
        std::vector<RolloutStep> left = workers_at(*target_);
        std::erase_if(left, [this](const RolloutStep &step) { return visited_.contains(step.proxy->incarnation()); });
        progress_.workers = progress_.replaced + std::ssize(left);
        if (left.empty()) {
            return !std::exchange(has_visited_all_, true);
        }
        left.erase(request_.one_at_a_time ? left.begin() + 1 : left.end(), left.end());
        for (RolloutStep &step : left) {
            visited_.insert(step.proxy->incarnation());
            step.before = step.worker->launch_settings();
            const auto settings = std::make_shared<WorkerSettings>(*step.before);
            const Status valid = request_.changes.apply(*settings);
            if (!valid.ok() || !step.worker->replace(settings, request_.one_at_a_time)) {
                fail(step, "cannot start: " +
                               (valid.ok() ? "another replacement of this worker is under way" : valid.message()));
                break;
            }
            batch_.push_back(std::move(step));
        }
        return true;
    }

    // Without changes, a process of the old kind would load the same files as the new one.
    bool begin_to_go_back() {
        is_going_back_ = true;
        while (!request_.changes.empty() && !replaced_.empty() && batch_.empty()) {
            RolloutStep step = std::move(replaced_.back());
            replaced_.pop_back();
            step.progress = {Stage::waiting};
            if (step.worker->replace(step.before, request_.one_at_a_time)) {
                batch_.push_back(std::move(step));
            }
        }
        return !batch_.empty();
    }

    void finish(Context &context) {
        const std::string path = target_->tree().local_path();
        if (!rolls_back() && (!has_visited_all_ || target_->stopped())) {
            progress_.failure = path + " has stopped before its worker processes were replaced";
        }
        progress_.has_ended = true;
        all_.note(*target_, later(), progress_);
        if (rolls_back()) {
            context.system().log().warning(progress_.failure);
            Ask::fail(asker_.get(), {}, Code::FAILED, progress_.failure, target_.get());
            return;
        }
        context.system().log().info(path + ": " + std::to_string(progress_.replaced) +
                                    " worker processes were replaced");
        if (asker_) {
            (void)asker_->tell(types::workers_replaced, encode_body<WorkersReplacedKeys>(progress_.replaced),
                               target_.get(), {});
        }
    }

    Rollouts &all_;
    const Ptr<Cell> target_;
    const RolloutRequest request_;
    const Ref asker_;
    const WorkerChanges earlier_;  // of earlier rollouts
    RolloutProgress progress_;
    std::set<uint64_t> visited_;         // the incarnations of proxies
    std::vector<RolloutStep> batch_;     // are being replaced
    std::vector<RolloutStep> replaced_;  // have the new settings
    ModelTrial trial_;                   // of the batch
    bool has_visited_all_ = false;
    bool is_going_back_ = false;
};

Status Rollouts::begin(Cell &target, RolloutRequest request, Ref asker) {
    if (Status valid = check_rollout(target, request.changes); !valid.ok()) {
        return valid;
    }
    const auto props =
        Props::internal([this, cell = Ptr<Cell>(&target), request = std::move(request), asker = std::move(asker)](
                            Context &) { return std::make_unique<Rollout>(*this, cell, request, asker); });
    props->supervision.directive = Directive::stop;
    const Ptr<Cell> guardian = target.system().guardians().system();
    const auto workers = std::ssize(workers_at(target));
    {
        std::vector<Ptr<Cell>> released;  // after the lock
        const std::lock_guard lock(mutex_);
        if (is_closed_ || !guardian) {
            return {Code::CLOSED, "the system is closed"};
        }
        for (auto each = records_.begin(); each != records_.end();) {
            released.push_back(each->second.target);
            each = each->second.target->stopped() ? records_.erase(each) : std::next(each);
        }
        const auto [record, is_new] = records_.try_emplace(&target, Record{Ptr<Cell>(&target), {}, {}});
        if (!is_new && !record->second.progress.has_ended) {
            return {Code::INVALID_STATE, "the worker processes of " + target.tree().local_path() +
                                             " are being replaced already; wait until that has ended"};
        }
        record->second.progress = {.workers = workers};
    }
    Result<Ptr<Cell>> actor = target.system().spawn(*guardian, props, {}, false);
    if (!actor.ok()) {
        note(target, changes_of(target), {.has_ended = true, .failure = actor.status().message()});
    }
    return std::move(actor.status());
}

void Rollouts::note(const Cell &target, const WorkerChanges &changes, const RolloutProgress &progress) {
    const std::lock_guard lock(mutex_);
    if (const auto record = records_.find(&target); record != records_.end()) {
        record->second.changes = changes;
        record->second.progress = progress;
    }
}

Result<RolloutProgress> Rollouts::progress_of(const Cell &target) const {
    const std::lock_guard lock(mutex_);
    const auto record = records_.find(&target);
    if (record == records_.end()) {
        return Status(Code::NOT_FOUND,
                      "the worker processes of " + target.tree().local_path() + " were never replaced");
    }
    return record->second.progress;
}

WorkerChanges Rollouts::changes_of(const Cell &pool) const {
    const std::lock_guard lock(mutex_);
    const auto record = records_.find(&pool);
    return record == records_.end() ? WorkerChanges() : record->second.changes;
}

void Rollouts::close(Nanos) {
    std::map<const Cell *, Record> released;  // after the lock
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    released.swap(records_);
}

void replace_workers(Cell &target, const Envelope &request) {
    const auto fields = decode<ReplaceWorkersFields>(request.payload());
    const Status begun =
        !fields ? Status(Code::MALFORMED, "a ReplaceWorkers has a list of texts, a map of texts and a boolean")
                : target.system().extensions().get<Rollouts>().begin(
                      target, {{fields->command, fields->environment}, fields->one_at_a_time}, hold(request.sender()));
    if (!begun.ok() && !Ask::fail(request, begun.code(), begun.message(), &target)) {
        target.system().log().write(LogLevel::warning, [&] { return begun.message(); });
    }
}

}  // namespace motet
