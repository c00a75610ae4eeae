// Handles forks of the process. Only the thread that forks exists in the child. So the systems of the parent cannot run
// there, but the child can start its own.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <mutex>

namespace motet {

extern std::atomic<uint32_t> forks;  // read it by fork_depth()

// Returns the number of forks between the process that loaded the library and this one. An object that was created at
// another number belongs to a parent process.
inline uint32_t fork_depth() noexcept { return forks.load(std::memory_order_relaxed); }

// Locks a mutex of the whole process during each fork, so that it is free in the child and its data is consistent.
// REQUIRES: the mutex is never destroyed, and its holder locks no other mutex of this kind.
void hold_at_fork(std::mutex &mutex);

// Marks a file or socket that a forked child must close. Otherwise the child would keep the name, lock or port after
// the parent has ended. The mark ends with the file.
void close_in_child(int descriptor);

// Makes the kernel kill a process group when the other end of this pipe is closed. A forked child closes this end.
void kill_at_hangup(int descriptor, pid_t group);

// The mark of TCP connections, which ZeroMQ opens itself: their TCP_USER_TIMEOUT has this value, in milliseconds. An
// accepted connection inherits the value of its listener.
constexpr int kTcpMark = 60'007;

}  // namespace motet
