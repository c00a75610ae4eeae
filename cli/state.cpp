// The commands `motet state`, `motet tasks` and `motet migrate`, which read and change the store of durable entities.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <thread>

#include "commands.h"
#include "core/base/percent.h"

namespace motet::cli {
namespace {

// The store takes a killed node for running until 12 s after its last heartbeat. An operator who has just ended the
// nodes should not have to know that, so a refusal counts only when it has lasted longer.
ExitCode run_when_unused(const std::string &command, const ControlOptions &options) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(std::min(options.timeout, 13));
    for (bool is_first = true;; is_first = false) {
        try {
            return control_node(command, options);
        } catch (const Refusal &refusal) {
            if (refusal.code != MOTET_E_ADDRESS_IN_USE || std::chrono::steady_clock::now() >= deadline) {
                throw;
            }
        }
        if (is_first && !options.json) {
            std::cerr << "motet: waiting to see whether a node still runs there\n";
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
}

std::vector<nlohmann::json> entries_of(const std::string &json_lines) {
    std::vector<nlohmann::json> entries;
    for (std::istringstream in(json_lines); !(in >> std::ws).eof();) {
        in >> entries.emplace_back();
    }
    return entries;
}

ExitCode show_kinds(const ControlOptions &options) {
    const std::string kinds = call_node("state kinds", options);
    std::cout << (options.json ? "" : "KIND\tSTATUS\tWAITING\tDELAYED\tRUNNING\tFAILING\tPARKED\tWAIT\tERROR\n")
              << kinds;
    return kDone;
}

// An operator reads this list before `discard all`, which also deletes the parked tasks. So it must not hide them.
ExitCode show_parked(const std::string &command, const ControlOptions &options) {
    if (const ExitCode listed = control_node(command, options); listed != kDone) {
        return listed;
    }
    int64_t parked = 0;
    for (const nlohmann::json &kind : entries_of(call_for_json("state kinds", options))) {
        parked += kind.value("parked", int64_t{0});
    }
    if (parked > 0) {
        std::cerr << "motet: `retry all` and `discard all` also apply to the parked tasks (" << parked
                  << "), which `motet tasks list --status parked` shows\n";
    }
    return kDone;
}

// It lists all tasks before it changes any. Otherwise it would never end beside entities whose `failed` starts another.
ExitCode change_tasks(const std::string &verb, const std::string &listing, const ControlOptions &options) {
    constexpr size_t kRound = 4000;  // bytes of serials, which fit into one command
    std::vector<std::string> rounds;
    ControlOptions of_list = options;
    of_list.json = true;
    do {
        const auto [page, next] = call_for_page(listing, of_list);
        for (const nlohmann::json &task : entries_of(page)) {
            if (rounds.empty() || rounds.back().size() >= kRound) {
                rounds.emplace_back();
            }
            rounds.back() += task.at("serial").get<std::string>() + ",";
        }
        of_list.argument = next;
    } while (!of_list.argument.empty());
    if (rounds.empty()) {
        return report(Failure(MOTET_E_NOT_FOUND, "there is no such task; `motet tasks list` shows all"), options.json,
                      kRefused);
    }
    int64_t count = 0;
    for (const std::string &serials : rounds) {
        count +=
            nlohmann::json::parse(call_for_json("state " + verb + "-tasks serials=" + serials, options)).get<int64_t>();
    }
    std::cout << (options.json ? json_text({{"tasks", count}}) : std::to_string(count)) << '\n';
    return kDone;
}

}  // namespace

ExitCode control_state(const std::string &verb, const StateOptions &state, ControlOptions options) {
    // The node can have another working directory.
    const std::string file = state.file.empty() ? "" : std::filesystem::absolute(state.file).string();
    const Target target = parse_target(state.path);
    if (target.key && !state.key.empty()) {
        throw UsageError(quote_argument(state.path) + " has a key already, so leave out " + quote_argument(state.key));
    }
    if (target.key && verb == "purge") {
        throw UsageError("state purge is for all keys of a name; `motet erase` removes all data of one key");
    }
    if (target.key && verb == "ignore") {
        throw UsageError("state ignore is for all keys of a name, so leave out the key");
    }
    const std::optional<std::string> given = state.hex ? bytes_of_hex(state.key) : percent_decoded(state.key);
    if (!given) {
        throw UsageError("--hex: expected a key with two hexadecimal digits for each byte");
    }
    const std::string key = target.key.value_or(*given);
    const std::string command = "state " + verb + command_argument("path", target.path) + command_argument("key", key) +
                                command_argument("id", state.id) + command_argument("file", file) +
                                (state.values ? " values=on" : "") + command_argument("to", state.url) +
                                command_argument("method", state.method) + command_argument("status", state.status) +
                                command_argument("fields", joined(state.fields, ",")) +
                                (state.unchecked ? " unchecked=on" : "");
    if (verb == "fork" || verb == "copy") {
        return run_when_unused(command, options);
    }
    return verb == "parked" ? show_parked(command, options) : control_node(command, options);
}

// The settings usually have the login of the nodes. So an option replaces both URLs, unless the other one is given too.
ExitCode migrate(const MigrateOptions &migration, ControlOptions options) {
    const Owned<motet_config_t> config = read_config(options.settings);
    std::string members = options.cluster;
    if (options.store.empty() && members.empty()) {
        members = motet_config_get(config.get(), "cluster.url");
        options.store = motet_config_get(config.get(), "store.url");
    }
    options.store = options.store.empty() ? members : options.store;
    const std::string types = migration.file.empty() ? "" : read_schemas(migration.file);
    if (!migration.file.empty() && types.empty()) {
        throw std::runtime_error(quote_argument(migration.file) + " is empty; expected the schemas of a release");
    }
    return control_node("state migrate" + command_argument("types", types) + command_argument("members", members) +
                            (migration.prints ? " print=on" : ""),
                        options);
}

ExitCode control_tasks(const std::string &verb, const TaskOptions &tasks, const ControlOptions &options) {
    if (verb.empty()) {
        return show_kinds(options);
    }
    const std::string kind = command_argument("kind", tasks.kind);
    if (verb == "pause" || verb == "resume") {
        return control_node("state " + verb + kind, options);
    }
    const Target entity = parse_target(tasks.entity);
    const std::string listing = "state tasks" + kind + command_argument("status", tasks.status) +
                                command_argument("group", tasks.group) + command_argument("path", entity.path) +
                                command_argument("key", entity.key.value_or("")) +
                                command_argument("name", tasks.name) + command_argument("method", tasks.method) +
                                (tasks.values ? " values=on" : "");
    return verb == "list" ? control_node(listing, options) : change_tasks(verb, listing, options);
}

}  // namespace motet::cli
