#include "core/node/manage/node_store.h"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>

#include "core/entity/durable/durables.h"

namespace motet {

namespace {

// The writer can keep it longer than its caller waits.
struct QueuedCommand {
    explicit QueuedCommand(StateCommand of) : command(std::move(of)) {}

    Status run(store::Store *store, const durable::Durables &durables) {
        if (is_taken.exchange(true)) {
            return {};
        }
        Result<std::string> result = Status(Code::NO_MEMORY);
        const durable::StoreReport report = durables.report();
        Status status = store ? command.run(*store, result) : Status(Code::IO, "it is not open: " + report.error);
        if (!status.ok()) {
            result = Status(status.code(), "the store " + report.name + ": " + status.message());
        }
        outcome.set_value(std::move(result));
        return status;
    }

    const StateCommand command;
    std::atomic<bool> is_taken{false};  // by the writer, or back by the caller
    std::promise<Result<std::string>> outcome;
};

}  // namespace

Result<std::string> run_on_node(const StateCommand &command, System &system) {
    constexpr Nanos kTimeToBegin = 8 * kSecond;  // less than the default timeout of the command motet
    if (command.verb == StateCommand::Verb::create) {
        return Status(Code::INVALID, "state create: a node creates its schema by itself; use --store URL");
    }
    if (command.verb == StateCommand::Verb::fork) {
        return Status(Code::INVALID, "state fork: no node may run on the copy; stop it, and use --store URL");
    }
    if (command.verb == StateCommand::Verb::copy) {
        return Status(Code::INVALID, "state copy: no node may run on the store; stop it, and use --store URL");
    }
    durable::Durables &durables = durable::Durables::of(system);
    const auto job = std::make_shared<QueuedCommand>(command);
    std::future<Result<std::string>> outcome = job->outcome.get_future();
    const Status queued =
        durables.with_store([job, &durables](store::Store *store) { return job->run(store, durables); });
    if (!queued.ok()) {
        return Status(queued.code(), queued.message() + "; use another node, or --store URL");
    }
    const SystemClock clock;
    const Nanos deadline = clock.mono() + kTimeToBegin;
    while (outcome.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
        if (system.guardians().closing()) {
            return Status(Code::CLOSED, "the node shuts down; the command may or may not have run");
        }
        if (clock.mono() >= deadline && !job->is_taken.exchange(true)) {
            return Status(Code::TIMEOUT,
                          "the command has not run, because the node waits for the store " + durables.report().name);
        }
    }
    return outcome.get();
}

}  // namespace motet
