// Marks for scripts/check/locks, which uses the thread safety analysis of clang. Data that several threads change is
// used only under its lock. No lock may be held during a call that can come back to the same lock: to the receiver of a
// message, the log, or a function of the program.
//
// The script assumes that these functions can come back: every std::function, except conditions, which return a bool
// and are evaluated under the lock; and functions with the mark MOTET_OUTWARD. It includes this header before each
// source file, and replaces the locks and functions of the standard library by those below. A function that needs a
// second lock calls another function for it.
#pragma once

#ifndef MOTET_CHECK_LOCKS

// A class of locks; a variable that is used only while its lock is held; and a function that is called only then.
#define MOTET_CAPABILITY
#define MOTET_GUARDED_BY(lock)
#define MOTET_REQUIRES(lock)
#define MOTET_OUTWARD
// The analysis cannot follow the function: it releases a lock of its caller for a while, runs before other threads
// know the object, or calls a std::function that cannot come back.
#define MOTET_UNANALYZED
// A class whose objects hold a lock, its constructor, and its destructor.
#define MOTET_SCOPED_LOCK
#define MOTET_LOCKS
#define MOTET_UNLOCKS

#else

// All parts of the standard library that use the names below, before these names are redefined.
#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <string>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

namespace motet {

struct __attribute__((capability("lock"))) AnyLock {};
inline AnyLock any_lock;

}  // namespace motet

#define MOTET_CAPABILITY __attribute__((capability("lock")))
#define MOTET_GUARDED_BY(lock) __attribute__((guarded_by(lock)))
#define MOTET_REQUIRES(lock) __attribute__((requires_capability(lock, ::motet::any_lock)))
#define MOTET_OUTWARD __attribute__((locks_excluded(::motet::any_lock)))
#define MOTET_UNANALYZED __attribute__((no_thread_safety_analysis))
#define MOTET_SCOPED_LOCK __attribute__((scoped_lockable))
#define MOTET_LOCKS __attribute__((acquire_capability(::motet::any_lock)))
#define MOTET_UNLOCKS __attribute__((release_capability()))

namespace std {

class MOTET_CAPABILITY checked_mutex : public mutex {};

template <typename Mutex> class __attribute__((scoped_lockable)) checked_lock_guard {
  public:
    explicit checked_lock_guard(Mutex &mutex) __attribute__((acquire_capability(mutex, motet::any_lock))) {}
    ~checked_lock_guard() __attribute__((release_capability())) {}
};

template <typename Mutex> class __attribute__((scoped_lockable)) checked_unique_lock : public unique_lock<mutex> {
  public:
    explicit checked_unique_lock(Mutex &mutex) __attribute__((acquire_capability(mutex, motet::any_lock))) {}
    ~checked_unique_lock() __attribute__((release_capability())) {}
    class checked_mutex *checked_mutex() const {
        return static_cast<class checked_mutex *>(unique_lock<std::mutex>::mutex());
    }
    void lock() __attribute__((acquire_capability())) {}
    void unlock() __attribute__((release_capability())) {}
};

template <typename Signature> class checked_function : public function<Signature> {
  public:
    using function<Signature>::function;
};
template <typename Result, typename... Arguments>
    requires(!is_same_v<Result, bool>)
class checked_function<Result(Arguments...)> : public function<Result(Arguments...)> {
  public:
    using function<Result(Arguments...)>::function;
    Result operator()(Arguments... arguments) const MOTET_OUTWARD {
        return function<Result(Arguments...)>::operator()(std::forward<Arguments>(arguments)...);
    }
};

}  // namespace std

#define mutex checked_mutex
#define lock_guard checked_lock_guard
#define unique_lock checked_unique_lock
#define function checked_function

#endif
