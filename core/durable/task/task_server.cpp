#include "core/durable/task/task_server.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/assertion.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/context.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/system.h"

namespace motet::durable {

namespace {

constexpr int32_t kFailuresOfBrokenServer = 5;

class ServingActor final : public Behavior {
  public:
    explicit ServingActor(std::function<void()> on_stop) : on_stop_(std::move(on_stop)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        if (envelope.type() == types::post_stop) {
            on_stop_();
        }
        if (is_signal(envelope.type())) {
            return Code::OK;
        }
        context.drop(Code::UNTRUSTED, "it runs only the attempts of tasks; start one from an entity");
        return Code::OK;
    }

  private:
    const std::function<void()> on_stop_;
};

}  // namespace

Result<std::shared_ptr<TaskServer>> TaskServer::spawn(Cell &parent, const Props &props, ActorName name,
                                                      const TaskSettings &settings, std::function<void()> on_stop) {
    const Ptr<Props> own = props.for_maker();
    own->dispatcher = "internal";
    own->make_behavior = [on_stop](Context &) { return std::unique_ptr<Behavior>(new ServingActor(on_stop)); };
    Result<Ptr<Cell>> actor = parent.system().spawner().create(parent, own, std::move(name));
    if (!actor.ok()) {
        return std::move(actor.status());
    }
    parent.system().monitor().allow_slow_handlers(*actor.value());
    const Ptr<Props> of_children = props.for_made();
    of_children->strategies[SpawnStage::storage] = nullptr;
    // A task may block, and must then hold up neither entities nor other tasks. Other languages have their own threads.
    if (props.make_behavior && !props.run_elsewhere() &&
        (props.dispatcher == "default" || props.dispatcher == "blocking")) {
        of_children->dispatcher = "pinned";
    }
    auto server = std::make_shared<TaskServer>(actor.value(), of_children, settings);
    Result<Ptr<Cell>> first = server->take();
    if (!first.ok()) {
        actor.value()->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        return std::move(first.status());
    }
    server->give_back(std::move(first.value()));
    return server;
}

TaskServer::TaskServer(Ptr<Cell> actor, Ptr<const Props> of_children, const TaskSettings &its_settings)
    : kind(actor->name()), settings(its_settings), actor_(std::move(actor)), of_children_(std::move(of_children)) {}

Result<Ptr<Cell>> TaskServer::take() {
    while (!idle_.empty() && idle_.back()->stopped()) {
        idle_.pop_back();
    }
    if (idle_.empty()) {
        Result<Ptr<Cell>> made =
            actor_->system().spawner().create(*actor_, of_children_, ActorName::generated(created_++));
        if (!made.ok()) {
            return made;
        }
        idle_.push_back(std::move(made.value()));
    }
    ++busy_;
    changed_at_ = actor_->system().clock().mono();
    Ptr<Cell> child = std::move(idle_.back());
    idle_.pop_back();
    return child;
}

void TaskServer::give_back(Ptr<Cell> child) {
    --busy_;
    changed_at_ = actor_->system().clock().mono();
    idle_.push_back(std::move(child));
    MOTET_ASSERT(busy_ >= 0 && idle_.size() + static_cast<size_t>(busy_) <= created_);
}

// With twice its limit of such attempts, the server has no place left, and only a restart of its process can help.
void TaskServer::note_canceled(Nanos hangs_at, int64_t group, const std::string &task) {
    hang_times_.emplace(hangs_at, group);
    last_canceled_ = task;
    if (std::ssize(hang_times_) == 2 * int64_t{settings.limit}) {
        actor_->system().monitor().overruns().note_blocked(
            this, hangs_at,
            "all places of " + kind + " have been kept by canceled attempts that do not stop, such as " + task);
    }
}

void TaskServer::note_returned(Nanos hangs_at, int64_t group) {
    hang_times_.erase(hang_times_.find({hangs_at, group}));
    if (std::ssize(hang_times_) == 2 * int64_t{settings.limit} - 1) {
        actor_->system().monitor().overruns().note_free(this);
    }
}

const std::string &TaskServer::release() {
    const Contracts *contracts = actor_->system().extensions().find<Contracts>();
    if (!contracts) {
        std::abort();  // each node has them; without this check, GCC warns of the null pointer
    }
    if (const uint64_t revision = contracts->revision(); std::exchange(revision_, revision) != revision) {
        release_ = contract::fingerprint_of_class(contracts->catalog(), kind);
    }
    return release_;
}

bool TaskServer::has_stalled(Nanos now) {
    constexpr Nanos kStall = 300 * kSecond;
    const bool has = busy_ > 0 && changed_at_ <= now - kStall;
    changed_at_ = has ? INT64_MAX : changed_at_;
    return has;
}

int32_t TaskServer::hanging(Nanos now) const {
    return static_cast<int32_t>(std::distance(hang_times_.begin(), hang_times_.upper_bound({now, INT64_MAX})));
}

void TaskServer::add_groups_in_grace(std::vector<int64_t> &groups, Nanos now) const {
    for (auto each = hang_times_.upper_bound({now, INT64_MAX}); each != hang_times_.end(); ++each) {
        groups.push_back(each->second);
    }
}

int32_t TaskServer::free_places(Nanos now) const {
    return std::max(settings.limit - busy_ + std::min(hanging(now), settings.limit), 0);
}

int32_t TaskServer::room(Nanos now, bool is_braked) const {
    if (now < rests_until_ || (is_braked && now < health_.gap_ends)) {
        return 0;
    }
    return std::min(free_places(now), is_braked ? 1 : INT32_MAX);
}

void TaskServer::note_failure(Nanos now) {
    health_.failures = health_.has_good_probe(now) ? 1 : std::min(health_.failures + 1, kFailuresOfBrokenServer);
    health_.is_probing = false;
}

void TaskServer::note_probe(Nanos now) {
    health_.is_probing = true;
    health_.gap = std::clamp(2 * health_.gap, kSecond, 60 * kSecond);
    health_.gap_ends = now + health_.gap;
}

// A server that fails beside a sound one is soon braked. So it reaches the limit only if it has no use for the entries.
void TaskServer::note_left_waiting(int64_t serial, int32_t runs) {
    constexpr size_t kMostRemembered = 10'000;
    if (has_had_all_runs(serial, runs)) {
        health_.sole_runs[serial] = runs;
    }
    if (health_.sole_runs.size() > kMostRemembered) {
        health_.sole_runs.erase(health_.sole_runs.begin());
    }
}

bool TaskServer::has_had_all_runs(int64_t serial, int32_t runs) const {
    const auto found = health_.sole_runs.find(serial);
    return runs == (found == health_.sole_runs.end() ? 0 : found->second) + 1;
}

void TaskServer::rest(Nanos until) {
    rests_until_ = until;
    health_.is_probing = false;
}

bool TaskServer::is_failing(Nanos now) const {
    return health_.failures == kFailuresOfBrokenServer && !health_.has_good_probe(now);
}

}  // namespace motet::durable
