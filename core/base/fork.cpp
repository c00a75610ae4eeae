#include "core/base/fork.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>

namespace motet {

constinit std::atomic<uint32_t> forks{0};

namespace {

// The signal number in the owner settings of a file. It is only sent with O_ASYNC, which these files do not have. No
// program uses it.
constexpr int kMark = SIGSTKFLT;

// The pipes of kill_at_hangup() need their signal number. Their mark is O_APPEND, which has no effect on a pipe.
constexpr int kKillingFlags = O_ASYNC | O_APPEND;

std::array<std::atomic<std::mutex *>, 16> held_mutexes{};

void lock_all() {
    for (auto &slot : held_mutexes) {
        if (std::mutex *mutex = slot.load()) {
            mutex->lock();
        }
    }
}

void unlock_all() {
    for (auto &slot : held_mutexes) {
        if (std::mutex *mutex = slot.load()) {
            mutex->unlock();
        }
    }
}

bool is_marked(int descriptor) {
    int timeout = 0;
    socklen_t size = sizeof timeout;
    const int number = fcntl(descriptor, F_GETSIG);
    return number == kMark || (number == SIGKILL && (fcntl(descriptor, F_GETFL) & kKillingFlags) == kKillingFlags) ||
           (getsockopt(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, &size) == 0 && timeout == kTcpMark);
}

// Closes all marked descriptors. It avoids the directory functions of the C library, which allocate memory: this code
// runs in every fork of the process.
void close_marked() {
    struct Entry {  // linux_dirent64, see getdents64(2)
        uint64_t inode;
        int64_t next;
        uint16_t size;
        uint8_t type;
        char name[];
    };
    const int directory = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    alignas(Entry) std::array<char, 4096> buffer;
    long length;
    while (directory >= 0 && (length = syscall(SYS_getdents64, directory, buffer.data(), buffer.size())) > 0) {
        for (long at = 0; at < length;) {
            const auto *entry = reinterpret_cast<const Entry *>(buffer.data() + at);
            const int descriptor = std::atoi(entry->name);  // 0 for "." and ".."; 0 is never marked
            if (is_marked(descriptor)) {
                close(descriptor);
            }
            at += entry->size;
        }
    }
    if (directory >= 0) {
        close(directory);
    }
}

void in_child() {
    forks.fetch_add(1, std::memory_order_relaxed);
    unlock_all();
    close_marked();
}

[[maybe_unused]] const int registered = pthread_atfork(lock_all, unlock_all, in_child);

}  // namespace

void hold_at_fork(std::mutex &mutex) {
    for (auto &slot : held_mutexes) {
        std::mutex *none = nullptr;
        if (slot.compare_exchange_strong(none, &mutex)) {
            return;
        }
    }
    std::abort();  // too many mutexes: a bug in the engine
}

void close_in_child(int descriptor) { (void)fcntl(descriptor, F_SETSIG, kMark); }

// This is signal-driven I/O; see F_SETOWN in fcntl(2). The kernel keeps the group itself, and not its id, so the signal
// never reaches a later group with the same id.
void kill_at_hangup(int descriptor, pid_t group) {
    if (fcntl(descriptor, F_SETSIG, SIGKILL) == 0 && fcntl(descriptor, F_SETOWN, -group) == 0) {
        (void)fcntl(descriptor, F_SETFL, kKillingFlags);
    }
}

}  // namespace motet
