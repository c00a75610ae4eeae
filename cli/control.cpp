// The commands that inspect and control a running node.
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "commands.h"
#include "core/base/percent.h"

namespace motet::cli {

std::string command_argument(const char *name, const std::string &value) {
    return value.empty() ? value : std::string(" ") + name + "=" + percent_encoded(value);
}

ExitCode print_reply(motet_error_t *error, const Reply &reply, bool json) {
    if (error != nullptr) {
        const int32_t code = motet_error_code(error);
        return report(error, json, code == MOTET_E_TIMEOUT || code == MOTET_E_OUTCOME_UNKNOWN ? kTooLate : kNoNode);
    }
    if (reply.done || json) {
        std::cout << reply.text << (reply.text.empty() || reply.text.ends_with('\n') ? "" : "\n");
    } else {
        std::cerr << "motet: " << reply.text << '\n';
    }
    return reply.done ? kDone : kRefused;
}

ExitCode control_node(const std::string &command, const ControlOptions &options) {
    Reply reply;
    motet_error_t *error = call_node(command, options, reply);
    return print_reply(error, reply, options.json);
}

// Returns the state in the reply about a drain: its field "state", or the first column of its text.
static std::string state_in(const Reply &reply, bool is_json) {
    if (!is_json) {
        return reply.text.substr(0, reply.text.find('\t'));
    }
    const nlohmann::json fields = nlohmann::json::parse(reply.text, nullptr, false);
    return fields.contains("state") && fields["state"].is_string() ? fields["state"].get<std::string>() : "";
}

// A node only begins its drain, so that its socket stays free for probes. So this repeats a query, and prints each new
// reply, until the node is empty.
ExitCode drain_node(const ControlOptions &options) {
    using Clock = std::chrono::steady_clock;
    const Clock::time_point deadline = Clock::now() + std::chrono::seconds(options.timeout);
    for (std::string command = "drain", shown; Clock::now() < deadline; command = "drain-status") {
        Reply reply;
        motet_error_t *error = call_node(command, options, reply);
        if (error != nullptr || !reply.done || state_in(reply, options.json) == "drained") {
            return print_reply(error, reply, options.json);
        }
        if (!options.json && reply.text != shown) {
            shown = reply.text;
            std::cout << shown << std::flush;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
    const std::string late = "the node has not finished within " + std::to_string(options.timeout) +
                             " s, and continues; motet stuck shows what may hold it up";
    return report(Failure(MOTET_E_TIMEOUT, late), options.json, kTooLate);
}

}  // namespace motet::cli
