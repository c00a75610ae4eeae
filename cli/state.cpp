// The command `motet state`: reads and changes the store of durable actors.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <thread>

#include "commands.h"

namespace motet::cli {
namespace {

std::string key_of_digits(const std::string &digits) {
    if (digits.size() % 2 != 0 || digits.find_first_not_of("0123456789abcdefABCDEF") != std::string::npos) {
        throw UsageError("--hex: expected a key with two hexadecimal digits for each byte");
    }
    std::string key;
    for (size_t at = 0; at < digits.size(); at += 2) {
        key += static_cast<char>(std::stoi(digits.substr(at, 2), nullptr, 16));
    }
    return key;
}

std::string arguments_of_tables(const StateOptions &state) {
    if (state.lists.empty() && state.maps.empty() && !state.publishes_state) {
        throw UsageError("state tables: name the tables with --list FIELD, --map FIELD or --state");
    }
    const auto argument = [](const char *name, const std::vector<std::string> &fields) {
        std::string all;
        for (const std::string &field : fields) {
            all += (all.empty() ? "" : ",") + field;
        }
        return command_argument(name, all);
    };
    return argument("lists", state.lists) + argument("maps", state.maps) + (state.publishes_state ? " state=on" : "");
}

// The store takes a node for running until 12 s after its last heartbeat. An operator who has just stopped the nodes
// should not have to know that, so a refusal counts only when it has lasted longer.
ExitCode run_when_unused(const std::string &command, const ControlOptions &options) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(std::min(options.timeout, 13));
    for (bool is_first = true;; is_first = false) {
        Reply reply;
        motet_error_t *error = call_node(command, options, reply);
        if (reply.code != MOTET_E_ADDRESS_IN_USE || std::chrono::steady_clock::now() >= deadline) {
            return print_reply(error, reply, options.json);
        }
        if (is_first && !options.json) {
            std::cerr << "motet: waiting to see whether a node still runs there\n";
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
}

}  // namespace

ExitCode control_state(const std::string &verb, const StateOptions &state, ControlOptions options) {
    // The node can have another working directory.
    const std::string file = state.file.empty() ? "" : std::filesystem::absolute(state.file).string();
    const Target target = parse_target(state.path), to = parse_target(state.target);
    if (target.key && !state.key.empty()) {
        throw UsageError(quote_argument(state.path) + " has a key already, so leave out " + quote_argument(state.key));
    }
    if ((verb == "move" || verb == "tables") && (to.key || target.key)) {
        throw UsageError("state " + verb + " is for all keys of a name, such as orders; leave out the key");
    }
    if (target.key && verb == "purge") {
        throw UsageError("state purge is for all keys of a name; `motet erase` removes all data of one key");
    }
    const std::string key = target.key.value_or(state.hex ? key_of_digits(state.key) : state.key);
    const std::string command =
        "state " + verb + command_argument("path", target.path) + command_argument("key", key) +
        command_argument("id", state.id) + command_argument("file", file) + command_argument("system", state.system) +
        (state.values ? " values=on" : "") + command_argument("to", to.path + state.url) +
        (state.skips_existing ? " skip-existing=on" : "") + (verb == "tables" ? arguments_of_tables(state) : "");
    if (verb == "move" || verb == "fork" || verb == "copy") {
        return run_when_unused(command, options);
    }
    const bool has_pages =
        verb == "list" || verb == "export" || verb == "messages" || verb == "parked" || verb == "paths";
    while (std::cout) {
        Reply reply;
        motet_error_t *error = call_node(command, options, reply);
        if (error != nullptr || !reply.done || !has_pages || reply.text.empty()) {
            return print_reply(error, reply, options.json);
        }
        const size_t end = reply.text.find('\n');
        options.argument = reply.text.substr(0, end);
        std::cout << std::string_view(reply.text).substr(end + 1);
    }
    return kRefused;
}

}  // namespace motet::cli
