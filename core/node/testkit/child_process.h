// ChildProcess is a process that this one has started. It leads its own process group.
//
// The child has default signal handlers and an empty signal mask. Its only descriptors are /dev/null as standard input,
// and two pipes for its output. The kernel kills it when the thread that started it ends, so that thread must own this
// object. The kernel also kills its whole group when this process ends in any way.
#pragma once

#include <sys/types.h>

#include <array>
#include <optional>
#include <string>

#include "core/base/descriptor.h"
#include "core/node/testkit/command.h"

namespace motet {

class ChildProcess {
  public:
    ChildProcess() = default;
    ChildProcess(const ChildProcess &) = delete;
    ChildProcess &operator=(const ChildProcess &) = delete;
    ~ChildProcess() { finish(); }

    // Starts a resolved command. Errors: IO.
    Status start(const Command &command);

    // Returns 0 after finish().
    pid_t id() const { return id_; }

    // The pipes of its standard output and standard error. Reads do not block.
    std::array<Descriptor, 2> &outputs() { return outputs_; }

    // Returns nothing while it runs, and 128 plus the number of a signal that has ended it, as a shell does.
    std::optional<int> exit_code() const;
    bool has_exited() const { return exit_code().has_value(); }

    // Sends SIGTERM to the child alone, as a supervisor does.
    void terminate() const;

    // Stop and continue the child and its group. pause() returns when the child stands still, or has ended.
    void pause() const;
    void resume() const;

    // Kills it and its group, and waits for the child.
    void finish();

  private:
    pid_t id_ = 0;
    std::array<Descriptor, 2> outputs_;
    std::array<Descriptor, 2> lifeline_;  // both ends of a pipe; see kill_at_hangup()
};

// Returns IO, with a text and the meaning of an error number.
Status io_error(const std::string &text, int number);

}  // namespace motet
