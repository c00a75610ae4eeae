#include "core/entity/task/task_server.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/local/actor/context.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/system.h"

namespace motet::durable {

namespace {

// Requests of the engine go to a child, so that a pool can still be asked to replace its workers.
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
        if (envelope.type() >= types::first_user) {
            context.drop(Code::UNTRUSTED, "it runs only the attempts of tasks; start one from an entity");
            return Code::OK;
        }
        const std::vector<Ptr<Cell>> children = context.self().children().all();
        if (children.empty()) {
            return Code::UNHANDLED;
        }
        (void)context.forward(*children.front());
        return Code::OK;
    }

  private:
    const std::function<void()> on_stop_;
};

bool makes_more_than_a_cell(const Props &props, const System &system) {
    return std::ranges::any_of(kSpawnStages, [&](SpawnStage stage) { return props.strategies.applies(stage, system); });
}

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
    : kind(actor->name()), settings(its_settings), actor_(std::move(actor)), of_children_(std::move(of_children)),
      shares_child_(makes_more_than_a_cell(*of_children_, actor_->system())) {}

Result<Ptr<Cell>> TaskServer::take() {
    while (!idle_.empty() && idle_.back()->stopped()) {
        idle_.pop_back();
    }
    if (idle_.empty()) {
        Result<Ptr<Cell>> made = actor_->system().spawner().spawn_from(SpawnStage::placement, *actor_, of_children_,
                                                                       ActorName::generated(created_++));
        if (!made.ok()) {
            return made;
        }
        idle_.push_back(std::move(made.value()));
    }
    ++busy_;
    ++taken_;
    Ptr<Cell> child = idle_.back();
    idle_.resize(idle_.size() - (shares_child_ ? 0 : 1));
    return child;
}

void TaskServer::give_back(Ptr<Cell> child) {
    --busy_;
    if (!shares_child_) {
        idle_.push_back(std::move(child));
    }
    MOTET_ASSERT(busy_ >= 0 && (shares_child_ || idle_.size() + static_cast<size_t>(busy_) <= created_));
}

// Such a failure has the code of any other, but it begins with the path of the child, and not with a text of a handler.
bool TaskServer::is_crash(const Status &failure) const {
    return shares_child_ && (failure.code() == Code::FAILED || failure.code() == Code::UNREACHABLE) &&
           std::string_view(failure.message()).starts_with("ask to " + actor_->public_path() + "/");
}

void TaskServer::note_outcome(bool has_answered, Nanos now) {
    taken_at_failure_ = taken_;
    failures_ = has_answered ? 0 : std::min(failures_ + 1, 10);
    failing_until_ = has_answered ? 0 : now + std::min(kSecond << failures_, 600 * kSecond);
}

}  // namespace motet::durable
