// The commands that inspect and control a running node.
#include <motet/control.h>

#include <iostream>

#include "commands.h"

namespace motet::cli {

ExitCode control_node(const std::string &command, const ControlOptions &options) {
    constexpr size_t kLongestCommand = 4095;
    if (options.node.empty() && options.socket.empty()) {
        throw UsageError("the socket of the node is missing: --socket PATH, or MOTET_CONTROL__SOCKET");
    }
    const std::string line =
        (options.json ? "json " : "") + command + (options.address.empty() ? "" : " ") + options.address;
    if (line.size() > kLongestCommand) {
        throw UsageError("the address is too long");
    }
    motet_control_reply_t *reply = nullptr;
    const int64_t timeout_ms = int64_t{options.timeout} * 1000;
    motet_error_t *error = options.node.empty()
                               ? motet_control_call(options.socket.c_str(), line.c_str(), timeout_ms, &reply)
                               : motet_control_call_remote(options.node.c_str(), options.key.c_str(),
                                                           options.node_key.c_str(), line.c_str(), timeout_ms, &reply);
    if (error != nullptr) {
        return report(error, options.json, motet_error_code(error) == MOTET_E_TIMEOUT ? kTooLate : kNoNode);
    }
    const bool done = motet_control_reply_code(reply) == MOTET_OK;
    const std::string text = motet_control_reply_text(reply);
    motet_control_reply_free(reply);
    if (done || options.json) {
        std::cout << text << (text.empty() || text.ends_with('\n') ? "" : "\n");
    } else {
        std::cerr << "motet: " << text << '\n';
    }
    return done ? kDone : kRefused;
}

}  // namespace motet::cli
