// ChildProcess is a process that this one has started. It leads its own process group.
//
// The child has default signal handlers and an empty signal mask. Its only descriptors are /dev/null as standard input,
// two pipes for its output, and kInherited. The kernel kills it when the thread that started it ends, so that thread
// must own this object. Its descendants end with it; see ProcessGroups.
#pragma once

#include <sys/types.h>

#include <array>
#include <string>

#include "core/base/descriptor.h"
#include "core/features/worker/command.h"
#include "core/features/worker/process_groups.h"

namespace motet {

class ChildProcess {
  public:
    static constexpr int kInherited = 3;

    ChildProcess() = default;
    ChildProcess(const ChildProcess &) = delete;
    ChildProcess &operator=(const ChildProcess &) = delete;
    ~ChildProcess() { (void)finish(); }

    // Starts a resolved command. The child has the file inherited as descriptor kInherited. mark: see ProcessGroups;
    // empty: none. Errors: IO.
    Status start(const Command &command, int inherited, std::string mark = {});

    // Returns 0 after finish().
    pid_t id() const { return id_; }

    // The pipes of its standard output and standard error. Reads do not block.
    std::array<Descriptor, 2> &outputs() { return outputs_; }

    // Returns a descriptor that becomes readable when it exits; -1 before Linux 5.3.
    int exit_descriptor() const { return exit_.get(); }

    bool has_exited() const;

    // Returns whether SIGTERM, SIGINT or SIGHUP has ended it. A shell can report that as its exit code.
    bool was_terminated() const;

    // Sends a signal to its process group. Has no effect after finish().
    void signal(int number) const;

    // Notes the descendants that have left its group, so that they end too. Has no effect after finish().
    void follow_descendants();

    // Kills it and its descendants, and waits for the child. Returns how it ended: "exited with code 1".
    std::string finish();

  private:
    pid_t id_ = 0;
    std::array<Descriptor, 2> outputs_;
    Descriptor exit_;
    ProcessGroups groups_;
    std::string mark_;
};

// Returns IO, with a text and the meaning of an error number.
Status io_error(const std::string &text, int number);

}  // namespace motet
