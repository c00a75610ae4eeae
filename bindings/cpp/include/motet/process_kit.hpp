// ProcessKit runs the nodes of a cluster as real processes of any language, for a test. See motet/process_kit.h. It
// is part of motet/testkit.hpp.
//
//     motet::ProcessKit kit(2);
//     kit.start(1, "motet node");
//     kit.start(2, "python3 worker.py");
//     motet::await_until([&] { return kit.status(1, 2) == "up"; });
//     kit.kill(2);
#pragma once

#include <motet/error.hpp>
#include <motet/owned.hpp>
#include <motet/process_kit.h>

#include <optional>
#include <string>
#include <vector>

namespace motet {

namespace detail {

// Returns the number of a node. Throws Code::invalid unless it is from 1 to last.
inline int check_node(int node, int last) {
    if (node < 1 || node > last) {
        throw Error(Code::invalid,
                    "the kit has no node " + std::to_string(node) + "; use 1 to " + std::to_string(last));
    }
    return node;
}

}  // namespace detail

class ProcessKit {
  public:
    // The nodes have the numbers from 1 to size. The destructor kills them.
    explicit ProcessKit(int size) : kit_(open(size)), size_(size) {}

    // Starts the process of a node. Its program must read its settings from the environment.
    void start(int node, const std::string &command) {
        detail::check(motet_process_kit_start(kit_.get(), node, detail::to_text(command)));
    }

    // Ends the process of a node with SIGKILL. It can start again.
    void kill(int node) { detail::check_number(motet_process_kit_kill(kit_.get(), known(node)), "kill"); }

    // Sends SIGTERM to the process of a node, and does not wait for its end.
    void terminate(int node) {
        detail::check_number(motet_process_kit_terminate(kit_.get(), known(node)), "terminate");
    }

    // Stops the process of a node with SIGSTOP, until resume().
    void pause(int node) { detail::check_number(motet_process_kit_pause(kit_.get(), known(node)), "pause"); }
    void resume(int node) { detail::check_number(motet_process_kit_resume(kit_.get(), known(node)), "resume"); }

    // The exit code of the last process of a node, or 128 plus the signal that has ended it; nothing while it runs.
    [[nodiscard]] std::optional<int> exit_code(int node) {
        const int code = motet_process_kit_exit_code(kit_.get(), known(node));
        return code < 0 ? std::nullopt : std::optional(code);
    }

    [[nodiscard]] std::string address(int node) { return motet_process_kit_address(kit_.get(), known(node)); }

    // What the observer knows about a node: its status, such as "up"; "unreachable"; "none"; or "no answer".
    [[nodiscard]] std::string status(int observer, int node) {
        return motet_process_kit_status(kit_.get(), known(observer), known(node));
    }

    // Blocks the network between two nodes, or between these nodes and all others, until heal_all().
    void block(int node, int other) {
        detail::check_number(motet_process_kit_block(kit_.get(), known(node), known(other)), "block");
    }
    void partition(const std::vector<std::int32_t> &nodes) {
        for (const int node : nodes) {
            known(node);
        }
        detail::check_number(motet_process_kit_partition(kit_.get(), nodes.data(), nodes.size()), "partition");
    }
    void heal_all() { motet_process_kit_heal_all(kit_.get()); }

  private:
    static motet_process_kit_t *open(int size) {
        motet_process_kit_t *kit = nullptr;
        detail::check(motet_process_kit_new(size, &kit));
        return kit;
    }

    int known(int node) const { return detail::check_node(node, size_); }

    detail::Owned<motet_process_kit_t, motet_process_kit_free> kit_;
    int size_;
};

}  // namespace motet
