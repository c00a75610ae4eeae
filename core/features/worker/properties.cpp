#include "core/features/worker/properties.h"

#include <set>

#include "core/base/config/keys.h"
#include "core/features/worker/worker.h"
#include "core/features/worker/worker_processes.h"
#include "core/features/worker/worker_proxy.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr size_t kMaxWorkerArguments = Channel::kMaxPacket / 2;

// Returns why these props cannot run in a worker process of this system.
Status check_worker(System &system, const Props &props) {
    if (props.supervision.elsewhere) {
        return {Code::PEER_REFUSED, "an actor that another node creates may not run a command"};
    }
    if (system.driver()) {
        return {Code::INVALID_STATE, "a simulated node cannot start a process; register the type in the test instead"};
    }
    if (!system.config().boolean("remote.enabled")) {
        return {Code::INVALID_STATE, "remote.enabled is off, so a process cannot reach this node"};
    }
    if (system.config().boolean("remote.untrusted-mode") && !uses_keys(system.config())) {
        return {Code::INVALID_STATE,
                "remote.untrusted-mode is on without keys, so this node cannot trust the process; give it keys"};
    }
    if (props.type.empty()) {
        return {Code::INVALID, "the props must name a type that the process registers"};
    }
    if (props.arguments && props.arguments->size() > kMaxWorkerArguments) {
        return {Code::TOO_LARGE, "the actor has " + std::to_string(props.arguments->size()) +
                                     " bytes of arguments; accepted are " + std::to_string(kMaxWorkerArguments)};
    }
    return {};
}

// Returns the lowest index that no other routee has; 0 outside of a pool.
int free_index(const Cell &parent) {
    std::set<int> used;
    for (const Ptr<Cell> &routee : parent.routing() ? parent.children().all() : std::vector<Ptr<Cell>>()) {
        if (const auto *worker = dynamic_cast<const Worker *>(offload_of(*routee))) {
            used.insert(worker->settings().index);
        }
    }
    int index = 0;
    while (used.contains(index)) {
        ++index;
    }
    return index;
}

void set_index(WorkerSettings &settings, int index) {
    constexpr std::string_view kPlaceholder = "{index}";
    settings.index = index;
    for (auto &[name, value] : settings.command.environment) {
        for (size_t at; (at = value.find(kPlaceholder)) != std::string::npos;) {
            value.replace(at, kPlaceholder.size(), std::to_string(index));
        }
    }
}

// Returns nullptr outside of a pool.
std::shared_ptr<PoolHealth> health_of_pool(const Cell &parent) {
    if (!parent.routing()) {
        return nullptr;
    }
    for (const Ptr<Cell> &routee : parent.children().all()) {
        if (const auto *worker = dynamic_cast<const Worker *>(offload_of(*routee))) {
            return worker->pool_health();
        }
    }
    return std::make_shared<PoolHealth>();
}

class ProcessStrategy final : public SpawnStrategy {
  public:
    bool applies(const System &) const override { return !worker.command.words.empty(); }
    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override;

    WorkerSettings worker;
};

WorkerSettings &worker_of(Props &props) { return own_strategy<ProcessStrategy>(props, SpawnStage::execution).worker; }

Status set_command(Props &props, const PropertyValue &value) {
    std::optional<std::vector<std::string>> words = split_command(value.given());
    if (!words) {
        return value.refusal();
    }
    worker_of(props).command.words = std::move(*words);
    return {};
}

Status set_variable(Props &props, const PropertyValue &value) {
    if (value.name().find('=') != std::string_view::npos) {
        return {Code::UNKNOWN_SETTING, std::string(value.key()) + ": the name of a variable cannot contain '='"};
    }
    worker_of(props).command.environment[std::string(value.name())] = value.given();
    return {};
}

constexpr Property kProcessProperties[] = {
#include "core/features/worker/properties.def"
};

Result<Ptr<Cell>> ProcessStrategy::spawn(Cell &parent, const Props &props, ActorName name) const {
    System &system = parent.system();
    if (const Status idle = check_not_set(props, "dispatcher|stash-capacity",
                                          "in a worker process; set it on the props that the worker registers");
        !idle.ok()) {
        return Status(idle.code(), "actor \"" + name.text() + "\": " + idle.message());
    }
    WorkerSettings settings = worker;
    set_index(settings, free_index(parent));
    settings.grace_period = system.config().duration("actor.grace-period");
    Status valid = check_worker(system, props);
    if (valid.ok()) {
        valid = settings.command.resolve();
    }
    if (!valid.ok()) {
        return Status(valid.code(), "actor \"" + name.text() + "\": process.command: " + valid.message());
    }
    settings.is_plain =
        !parent.routing() && props.mailbox.empty() && props.mailbox_capacity == 0 && props.mailbox_overflow.empty();
    settings.type = props.type;
    settings.batch_size = props.batch_size;
    if (props.arguments) {
        settings.arguments.assign(props.arguments->begin(), props.arguments->end());
    }
    const auto offload = std::make_shared<Worker>(std::move(settings), health_of_pool(parent));
    Result<Ptr<Cell>> proxy = system.spawner().create(parent, worker_proxy_props(props, offload), std::move(name));
    if (proxy.ok() && worker.affects_readiness) {
        system.extensions().find<WorkerProcesses>()->add_proxy(*proxy.value(),
                                                               [offload] { return offload->problem(); });
    }
    return proxy;
}

}  // namespace

void replace_hanging_workers(Props &props, Nanos silence) {
    worker_of(props).handler_timeout = silence;
    worker_of(props).spares_awaited = true;
}

constinit const Module kProcessModule{.properties = kProcessProperties, .extend = WorkerProcesses::extend};

}  // namespace motet
