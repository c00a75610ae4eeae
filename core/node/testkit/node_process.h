// NodeProcess is one process of a ProcessKit. A thread owns it, so it ends with the test even after a crash. The thread
// copies its output to standard error, with a label before each line.
// Knows: the process. Must never know: the other nodes, the network.
#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "core/node/testkit/child_process.h"

namespace motet {

class NodeProcess {
  public:
    // Starts a resolved command. Errors: IO, NO_THREAD.
    static Result<std::unique_ptr<NodeProcess>> start(const Command &command, std::string label);

    // Kills the process and its group, and waits for its end.
    ~NodeProcess();

    const ChildProcess &child() const { return child_; }

  private:
    explicit NodeProcess(std::string label) : label_(std::move(label)) {}
    void copy_output();

    const std::string label_;
    ChildProcess child_;
    std::atomic<bool> ending_{false};  // orders the calls of the owner before the end of the child
    Descriptor stop_;                  // an eventfd
    std::promise<Status> started_;
    std::thread thread_;
};

}  // namespace motet
