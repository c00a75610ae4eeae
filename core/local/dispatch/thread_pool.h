// ThreadPool is the dispatcher with threads: work-stealing with several, pinned with one.
//
// A worker keeps the runnables that it makes ready. The newest one is in the worker's slot: it is the receiver of the
// last message, whose data is still in the cache. Older ones are in a queue, from which idle workers steal. The worker
// uses its slot without atomic operations. A thief, which is rare, pays for both sides (see steal_newest()). Runnables
// that other threads make ready go to a shared queue.
//
// A worker without work searches for a while, and then rests until it is woken. While others are busy, one idle worker
// watches their slots each millisecond instead, so that no work waits behind a long slice. A watcher is woken when the
// only awake worker fills its slot, and when a further worker becomes busy.
//
// If the last runnable from outside came from input (IdleReader), the last worker that becomes idle reads input instead
// of sleeping. It is the first to be woken.
//
// Knows: threads and queues. Must never know: actors.
// Source of the idea: R. Blumofe, C. Leiserson, "Scheduling Multithreaded Computations by Work Stealing", 1999.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"
#include "core/base/status.h"
#include "core/base/thread.h"
#include "core/local/dispatch/dispatcher.h"
#include "core/local/dispatch/shared_io.h"

namespace motet {

class ThreadPool final : public Dispatcher {
  public:
    // Whose functions the threads run. Threads for the program have ProgramSignals from their first slice on. Idle ones
    // accept no signals of the process, for example in a system whose actors are all in Python.
    enum class Owner { program, engine };

    // Starts threads with this name.
    static Result<std::unique_ptr<ThreadPool>> start(std::string name, int threads, Slice slice,
                                                     Owner owner = Owner::program);
    ~ThreadPool() override;

    void schedule(Runnable *runnable) override;
    bool shut_down(Nanos timeout) override;
    bool runs_here() const override { return current_ && current_->pool == this; }

    // Queues many runnables at once, from a thread outside of the pool. Empties the list.
    void schedule_all(ReadyList &ready, uint32_t count);

    Progress progress() const override;

  private:
    struct alignas(64) Worker {
        ThreadPool *pool = nullptr;
        std::thread thread;
        std::atomic<Runnable *> newest{nullptr};  // only the worker writes it
        std::atomic<uint64_t> slices{0};          // only the worker writes it
        uint64_t slept_after = 0;                 // slices; only for the worker
        std::optional<ProgramSignals> signals;    // only for the worker
        std::atomic<bool> robbed{false};          // another worker takes, or has taken, the content of newest
        alignas(64) SpinLock lock;
        const Runnable *stolen MOTET_GUARDED_BY(lock) = nullptr;  // no longer belongs to the worker
        ReadyList queue MOTET_GUARDED_BY(lock);
        std::atomic<uint32_t> queued{0};  // written under lock
        std::atomic<uint64_t> seen_slices{
            0};  // the last value that a thief saw; if it is unchanged, the slot can be robbed
    };

    ThreadPool(Slice slice, Owner owner);

    void work(Worker &worker);
    void run_slice(Worker &worker, Runnable *runnable);
    Runnable *find_work(Worker &worker);
    Runnable *search(Worker &worker, bool slot_seen);
    Runnable *take_shared();
    static Runnable *take_newest(Worker &worker);
    static Runnable *take_queued(Worker &worker);
    Runnable *steal(Worker &thief);
    static Runnable *steal_half(Worker &thief, Worker &victim);
    static Runnable *exchange_newest(Worker &worker, Runnable *runnable);
    static Runnable *resolve(Worker &worker, Runnable *older, const Runnable *newest);
    static Runnable *steal_newest(Worker &victim);
    [[gnu::noinline]] void queue_older(Worker &worker, Runnable *older, const Runnable *newest);
    [[gnu::noinline]] void schedule_from_outside(Runnable *runnable);
    static void push_own(Worker &worker, Runnable *runnable);
    void wake_one();
    void ensure_watcher();
    void sleep(Worker &worker);
    static void flush(Worker &worker);

    static constinit thread_local Worker *current_ __attribute__((tls_model("initial-exec")));

    const Slice slice_;
    const Owner owner_;
    const bool slots_;  // whether the operating system supports access to the slots
    int others_ = -1;   // the number of workers minus one; -1 if there is none
    std::vector<std::unique_ptr<Worker>> workers_;
    std::atomic<int> idle_{0};
    std::atomic<int> resting_{0};          // idle workers that sleep until they are woken
    std::atomic<bool> is_watched_{false};  // written under mutex_
    std::atomic<bool> stopping_{false};

    mutable std::mutex mutex_;
    std::condition_variable wake_;
    ReadyList shared_ MOTET_GUARDED_BY(mutex_);
    std::atomic<uint32_t> shared_count_{0};  // written under mutex_
    uint64_t wakeups_ MOTET_GUARDED_BY(mutex_) = 0;
    IdleReader reader_;  // under mutex_
    std::condition_variable ended_;
    int running_ MOTET_GUARDED_BY(mutex_) = 0;  // threads that have not ended
};

}  // namespace motet
