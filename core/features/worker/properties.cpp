#include "core/features/worker/properties.h"

#include "core/base/config/keys.h"
#include "core/features/worker/worker_processes.h"
#include "core/features/worker/worker_proxy.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/property_values.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr std::string_view kVariable = "process.environment.";
constexpr size_t kMaxWorkerArguments = Channel::kMaxPacket / 2;

constexpr std::string_view kProcessKeys[] = {
#define MOTET_PROPERTY(group, key, ...) key,
#include "core/features/worker/properties.def"
#undef MOTET_PROPERTY
};

// Returns why these props cannot run in a worker process of this system.
Status check_worker(System &system, const Props &props) {
    if (props.supervision.elsewhere) {
        return {Code::REFUSED, "an actor that another node creates may not run a command"};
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

class ProcessStrategy final : public SpawnStrategy {
  public:
    std::optional<Status> set(const std::string &key, const std::string &value);

    bool applies(const System &) const override { return !settings_.command.words.empty(); }
    Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const override;

  private:
    WorkerSettings settings_;
};

std::optional<Status> ProcessStrategy::set(const std::string &key, const std::string &value) {
    if (key == "process.command") {
        std::optional<std::vector<std::string>> words = split_command(value);
        if (!words) {
            return property::refuse(key, value, "a program and its arguments, in which each quote is closed");
        }
        settings_.command.words = std::move(*words);
    } else if (key == "process.directory") {
        settings_.command.directory = value;
    } else if (key.starts_with(kVariable) && key != kVariable && key.find('=') == std::string::npos) {
        settings_.command.environment[key.substr(kVariable.size())] = value;
    } else if (key == "process.start-timeout") {
        return property::set_duration(settings_.start_timeout, "no limit", key, value);
    } else if (key == "process.idle-timeout") {
        return property::set_duration(settings_.idle_timeout, "never", key, value);
    } else if (key == "process.stop-timeout") {
        return property::set_duration(settings_.stop_timeout, "that it is killed at once", key, value);
    } else {
        return std::nullopt;
    }
    return Status();
}

Result<Ptr<Cell>> ProcessStrategy::spawn(Cell &parent, const Props &props, ActorName name) const {
    System &system = parent.system();
    WorkerSettings settings = settings_;
    Status valid = check_worker(system, props);
    if (valid.ok()) {
        valid = settings.command.resolve();
    }
    if (!valid.ok()) {
        return Status(valid.code(), "actor \"" + name.text() + "\": process.command: " + valid.message());
    }
    settings.type = props.type;
    if (props.arguments) {
        settings.arguments.assign(props.arguments->begin(), props.arguments->end());
    }
    return system.spawner().create(parent, worker_proxy_props(props, std::move(settings)), std::move(name));
}

}  // namespace

constinit const Module kProcessModule{.keys = kProcessKeys,
                                      .set = set_in_strategy<ProcessStrategy, SpawnStage::execution>,
                                      .extend = WorkerProcesses::extend};

}  // namespace motet
