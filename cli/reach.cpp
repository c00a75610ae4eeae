// Finds the node or the store that gets a command.
#include <algorithm>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>
#include <thread>

#include "commands.h"
#include "generate/text.h"

namespace motet::cli {
namespace {

template <typename Call> motet_error_t *take_reply(Reply &out, const Call &call) {
    motet_control_reply_t *reply = nullptr;
    motet_error_t *error = call(&reply);
    if (error == nullptr) {
        out = {motet_control_reply_code(reply) == MOTET_OK, motet_control_reply_text(reply),
               motet_control_reply_code(reply)};
        motet_control_reply_free(reply);
    }
    return error;
}

bool concerns_one_node(const std::string &command, const ControlOptions &options) {
    const std::string word = command.substr(0, command.find(' '));
    return generate::has_word("alive ready metrics log-level drain drain-status undrain join", word) ||
           (word == "leave" && options.argument.empty());
}

// name: an address, or HOST:PORT, HOST or PORT. Empty: the only member.
std::string choose_member(const std::vector<std::string> &members, const std::string &name) {
    std::vector<std::string> matches;
    std::string list;
    for (const std::string &member : members) {
        const std::string place = member.substr(member.find('@') + 1);
        if (name.empty() || member == name || place == name || place.starts_with(name + ':') ||
            place.ends_with(':' + name)) {
            matches.push_back(member);
        }
        list += "\n  --node " + place;
    }
    if (matches.size() != 1) {
        const std::string problem = name.empty()      ? "this command is for one member"
                                    : matches.empty() ? "no member is at " + quote_argument(name)
                                                      : "several members are at " + quote_argument(name);
        throw MemberNotChosen(problem + "; name one of these:" + list);
    }
    return matches.front();
}

// Each program declares only the types that it uses. Of two with one name, that of the older member counts.
motet_error_t *gather_types(const std::string &line, const ControlOptions &options, Reply &out) {
    std::map<std::string, std::string> by_name;
    for (const std::string &member : members_of(options.control.get())) {
        motet_error_t *error = call_member(options.control.get(), member, line, options.timeout * MOTET_SECOND, out);
        if (error != nullptr || !out.done) {
            return error;
        }
        if (options.json) {
            const auto file = nlohmann::ordered_json::parse(out.text);
            for (const auto &schema : file.at("types")) {
                by_name.emplace(schema.at("name").get<std::string>(), schema.dump());
            }
        }
        std::istringstream rows(options.json ? "" : out.text);
        for (std::string row; std::getline(rows, row);) {
            by_name.emplace(row.substr(0, row.find('\t')), row + '\n');
        }
    }
    std::string all;
    for (const auto &[name, text] : by_name) {
        all += (!options.json ? "" : all.empty() ? "\n" : ",\n") + text;
    }
    out.text = options.json ? "{\"types\": [" + all + "\n]}\n" : all;
    return nullptr;
}

motet_error_t *call_cluster(const motet_config_t *config, const std::string &command, const std::string &line,
                            const ControlOptions &options, Reply &out) {
    constexpr int kLongestWaitForTable = 10;  // seconds
    if (!options.control) {
        motet_control_t *opened = nullptr;
        if (motet_error_t *error =
                motet_control_open(config, std::min(options.timeout, kLongestWaitForTable) * MOTET_SECOND, &opened)) {
            return error;
        }
        options.control.reset(opened, motet_control_free);
    }
    const bool needs_one = !options.node.empty() || concerns_one_node(command, options);
    if (!needs_one && command == "types") {
        return gather_types(line, options, out);
    }
    const std::string member = needs_one ? choose_member(members_of(options.control.get()), options.node) : "";
    return call_member(options.control.get(), member, line, options.timeout * MOTET_SECOND, out);
}

}  // namespace

Owned<motet_config_t> read_config(const NodeOptions &options) {
    Owned<motet_config_t> config(motet_config_new(), motet_config_free);
    throw_if(options.config.empty() ? nullptr : motet_config_load_file(config.get(), options.config.c_str()));
    throw_if(set_all(options.settings, config.get()));
    return config;
}

std::vector<std::string> members_of(motet_control_t *control) {
    std::vector<std::string> members;
    std::istringstream lines(motet_control_members(control));
    for (std::string address; std::getline(lines, address);) {
        members.push_back(address);
    }
    return members;
}

motet_error_t *call_member(motet_control_t *control, const std::string &member, const std::string &line,
                           int64_t timeout_ns, Reply &out) {
    return take_reply(out, [&](auto reply) {
        return motet_control_call_member(control, member.empty() ? nullptr : member.c_str(), line.c_str(), timeout_ns,
                                         reply);
    });
}

static motet_error_t *call_once(const std::string &command, const ControlOptions &options, Reply &out) {
    const std::string line =
        (options.json ? "json " : "") + command + (options.argument.empty() ? "" : " ") + options.argument;
    const int64_t timeout_ns = options.timeout * MOTET_SECOND;
    const auto call_store = [&](const std::string &url) {
        return take_reply(out,
                          [&](auto to) { return motet_control_call_store(url.c_str(), line.c_str(), timeout_ns, to); });
    };
    if (!options.store.empty()) {
        return call_store(options.store);
    }
    if (!options.key.empty()) {
        return take_reply(out, [&](auto reply) {
            return motet_control_call_remote(options.node.c_str(), options.key.c_str(), options.node_key.c_str(),
                                             line.c_str(), timeout_ns, reply);
        });
    }
    const Owned<motet_config_t> config = read_config(options.settings);
    const auto get = [&](const char *key) { return std::string(motet_config_get(config.get(), key)); };
    throw_if(options.cluster.empty() ? nullptr
                                     : motet_config_set(config.get(), "cluster.url", options.cluster.c_str()));
    constexpr size_t kLongestForSocket = 4095;
    const bool has_default_socket =
        options.socket.empty() && options.cluster.empty() && options.node.empty() && line.size() <= kLongestForSocket;
    if (const std::string socket = has_default_socket ? get("control.socket") : options.socket; !socket.empty()) {
        return take_reply(out,
                          [&](auto to) { return motet_control_call(socket.c_str(), line.c_str(), timeout_ns, to); });
    }
    // A store.url in the settings belongs to their cluster, and not to that of --cluster.
    const std::string store = options.cluster.empty() ? get("store.url") : options.cluster;
    if (options.node.empty() && options.reach == Reach::usual && command.starts_with("state ")) {
        motet_error_t *error = call_store(store);
        // The program may have chosen another store.url in its code, which only its nodes know.
        if (out.code == MOTET_E_NOT_FOUND && out.text.find("no node has created a store") != std::string::npos) {
            motet_error_free(call_cluster(config.get(), command, line, options, out));
        }
        return error;
    }
    motet_error_t *error = call_cluster(config.get(), command, line, options, out);
    if (error != nullptr && motet_error_code(error) == MOTET_E_NOT_FOUND && options.node.empty() &&
        options.reach == Reach::member_or_store) {
        motet_error_free(error);
        return call_store(store);
    }
    return error;
}

// All commits wait for a change of the store, which therefore gives up on a lock after at most a second. The pause lets
// them go on for at least as long.
motet_error_t *call_node(const std::string &command, const ControlOptions &options, Reply &out) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(std::min(options.timeout, 5));
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
        motet_error_t *error = call_once(command, options, out);
        if (error != nullptr || out.code != MOTET_E_NOT_BEGUN || std::chrono::steady_clock::now() >= deadline) {
            return error;
        }
    }
}

}  // namespace motet::cli
