// The commands `motet put` and `motet erase`, which change one key in the store while its actor can be running.
#include <chrono>
#include <iostream>
#include <thread>

#include "commands.h"
#include "json_payload.h"

namespace motet::cli {
namespace {

using EditClock = std::chrono::steady_clock;

// Ends a command with a reply that is not the expected one.
struct Unexpected {
    motet_error_t *error;
    Reply reply;
};

std::string text_of_reply(const std::string &command, const ControlOptions &options) {
    Reply reply;
    if (motet_error_t *error = call_node(command, options, reply); error != nullptr || !reply.done) {
        throw Unexpected{error, std::move(reply)};
    }
    return reply.text;
}

// All commits wait for a round, so they get as much time before the next one.
std::string run_round(const std::string &command, const ControlOptions &options) {
    const EditClock::time_point begin = EditClock::now();
    const std::string rest = text_of_reply(command, options);
    if (!rest.empty()) {
        std::this_thread::sleep_for(
            std::max<EditClock::duration>(EditClock::now() - begin, std::chrono::milliseconds(20)));
    }
    return rest;
}

// The store takes a node that has crashed for running until 12 s after its last heartbeat.
ExitCode finish_edit(const std::string &arguments, const ControlOptions &options) {
    const int seconds = std::max(options.timeout, 15);
    const auto patience = std::chrono::seconds(seconds);
    for (auto deadline = EditClock::now() + patience; EditClock::now() < deadline;) {
        const std::string rest = run_round("state finish" + arguments, options);
        if (rest.empty()) {
            return kDone;
        }
        deadline = rest == "rows" ? EditClock::now() + patience : deadline;
    }
    return report(Failure(MOTET_E_TIMEOUT,
                          "the change is stored, and no step can undo it. But its node has not noticed "
                          "it within " +
                              std::to_string(seconds) + " s, so the entity may still answer from its former state"),
                  options.json, kTooLate);
}

std::string arguments_of_key(const std::string &text) {
    const Target target = parse_target(text);
    return command_argument("path", target.path) + command_argument("key", target.key.value_or(""));
}

// During a rolling update, the members have different schemas, and that of the key's host counts. The other members
// need not answer either. Returns an empty text if no member names a host.
std::string host_of_key(const std::string &target, const ControlOptions &options) {
    Reply reply;
    motet_error_free(call_node("show" + arguments_of_key(target), options, reply));
    const nlohmann::json view = nlohmann::json::parse(reply.text, nullptr, false);
    return reply.done && view.contains("host") && view["host"].is_string() ? view["host"].get<std::string>() : "";
}

nlohmann::json schema_of_state(const std::string &target, const std::string &type, ControlOptions options) {
    const std::string advice = "; --unchecked stores the JSON without a check";
    options.json = true;
    options.store.clear();
    Reply reply;
    try {
        if (options.node.empty() && options.socket.empty()) {
            ControlOptions at_host = options;
            if (at_host.node = host_of_key(target, options); !at_host.node.empty()) {
                motet_error_free(call_node("types", at_host, reply));
            }
        }
        throw_if(reply.done ? nullptr : call_node("types", options, reply));
    } catch (const std::runtime_error &error) {
        throw Failure(MOTET_E_UNREACHABLE,
                      "the schema of " + type + " comes from a running node: " + error.what() + advice);
    }
    const nlohmann::json file = nlohmann::json::parse(reply.text);
    for (const nlohmann::json &schema : file.value("types", nlohmann::json::array())) {
        if (schema["name"] == type) {
            return schema;
        }
    }
    throw Failure(MOTET_E_NOT_FOUND, "the node has not declared the type " + type +
                                         "; start a host of it, use --socket with one, or name another --type" +
                                         advice);
}

std::string type_of_state(const std::string &target, const ControlOptions &options) {
    const auto state = nlohmann::json::parse(text_of_reply("state show" + arguments_of_key(target), options))["state"];
    if (state.is_null()) {
        throw Failure(MOTET_E_NOT_FOUND,
                      "the store has no state of " + quote_argument(target) +
                          ", and put only replaces one; `motet state list` shows the paths and keys");
    }
    return state["type"];
}

// The former state comes in the form that put reads, so that a mistake can be undone.
ExitCode replace_state(const PutOptions &put, const ControlOptions &options) {
    const std::string stored = type_of_state(put.target, options);
    const std::string type = put.type.empty() ? stored : put.type;
    const nlohmann::json schema = put.unchecked ? nlohmann::json() : schema_of_state(put.target, type, options);
    const std::string json = put.json == "-" ? read_file("/dev/stdin") : put.json;
    const std::string payload = payload_from_json(type, schema, with_defaults(schema, json));
    const std::string arguments = arguments_of_key(put.target);
    const auto former = nlohmann::json::parse(
        text_of_reply("state put" + arguments + command_argument("type", type) + command_argument("value", payload) +
                          command_argument("schema", schema.is_null() ? "" : schema.dump()) +
                          command_argument("version", put.version < 0 ? "" : std::to_string(put.version)),
                      options));
    const std::string value = json_from_stored(former);
    if (options.json) {
        std::cout << R"({"was":{"type":)" << former["type"] << R"(,"version":)" << former["version"] << R"(,"value":)"
                  << value << "}}\n"
                  << std::flush;
    } else {
        std::cout << value << '\n' << std::flush;
    }
    return finish_edit(arguments, options);
}

// A key without data is not an error, so that a script can erase a list of keys again after a restore. A path
// without any state is one, because it is probably mistyped.
ExitCode erase_in_rounds(const std::string &target, const ControlOptions &options) {
    const std::string arguments = arguments_of_key(target);
    std::string reply = run_round("state erase" + arguments, options);
    while (reply.find('=') != std::string::npos) {
        reply = run_round("state erase" + arguments + " " + reply, options);
    }
    const ExitCode code = finish_edit(arguments, options);
    if (const Target named = parse_target(target);
        reply != "erased" &&
        (!named.key || text_of_reply("state list" + command_argument("path", named.path), options).empty())) {
        throw Failure(MOTET_E_NOT_FOUND, "nothing was erased, because the store has no state at the path " +
                                             quote_argument(named.path) +
                                             "; name an entity as in orders/4711. `motet state paths` lists the paths");
    }
    if (code == kDone && options.json) {
        std::cout << (reply == "erased" ? R"({"found":true})" : R"({"found":false})") << '\n';
    } else if (code == kDone) {
        std::cout << (reply == "erased" ? "erased " : "the store has no data of ") << target << '\n';
    }
    return code;
}

ExitCode report_errors(const auto &command, bool json) {
    try {
        return command();
    } catch (const Unexpected &unexpected) {
        return print_reply(unexpected.error, unexpected.reply, json);
    } catch (const Failure &failure) {
        return report(failure, json, failure.code == MOTET_E_UNREACHABLE ? kNoNode : kRefused);
    }
}

}  // namespace

ExitCode put_state(const PutOptions &put, const ControlOptions &options) {
    return report_errors([&] { return replace_state(put, options); }, options.json);
}

ExitCode erase_key(const std::string &target, const ControlOptions &options) {
    return report_errors([&] { return erase_in_rounds(target, options); }, options.json);
}

}  // namespace motet::cli
