#include "core/features/worker/stop_signals.h"

#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>

namespace motet {

namespace {

std::atomic<pid_t> ignoring_process{0};
std::array<struct sigaction, SIGTERM + 1> actions_before;  // by the number of the signal

// SIG_IGN would be inherited by every program that the worker starts. A handler is inherited only by a fork, which gets
// the earlier action back here, so that its parent can still terminate it.
void on_stop_signal(int number) {
    if (getpid() != ignoring_process.load()) {
        const int error = errno;
        sigaction(number, &actions_before[static_cast<size_t>(number)], nullptr);
        raise(number);  // takes effect when this handler returns
        errno = error;
    }
}

}  // namespace

void ignore_stop_signals() {
    ignoring_process.store(getpid());
    struct sigaction action {};
    action.sa_handler = on_stop_signal;
    action.sa_flags = SA_RESTART | SA_ONSTACK;  // Go needs the second one
    for (const int number : {SIGHUP, SIGINT, SIGTERM}) {
        sigaction(number, &action, &actions_before[static_cast<size_t>(number)]);
    }
}

}  // namespace motet
