// ProcessKit runs the nodes of a cluster as processes of any language, for a test. It configures them by variables
// MOTET_*, connects them by a Relay, and asks them over their control sockets.
// One thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/node/testkit/node_process.h"
#include "core/node/testkit/relay.h"

namespace motet {

class ProcessKit {
  public:
    static constexpr int32_t kMaxNodes = 32;

    // Errors: INVALID, IO, NO_THREAD.
    static Result<std::unique_ptr<ProcessKit>> open(int32_t count);
    ~ProcessKit();

    // Errors: INVALID (there is no such node). The other functions require a valid number.
    Status check_node(int32_t node) const;

    size_t size() const { return nodes_.size(); }
    Relay &network() { return *relay_; }
    std::string address(size_t node) const;

    // Errors: INVALID (the command), ALREADY_EXISTS (the node runs), NOT_FOUND (the program), IO, NO_THREAD.
    Status start(size_t node, std::string_view command);

    // These have no effect if the node does not run.
    void kill(size_t node);
    void terminate(size_t node);
    void pause(size_t node);
    void resume(size_t node);

    // Returns that of its last process; see ChildProcess::exit_code(). Nothing before its first start.
    std::optional<int> exit_code(size_t node) const;

    // Returns what one node knows about another: its status, "unreachable", "none" or "no answer".
    std::string status(size_t observer, size_t node) const;

  private:
    struct Slot {
        std::unique_ptr<NodeProcess> process;
        std::optional<int> exit_code;  // of the process that kill() has freed
        bool is_paused = false;
    };

    ProcessKit() = default;
    std::string socket_of(size_t node) const { return folder_ + "/" + std::to_string(node); }

    std::string folder_;  // of the control sockets
    std::unique_ptr<Relay> relay_;
    std::vector<Slot> nodes_;
};

}  // namespace motet
