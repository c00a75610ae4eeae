// Finds the node or the store that gets a command.
#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <ranges>
#include <thread>

#include "commands.h"
#include "generate/text.h"

namespace motet::cli {
namespace {

Reply take_reply(const std::string &line, const auto &call) {
    motet_control_reply_t *taken = nullptr;
    throw_if_unanswered(call(&taken));
    const Owned<motet_control_reply_t> reply(taken, motet_control_reply_free);
    const char *next = nullptr;
    const std::string text = motet_control_reply_page(taken, &next);
    if (const int32_t code = motet_control_reply_code(taken); code != MOTET_OK) {
        const auto json = nlohmann::json::parse(line.starts_with("json ") ? text : "", nullptr, false);
        throw Refusal(code, json.contains("error") ? json["error"].value("message", "") : text);
    }
    return {text, next};
}

Reply call_store(const std::string &url, const std::string &line, int64_t timeout_ns) {
    return take_reply(line,
                      [&](auto to) { return motet_control_call_store(url.c_str(), line.c_str(), timeout_ns, to); });
}

// A command can also fail with NOT_FOUND in a store that exists, but this one cannot.
bool lacks_store(const std::string &url, int64_t timeout_ns) {
    try {
        call_store(url, "state paths", timeout_ns);
        return false;
    } catch (const Refusal &refusal) {
        return refusal.code == MOTET_E_NOT_FOUND;
    }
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

Reply call_cluster(const motet_config_t *config, const std::string &command, std::string line,
                   const ControlOptions &options) {
    constexpr int kLongestWaitForTable = 10;  // seconds
    if (!options.control) {
        motet_control_t *opened = nullptr;
        throw_if_unanswered(
            motet_control_open(config, std::min(options.timeout, kLongestWaitForTable) * MOTET_SECOND, &opened));
        options.control.reset(opened, motet_control_free);
    }
    const bool needs_one = !options.node.empty() || concerns_one_node(command, options);
    if (!needs_one && command == "types") {
        line = options.json ? "json all-types" : "all-types";
    }
    const std::string member = needs_one ? choose_member(members_of(options.control.get()), options.node) : "";
    return call_member(options.control.get(), member, line, options.timeout * MOTET_SECOND);
}

}  // namespace

Owned<motet_config_t> read_config(const NodeOptions &options) {
    Owned<motet_config_t> config(motet_config_new(), motet_config_free);
    throw_if(options.config.empty() ? nullptr : motet_config_load_file(config.get(), options.config.c_str()));
    set_all(options.settings, config.get());
    return config;
}

std::vector<std::string> members_of(motet_control_t *control) {
    return std::ranges::to<std::vector<std::string>>(split_lines(motet_control_members(control)));
}

Reply call_member(motet_control_t *control, const std::string &member, const std::string &line, int64_t timeout_ns) {
    return take_reply(line, [&](auto to) {
        return motet_control_call_member(control, member.empty() ? nullptr : member.c_str(), line.c_str(), timeout_ns,
                                         to);
    });
}

static Reply call_once(const std::string &command, const ControlOptions &options) {
    const std::string line =
        (options.json ? "json " : "") + command + (options.argument.empty() ? "" : " ") + options.argument;
    const int64_t timeout_ns = options.timeout * MOTET_SECOND;
    if (!options.store.empty()) {
        return call_store(options.store, line, timeout_ns);
    }
    if (!options.key.empty()) {
        return take_reply(line, [&](auto reply) {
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
        return take_reply(line,
                          [&](auto to) { return motet_control_call(socket.c_str(), line.c_str(), timeout_ns, to); });
    }
    // A store.url in the settings belongs to their cluster, and not to that of --cluster.
    const std::string store = options.cluster.empty() ? get("store.url") : options.cluster;
    if (options.node.empty() && options.reach == Reach::usual && command.starts_with("state ")) {
        try {
            return call_store(store, line, timeout_ns);
        } catch (const Refusal &refusal) {
            if (refusal.code != MOTET_E_NOT_FOUND || !lacks_store(store, timeout_ns)) {
                throw;
            }
            // The program may have chosen another store.url in its code, which only its nodes know.
            try {
                return call_cluster(config.get(), command, line, options);
            } catch (const NoAnswer &) {
                throw Refusal(refusal);
            }
        }
    }
    try {
        return call_cluster(config.get(), command, line, options);
    } catch (const NoAnswer &none) {
        if (none.code != MOTET_E_NOT_FOUND || !options.node.empty() || options.reach != Reach::member_or_store) {
            throw;
        }
    }
    return call_store(store, line, timeout_ns);
}

// All commits wait for a change of the store, which therefore gives up on a lock after at most a second. The pause lets
// them go on for at least as long.
Reply call_for_page(const std::string &command, const ControlOptions &options) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(std::min(options.timeout, 5));
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
        try {
            return call_once(command, options);
        } catch (const Refusal &refusal) {
            if (refusal.code != MOTET_E_NOT_BEGUN || std::chrono::steady_clock::now() >= deadline) {
                throw;
            }
        }
    }
}

std::string call_node(const std::string &command, const ControlOptions &options) {
    return call_for_page(command, options).text;
}

}  // namespace motet::cli
