// Real processes for the tests of files that several of them share.
#pragma once

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <exception>
#include <functional>
#include <stdexcept>
#include <thread>

namespace motet::store {

// A child process, which the destructor kills. REQUIRES: the test has no other thread when it creates one.
class Forked {
  public:
    explicit Forked(const std::function<void()> &body) : pid(fork()) {
        if (pid != 0) {
            return;
        }
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        try {
            body();
        } catch (const std::exception &error) {
            std::fprintf(stderr, "a child process has failed: %s\n", error.what());
        }
        _exit(1);
    }
    Forked(const Forked &) = delete;

    ~Forked() {
        kill(pid, SIGKILL);
        waitpid(pid, nullptr, 0);
    }

    // Waits until a signal has stopped the process. Returns false if it has ended instead.
    bool is_frozen() const {
        siginfo_t info = {};
        return waitid(P_PID, static_cast<id_t>(pid), &info, WSTOPPED | WEXITED | WNOWAIT) == 0 &&
               info.si_code == CLD_STOPPED;
    }

    bool has_ended() const {
        siginfo_t info = {};
        return waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
    }

    const pid_t pid;
};

inline void wait_for(const std::function<bool()> &condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
    while (!condition()) {
        if (std::chrono::steady_clock::now() > deadline) {
            throw std::runtime_error("the condition has not become true");
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

}  // namespace motet::store
