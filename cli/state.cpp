// The command `motet state`: reads and changes the store of durable actors.
#include <cstdio>
#include <filesystem>
#include <iostream>

#include "commands.h"

namespace motet::cli {
namespace {

// Returns " NAME=VALUE" in the form of motet/control.h; nothing for an empty value.
std::string state_argument(const char *name, const std::string &value) {
    std::string text;
    for (const char byte : value) {
        char escaped[sizeof "%00"];
        std::snprintf(escaped, sizeof escaped, "%%%02x", static_cast<unsigned char>(byte));
        text += byte > ' ' && byte < 0x7f && byte != '%' ? std::string(1, byte) : escaped;
    }
    return text.empty() ? text : std::string(" ") + name + "=" + text;
}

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

}  // namespace

ExitCode control_state(const std::string &verb, const StateOptions &state, ControlOptions options) {
    if (options.store.empty() && options.socket.empty() && options.node.empty()) {
        throw UsageError("the store is missing: --socket PATH of a running node, or --store URL");
    }
    // The node can have another working directory.
    const std::string file = state.file.empty() ? "" : std::filesystem::absolute(state.file).string();
    const std::string command = "state " + verb + state_argument("path", state.path) +
                                state_argument("key", state.hex ? key_of_digits(state.key) : state.key) +
                                state_argument("id", state.id) + state_argument("file", file) +
                                state_argument("system", state.system) + (state.values ? " values=on" : "");
    const bool has_pages = verb == "list" || verb == "export" || verb == "messages" || verb == "parked";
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
