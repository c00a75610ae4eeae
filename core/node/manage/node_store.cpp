#include "core/node/manage/node_store.h"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>

#include "core/base/text.h"
#include "core/durable/durables.h"
#include "core/durable/report/actor_names.h"

namespace motet {

namespace {

// The writer can keep it longer than its caller waits.
struct QueuedCommand {
    std::atomic<bool> is_taken{false};  // by the writer, or back by the caller
    std::promise<Result<CommandOutput>> outcome;
};

}  // namespace

Result<CommandOutput> run_on_node(const StateCommand &command, System &system) {
    constexpr Nanos kTimeToBegin = 8 * kSecond;  // less than the default timeout of the command motet
    if (command.verb == StateCommand::Verb::migrate) {
        return Status(Code::INVALID, "state migrate: this needs the login that owns the tables, and no node");
    }
    if (command.verb == StateCommand::Verb::fork) {
        return Status(Code::INVALID, "state fork: no node may run on the copy; stop it, and use --store URL");
    }
    if (command.verb == StateCommand::Verb::copy) {
        return Status(Code::INVALID, "state copy: no node may run on the store; stop it, and use --store URL");
    }
    if (const std::string what = command.change(0).what; !what.empty()) {
        const std::string of =
            command.path.empty() ? "" : " on " + durable::name_in_text({command.path, command.key.value_or("")});
        system.log().info("an operator, " + printable(command.who + ": " + what + of));
    }
    durable::Durables &durables = durable::Durables::of(system);
    const auto shared = std::make_shared<QueuedCommand>();
    std::future<Result<CommandOutput>> outcome = shared->outcome.get_future();
    const auto take = [shared, &durables](const StateCommand &, CommandAnswer answer) {
        Status &status = answer.status();
        shared->outcome.set_value(
            answer.ok() ? std::move(answer.value())
                        : Status(status.code(), "the store " + durables.report().name + ": " + status.message()));
        return std::move(status);
    };
    durable::Job job = durable::make_job(durable::Lane::operators, command, StateCommand::run, take);
    job.is_wanted = [shared] { return !shared->is_taken.exchange(true); };
    const Status queued = durables.post(std::move(job));
    if (!queued.ok()) {
        return Status(queued.code(), queued.message() + "; use another node, or --store URL");
    }
    const SystemClock clock;
    const Nanos deadline = clock.mono() + kTimeToBegin;
    while (outcome.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
        if (system.guardians().closing()) {
            return Status(Code::CLOSED, "the node shuts down; the command may or may not have run");
        }
        if (clock.mono() >= deadline && !shared->is_taken.exchange(true)) {
            return Status(Code::TIMEOUT,
                          "the command has not run, because the node waits for the store " + durables.report().name);
        }
    }
    return outcome.get();
}

}  // namespace motet
