#include "core/node/termination.h"
#include "core/base/lock_check.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <map>
#include <mutex>

#include "core/base/fork.h"
#include "core/base/thread.h"

namespace motet {

namespace {

// The data of the signal handler. The handler can run at any time on any thread, so this is never destroyed.
struct {
    std::atomic<int> descriptor{-1};  // an eventfd
    std::atomic<bool> wanted{false};  // a node wants to be notified
    std::atomic<pid_t> process{0};    // the process of these nodes, not a forked child
    struct sigaction before{};
} signalled;

// Has the effect of the previous handler. SIG_DFL and SIG_IGN are not functions, also with SA_SIGINFO, which Go sets.
void pass_on(int number, siginfo_t *info, void *context, bool also_default) {
    const struct sigaction &before = signalled.before;
    if (before.sa_handler == SIG_IGN) {
        return;
    }
    if (before.sa_handler == SIG_DFL) {
        if (also_default) {
            signal(number, SIG_DFL);
            raise(number);  // takes effect when this handler returns
        }
    } else if ((before.sa_flags & SA_SIGINFO) != 0) {
        before.sa_sigaction(number, info, context);
    } else {
        before.sa_handler(number);
    }
}

// Calls only functions that are allowed in a signal handler, and restores errno.
void on_signal(int number, siginfo_t *info, void *context) {
    const int error = errno;
    const bool ours = signalled.wanted.load() && signalled.process.load() == getpid();
    if (ours) {
        const uint64_t one = 1;
        (void)!write(signalled.descriptor.load(), &one, sizeof one);
    }
    pass_on(number, info, context, !ours);
    errno = error;
}

bool is_ours(const struct sigaction &action) {
    return (action.sa_flags & SA_SIGINFO) != 0 && action.sa_sigaction == on_signal;
}

Status failed(const char *what) {
    return {Code::IO, std::string("SIGTERM cannot be watched for: ") + what + ": " + std::strerror(errno)};
}

// The subscribers, and the thread that notifies them.
class Watch {
  public:
    Status add(const void *key, std::function<void()> asked) {
        std::lock_guard lock(installing_);
        if (!thread_.joinable()) {
            if (Status installed = install(); !installed.ok()) {
                return installed;
            }
        }
        note(key, std::move(asked));
        return {};
    }

    void remove(const void *key) {
        std::lock_guard lock(installing_);
        if (forget(key)) {
            uninstall();
        }
    }

  private:
    void note(const void *key, std::function<void()> asked) {
        std::lock_guard lock(mutex_);
        asked_.emplace(key, std::move(asked));
    }

    // Returns true if it was the last one.
    bool forget(const void *key) {
        std::lock_guard lock(mutex_);
        asked_.erase(key);
        stopping_ = asked_.empty();
        return stopping_;
    }

    Status install() {  // REQUIRES installing_; so does uninstall()
        if (signalled.descriptor < 0) {
            signalled.descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
            if (signalled.descriptor < 0) {
                return failed("eventfd");
            }
        }
        (void)take();  // ignores a signal after the end of the last subscriber
        stopping_ = false;
        Result<std::thread> thread = start_thread("motet-signal", [this] { tell(); });
        if (!thread.ok()) {
            return std::move(thread.status());
        }
        thread_ = std::move(thread.value());
        signalled.process = getpid();
        signalled.wanted = true;
        struct sigaction present{};
        sigaction(SIGTERM, nullptr, &present);
        if (!is_ours(present)) {  // it is ours if the program has restored it
            signalled.before = present;
            struct sigaction action{};
            action.sa_sigaction = on_signal;
            action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
            sigaction(SIGTERM, &action, nullptr);
        }
        return {};
    }

    void uninstall() {
        signalled.wanted = false;
        struct sigaction present{};
        sigaction(SIGTERM, nullptr, &present);
        if (is_ours(present)) {
            sigaction(SIGTERM, &signalled.before, nullptr);
        }
        eventfd_write(signalled.descriptor, 1);
        thread_.join();
    }

    static bool take() {
        eventfd_t count;
        return eventfd_read(signalled.descriptor, &count) == 0;
    }

    void tell() {
        pollfd readable{signalled.descriptor, POLLIN, 0};
        for (;;) {
            poll(&readable, 1, -1);
            const bool came = take();
            std::map<const void *, std::function<void()>> asked;
            {
                std::lock_guard lock(mutex_);
                if (stopping_) {
                    return;
                }
                asked = asked_;
            }
            for (const auto &[key, call] : asked) {
                if (came) {
                    call();
                }
            }
        }
    }

    std::mutex installing_;
    std::thread thread_;  // under installing_
    std::mutex mutex_;
    std::map<const void *, std::function<void()>> asked_ MOTET_GUARDED_BY(mutex_);
    bool stopping_ = false;  // under mutex_, or while there is no thread
};

// Returns the object of this process. A forked child does not have the thread and descriptor of its parent. Never
// destroyed, because a signal can arrive while the process ends.
Watch &watch() {
    static std::mutex &mutex = []() -> std::mutex & {
        static auto *made = new std::mutex;
        hold_at_fork(*made);
        return *made;
    }();
    static Watch *instance = nullptr;
    static uint32_t depth = 0;
    const std::lock_guard lock(mutex);
    if (instance == nullptr || depth != fork_depth()) {
        if (const int inherited = signalled.descriptor.exchange(-1); inherited >= 0) {
            close(inherited);
        }
        instance = new Watch;
        depth = fork_depth();
    }
    return *instance;
}

}  // namespace

Status Termination::start(std::function<void()> asked) {
    Status added = watch().add(this, std::move(asked));
    started_ = added.ok();
    return added;
}

void Termination::stop() {
    if (std::exchange(started_, false)) {
        watch().remove(this);
    }
}

}  // namespace motet
