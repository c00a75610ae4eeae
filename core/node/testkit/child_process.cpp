#include "core/node/testkit/child_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <system_error>
#include <vector>

#include "core/base/fork.h"

namespace motet {

namespace {

// Old C libraries lack this number, which is equal on x86-64 and ARM64.
constexpr long kCloseRange = 436;

constexpr int kErrors = 3;  // a pipe for errno, which exec closes
constexpr int kFirstUnused = kErrors + 1;

// Everything that the child needs before exec. It shares the memory of the parent, so it must not allocate or lock.
struct Launch {
    const char *file;
    char *const *arguments;
    char *const *environment;
    std::array<int, kFirstUnused> descriptors;  // by their numbers in the child
    long descriptor_limit;
    pid_t parent;
};

[[noreturn]] void report_and_exit(int errors) {
    const int number = errno;
    [[maybe_unused]] const ssize_t written = write(errors, &number, sizeof number);
    _exit(127);
}

[[noreturn, gnu::noinline]] void become(const Launch &launch) {
    struct sigaction standard = {};
    standard.sa_handler = SIG_DFL;
    for (int number = 1; number < NSIG; ++number) {
        sigaction(number, &standard, nullptr);
    }
    if (setpgid(0, 0) != 0 || prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != launch.parent) {
        report_and_exit(launch.descriptors[kErrors]);
    }
    int moved[kFirstUnused];  // a source can have the number of another target
    for (int target = 0; target < kFirstUnused; ++target) {
        moved[target] = fcntl(launch.descriptors[static_cast<size_t>(target)], F_DUPFD, kFirstUnused);
        if (moved[target] < 0) {
            report_and_exit(launch.descriptors[kErrors]);
        }
    }
    for (int target = 0; target < kFirstUnused; ++target) {
        if (dup3(moved[target], target, target == kErrors ? O_CLOEXEC : 0) < 0) {
            report_and_exit(moved[kErrors]);
        }
    }
    if (syscall(kCloseRange, kFirstUnused, ~0U, 0) != 0) {
        for (int descriptor = kFirstUnused; descriptor < launch.descriptor_limit; ++descriptor) {
            close(descriptor);
        }
    }

    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    execve(launch.file, launch.arguments, launch.environment);
    report_and_exit(kErrors);
}

// fork() would copy the page tables of a large runtime, and run its handlers. posix_spawn() cannot set the signal for
// the death of the parent.
[[gnu::noinline]] pid_t launch_child(const Launch &launch) {
    const pid_t id = vfork();
    if (id == 0) {
        become(launch);
    }
    return id;
}

bool open_pipe(Descriptor &reader, Descriptor &writer) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    reader = Descriptor(ends[0]);
    writer = Descriptor(ends[1]);
    return fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0;
}

std::vector<char *> pointers_to(const std::vector<std::string> &texts) {
    std::vector<char *> pointers;
    for (const std::string &text : texts) {
        pointers.push_back(const_cast<char *>(text.c_str()));
    }
    pointers.push_back(nullptr);
    return pointers;
}

}  // namespace

Status io_error(const std::string &text, int number) {
    return {Code::IO, text + ": " + std::generic_category().message(number)};
}

Status ChildProcess::start(const Command &command) {
    const std::string failed = "cannot start \"" + command.file + "\"";
    std::vector<std::string> variables;
    for (const auto &[name, value] : command.environment) {
        variables.push_back(name + "=" + value);
    }
    const std::vector<char *> arguments = pointers_to(command.words);
    const std::vector<char *> environment = pointers_to(variables);
    const Descriptor input(open("/dev/null", O_RDONLY | O_CLOEXEC));
    Descriptor errors;
    std::array<Descriptor, 3> writers;
    if (input.get() < 0 || !open_pipe(outputs_[0], writers[0]) || !open_pipe(outputs_[1], writers[1]) ||
        !open_pipe(errors, writers[2]) || !open_pipe(lifeline_[0], lifeline_[1])) {
        return io_error(failed, errno);
    }
    const Launch launch{command.file.c_str(),  arguments.data(),
                        environment.data(),    {input.get(), writers[0].get(), writers[1].get(), writers[2].get()},
                        sysconf(_SC_OPEN_MAX), getpid()};
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);  // no handler of this process may run in the child
    const pid_t id = launch_child(launch);
    int error = errno;
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (id < 0) {
        return io_error(failed, error);
    }
    id_ = id;
    if (read(errors.get(), &error, sizeof error) == sizeof error) {  // vfork() returns after exec or exit
        finish();
        return io_error(failed, error);
    }
    // The order in which a dying process closes its files is not defined, so each end reacts to the close of the other.
    kill_at_hangup(lifeline_[0].get(), id_);
    kill_at_hangup(lifeline_[1].get(), id_);
    return {};
}

// The child is not reaped here, so its id cannot belong to another process before finish().
std::optional<int> ChildProcess::exit_code() const {
    constexpr int kUnknown = 255;  // the program has reaped the child itself, or ignores SIGCHLD
    siginfo_t info = {};
    if (waitid(P_PID, static_cast<id_t>(id_), &info, WEXITED | WNOHANG | WNOWAIT) != 0) {
        return kUnknown;
    }
    if (info.si_pid == 0) {
        return std::nullopt;
    }
    return info.si_code == CLD_EXITED ? info.si_status : 128 + info.si_status;
}

void ChildProcess::terminate() const {
    if (!has_exited()) {
        kill(id_, SIGTERM);
    }
}

void ChildProcess::pause() const {
    if (has_exited()) {
        return;
    }
    kill(-id_, SIGSTOP);
    kill(id_, SIGSTOP);  // it can have left its group
    siginfo_t info = {};
    while (waitid(P_PID, static_cast<id_t>(id_), &info, WSTOPPED | WEXITED | WNOWAIT) != 0 && errno == EINTR) {
    }
}

void ChildProcess::resume() const {
    if (!has_exited()) {
        kill(-id_, SIGCONT);
        kill(id_, SIGCONT);
    }
}

void ChildProcess::finish() {
    if (id_ == 0) {
        return;
    }
    kill(-id_, SIGKILL);
    lifeline_ = {Descriptor(), Descriptor()};
    if (!has_exited()) {
        kill(id_, SIGKILL);  // it can have left its group
    }
    while (waitpid(id_, nullptr, 0) < 0 && errno == EINTR) {
    }
    id_ = 0;
}

}  // namespace motet
