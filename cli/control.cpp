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

std::string call_for_json(const std::string &command, const ControlOptions &options) {
    ControlOptions for_json = options;
    for_json.json = true;
    std::string json = call_node(command, for_json);
    options.control = for_json.control;
    return json;
}

ExitCode control_node(const std::string &command, const ControlOptions &options) {
    ControlOptions own = options;
    do {
        const auto [text, next] = call_for_page(command, own);
        std::cout << text << (text.empty() || text.ends_with('\n') ? "" : "\n");
        own.argument = next;
    } while (std::cout && !own.argument.empty());
    options.control = own.control;
    return std::cout ? kDone : kRefused;
}

// A node only begins its drain, so that its socket stays free for probes. So this repeats a query, and prints each new
// reply, until the node is empty.
ExitCode drain_node(const ControlOptions &options) {
    using Clock = std::chrono::steady_clock;
    const Clock::time_point deadline = Clock::now() + std::chrono::seconds(options.timeout);
    call_node("drain", options);
    for (nlohmann::ordered_json shown; Clock::now() < deadline;) {
        const auto drain = nlohmann::ordered_json::parse(call_for_json("drain-status", options));
        const std::string state = drain.at("state");
        if (options.json ? state == "drained" : drain != shown) {
            std::cout << (options.json ? drain.dump() : state + '\t' + drain.at("remaining").dump()) << std::endl;
        }
        if (state == "drained") {
            return kDone;
        }
        shown = drain;
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
    const std::string late = "the node has not finished within " + std::to_string(options.timeout) +
                             " s, and continues; motet stuck shows what may hold it up";
    return report(Failure(MOTET_E_TIMEOUT, late), options.json, kTooLate);
}

}  // namespace motet::cli
