#include "core/node/testkit/process_kit.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "core/node/manage/control_socket.h"

namespace motet {

constexpr const char *kKitSystemName = "motet";  // the default, so that the test's own system needs no setting

Result<std::unique_ptr<ProcessKit>> ProcessKit::open(int32_t count) {
    if (count < 1 || count > kMaxNodes) {
        return Status(Code::INVALID,
                      "a process kit has 1 to " + std::to_string(kMaxNodes) + " nodes, not " + std::to_string(count));
    }
    std::unique_ptr<ProcessKit> kit(new ProcessKit());
    kit->nodes_.resize(static_cast<size_t>(count));
    std::error_code ignored;
    std::string folder = std::filesystem::temp_directory_path(ignored) / "motet-kit-XXXXXX";
    if (mkdtemp(folder.data()) == nullptr) {
        return io_error("cannot create the folder \"" + folder + "\"", errno);
    }
    kit->folder_ = std::move(folder);
    Result<std::unique_ptr<Relay>> relay = Relay::open(kit->size());
    if (!relay.ok()) {
        return std::move(relay.status());
    }
    kit->relay_ = std::move(relay.value());
    return kit;
}

ProcessKit::~ProcessKit() {
    nodes_.clear();
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
}

Status ProcessKit::check_node(int32_t node) const {
    if (node < 1 || static_cast<size_t>(node) > size()) {
        return {Code::INVALID,
                "there is no node " + std::to_string(node) + "; the kit has the nodes 1 to " + std::to_string(size())};
    }
    return {};
}

std::string ProcessKit::address(size_t node) const {
    return Address::tcp(kKitSystemName, Relay::kRelayHost, relay_->port(node)).text();
}

Status ProcessKit::start(size_t node, std::string_view command) {
    const std::string label = "node " + std::to_string(node);
    if (nodes_[node - 1].process && !exit_code(node)) {
        return {Code::ALREADY_EXISTS, label + " runs already; kill it first"};
    }
    Command program;
    program.words = split_command(command).value_or(std::vector<std::string>());
    if (program.words.empty()) {
        return {Code::INVALID, label + ": the command \"" + std::string(command) + "\" is empty or has an open quote"};
    }
    std::string seeds = address(1);
    for (size_t other = 2; other <= size(); ++other) {
        seeds += "," + address(other);
    }
    program.environment = {
        {"MOTET_SYSTEM__NAME", kKitSystemName},        {"MOTET_REMOTE__HOST", Relay::kRelayHost},
        {"MOTET_REMOTE__BIND_HOST", Relay::kNodeHost}, {"MOTET_REMOTE__PORT", std::to_string(relay_->port(node))},
        {"MOTET_CLUSTER__SEED_NODES", seeds},          {"MOTET_CONTROL__SOCKET", socket_of(node)},
        {"MOTET_REMOTE__UNIX_SOCKET", "off"},  // its frames would bypass the relay
        {"MOTET_TEST_NODE", std::to_string(node)}};
    if (Status found = program.resolve(); !found.ok()) {
        return found;
    }
    kill(node);
    relay_->set_group(node, Relay::kStarting);
    Result<std::unique_ptr<NodeProcess>> process = NodeProcess::start(program, label);
    relay_->set_group(node, process.ok() ? process.value()->child().id() : 0);
    if (process.ok()) {
        nodes_[node - 1].process = std::move(process.value());
    }
    return std::move(process.status());
}

void ProcessKit::kill(size_t node) {
    if (nodes_[node - 1].process) {
        nodes_[node - 1] = {.process = nullptr, .exit_code = exit_code(node).value_or(128 + SIGKILL)};
    }
    relay_->set_group(node, 0);
}

void ProcessKit::terminate(size_t node) {
    if (const Slot &slot = nodes_[node - 1]; slot.process) {
        slot.process->child().terminate();
    }
}

void ProcessKit::pause(size_t node) {
    if (Slot &slot = nodes_[node - 1]; slot.process) {
        slot.process->child().pause();
        slot.is_paused = true;
    }
}

void ProcessKit::resume(size_t node) {
    if (Slot &slot = nodes_[node - 1]; slot.process) {
        slot.process->child().resume();
        slot.is_paused = false;
    }
}

std::optional<int> ProcessKit::exit_code(size_t node) const {
    const Slot &slot = nodes_[node - 1];
    return slot.process ? slot.process->child().exit_code() : slot.exit_code;
}

std::string ProcessKit::status(size_t observer, size_t node) const {
    constexpr Nanos kStatusPatience = 10 * kSecond;
    if (nodes_[observer - 1].is_paused) {
        return "no answer";
    }
    const Result<ControlReply> reply = control_call(socket_of(observer), "json members", kStatusPatience);
    if (!reply.ok() || reply.value().code != Code::OK) {
        return "no answer";
    }
    for (const nlohmann::json &member : nlohmann::json::parse(reply.value().text)) {
        if (member["address"] == address(node)) {
            return member["reachable"] == false && member["status"] != "down" ? "unreachable"
                                                                              : member.value("status", "");
        }
    }
    return "none";
}

}  // namespace motet
