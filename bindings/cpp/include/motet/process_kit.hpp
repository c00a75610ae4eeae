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
#include <motet/process_kit.h>

#include <memory>
#include <string>
#include <vector>

namespace motet {

class ProcessKit {
  public:
    // The nodes have the numbers from 1 to size. The destructor kills them.
    explicit ProcessKit(int size) : kit_(open(size), motet_process_kit_free) {}

    // Starts the process of a node. Its program must read its settings from the environment.
    void start(int node, const std::string &command) {
        detail::check(motet_process_kit_start(kit_.get(), node, detail::to_text(command)));
    }

    // Ends the process of a node with SIGKILL. It can start again.
    void kill(int node) { detail::check_number(motet_process_kit_kill(kit_.get(), node), "kill"); }

    [[nodiscard]] std::string address(int node) { return of_node(motet_process_kit_address(kit_.get(), node)); }

    // What the observer knows about a node: its status, such as "up"; "unreachable"; "none"; or "no answer".
    [[nodiscard]] std::string status(int observer, int node) {
        return of_node(motet_process_kit_status(kit_.get(), observer, node));
    }

    // Blocks the network between two nodes, or between these nodes and all others, until heal_all().
    void block(int node, int other) { detail::check_number(motet_process_kit_block(kit_.get(), node, other), "block"); }
    void partition(const std::vector<std::int32_t> &nodes) {
        detail::check_number(motet_process_kit_partition(kit_.get(), nodes.data(), nodes.size()), "partition");
    }
    void heal_all() { motet_process_kit_heal_all(kit_.get()); }

  private:
    static motet_process_kit_t *open(int size) {
        motet_process_kit_t *kit = nullptr;
        detail::check(motet_process_kit_new(size, &kit));
        return kit;
    }

    static std::string of_node(const char *text) {
        if (*text == '\0') {
            throw Error(Code::invalid, "the kit has no such node");
        }
        return text;
    }

    std::unique_ptr<motet_process_kit_t, decltype(&motet_process_kit_free)> kit_;
};

}  // namespace motet
