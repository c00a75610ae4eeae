// start_thread() starts a thread of the engine, with a name and the signals of EngineSignals.
#pragma once

#include <csignal>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>

#include "core/base/status.h"

namespace motet {

// While this object exists, the threads of the program handle the signals of the process, such as SIGTERM. The calling
// thread accepts only signals of its own faults, such as SIGSEGV, so that crash handlers work. Threads and processes
// that it starts meanwhile inherit this. A nested object has no effect.
class EngineSignals {
  public:
    EngineSignals();
    ~EngineSignals();
    EngineSignals(const EngineSignals &) = delete;
    EngineSignals &operator=(const EngineSignals &) = delete;

  private:
    sigset_t program_;
    bool entered_;
};

// While this object exists, a thread of the engine has the signal mask of the thread that started the system. Functions
// of the program need this: a process that starts with SIGTERM blocked cannot be ended by it. It has no effect on
// threads of the program.
class ProgramSignals {
  public:
    ProgramSignals();
    ~ProgramSignals();
    ProgramSignals(const ProgramSignals &) = delete;
    ProgramSignals &operator=(const ProgramSignals &) = delete;

  private:
    const sigset_t *program_;
    sigset_t engine_;
};

// While this object exists, the calling thread counts as one of the engine, and has EngineSignals.
class AsEngineThread {
  public:
    AsEngineThread();
    ~AsEngineThread();

  private:
    const EngineSignals signals_;
    const uint32_t before_;
};

// Errors: NO_THREAD.
Result<std::thread> start_thread(const std::string &name, std::function<void()> body);

// Returns whether start_thread() started the calling thread, or it is inside an AsEngineThread.
bool on_engine_thread();

// A full memory barrier on every running thread of the process. It makes one side of a synchronization cheap, and costs
// the other side a system call. Call prepare_barriers() first, once for each use. It returns whether the operating
// system supports this.
// Source: membarrier(2).
bool prepare_barriers();
void barrier_on_all_threads();

}  // namespace motet
