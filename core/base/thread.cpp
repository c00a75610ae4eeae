#include "core/base/thread.h"

#include <linux/membarrier.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <system_error>
#include <utility>

#include "core/base/fork.h"

namespace motet {

// 0: not a thread of the engine. Otherwise a number that is different in a forked child, where the thread belongs to no
// system.
static thread_local uint32_t engine_thread = 0;

static thread_local const sigset_t *program_signals = nullptr;  // the program's mask, while the thread has the engine's

EngineSignals::EngineSignals() : entered_(program_signals == nullptr) {
    if (entered_) {
        sigset_t blocked;
        sigfillset(&blocked);
        for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGABRT}) {
            sigdelset(&blocked, fault);
        }
        pthread_sigmask(SIG_SETMASK, &blocked, &program_);
        program_signals = &program_;
    }
}

EngineSignals::~EngineSignals() {
    if (entered_) {
        program_signals = nullptr;
        pthread_sigmask(SIG_SETMASK, &program_, nullptr);
    }
}

ProgramSignals::ProgramSignals() : program_(std::exchange(program_signals, nullptr)) {
    if (program_ != nullptr) {
        pthread_sigmask(SIG_SETMASK, program_, &engine_);
    }
}

ProgramSignals::~ProgramSignals() {
    if (program_ != nullptr) {
        pthread_sigmask(SIG_SETMASK, &engine_, nullptr);
        program_signals = program_;
    }
}

AsEngineThread::AsEngineThread() : before_(std::exchange(engine_thread, fork_depth() + 1)) {}

AsEngineThread::~AsEngineThread() { engine_thread = before_; }

bool on_engine_thread() { return engine_thread == fork_depth() + 1; }

bool prepare_barriers() { return syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0) == 0; }

void barrier_on_all_threads() { syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0); }

Result<std::thread> start_thread(const std::string &name, std::function<void()> body) {
    const EngineSignals signals;
    std::thread thread;
    std::string problem;
    try {
        thread = std::thread([body = std::move(body), program = *program_signals] {
            engine_thread = fork_depth() + 1;
            program_signals = &program;
            body();
        });
        pthread_setname_np(thread.native_handle(), name.substr(0, 15).c_str());
    } catch (const std::system_error &error) {
        problem = error.what();
    }
    if (!thread.joinable()) {
        return Status(Code::NO_THREAD, "thread \"" + name + "\" could not be started: " + problem);
    }
    return thread;
}

}  // namespace motet
