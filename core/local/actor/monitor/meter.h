// A Meter shows what one thread handles now, and counts what it has handled. That thread writes it with plain stores,
// also from another language: motet/binding/meter.h has the rules. Meters has those of one system, and any thread can
// use it. Knows: words, which actor they name. Must never know: what is done about a slow handler.
#pragma once

#include <array>
#include <atomic>
#include <list>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/local/actor/monitor/groups.h"
#include "core/local/message/message.h"

namespace motet {

class Cell;
class Meters;
class PolledDispatcher;

// The layout is that of motet/binding/meter.h.
struct alignas(64) MeterWords {
    struct Row {
        std::atomic<uint64_t> messages{0};
        std::atomic<uint64_t> asks{0};
        std::atomic<uint64_t> next_timed{0};
    };

    std::atomic<uint64_t> actor{0};  // its number in another language, or the address of its cell
    std::atomic<uint64_t> sequence{0};
    std::array<std::atomic<uint64_t>, 2> trace = {};
    std::atomic<uint64_t> waits{0};
    std::atomic<uint64_t> wants_stack{0};
    uint64_t fork_depth = 0;  // of the process that has opened it; for the C ABI
    uint64_t unused = 0;
    std::array<Row, 104> rows;
};

class Meter final : public MeterWords {
  public:
    static constexpr uint64_t kWaiting = UINT64_MAX;  // for something else than an ask

    // Shows that the handler on this thread of the engine waits in a call of Motet. Has no effect on other threads.
    class Waiting {
      public:
        explicit Waiting(uint64_t ask = kWaiting) { set(ask); }
        ~Waiting() { set(0); }

      private:
        static void set(uint64_t what);
    };

    // Chooses the next message of a group that is timed. Returns for how many messages the present one stands.
    uint64_t plan_next(Group group, Nanos duration, bool times_next);

    // See motet_meter_describe() and motet_meter_close().
    void describe(uint64_t of_sequence, std::string_view stack);
    void close();

  private:
    friend class Meters;

    // Of the thread that writes the meter.
    std::array<uint16_t, Groups::kOther + 1> gaps_ = {};  // between the last timed message and the next
    uint32_t random_ = 1;

    // Constant while it is open.
    Ptr<Meters> owner_;
    std::list<Meter>::iterator position_;
    int thread_id_ = 0;  // 0 in another language

    // Under the lock of the owner.
    Ptr<PolledDispatcher> dispatcher_;
    uint64_t seen_sequence_ = 0;  // of the handler that ran at the last sample; 0: none
    uint64_t seen_messages_ = 0;
    Nanos seen_since_ = 0;
    std::string stack_;
};

class Meters final : public RefCounted {
  public:
    // A handler that two samples in a row have seen.
    struct Running {
        Ptr<Cell> actor;
        Ptr<PolledDispatcher> dispatcher;  // nullptr on a thread of the engine
        uint64_t number = 0;               // of the actor there
        uint64_t sequence = 0;
        uint64_t waits = 0;
        Nanos age = 0;
        std::string trace;
        std::string stack;
    };
    struct Sample {
        std::vector<Running> running;  // the oldest first
        bool has_progress = false;     // a handler has ended since the last sample
    };

    // is_simulated: one thread at a time runs the actors of many systems.
    explicit Meters(bool is_simulated);
    ~Meters() override;

    // Returns a meter for a thread of another language; for this thread if there is no dispatcher.
    Meter &open(Ptr<PolledDispatcher> dispatcher);

    // Returns the meter of this thread of the engine.
    Meter &of_this_thread() { return current_owner_ == this ? *current_ : open_for_this_thread(); }

    // Must be called before the cell of a metered actor is released, and after a sequentially consistent write.
    void await_sample() {
        if (is_sampling_.load()) [[unlikely]] {
            const std::lock_guard lock(mutex_);
        }
    }

    // The console shows only those calls of an entity without a store that were timed. So the first messages of its
    // group after each sample are all timed. The second function counts one of them. Both return false if there have
    // been too many.
    bool times_all(Group group) const { return timed_calls_[group].load(std::memory_order_relaxed) < kTimedCalls; }
    bool count_timed_call(Group group) {
        return times_all(group) && timed_calls_[group].fetch_add(1, std::memory_order_relaxed) < kTimedCalls;
    }

    // Adds the messages and asks of each group.
    void add_counts(std::vector<GroupReport> &groups) const;

    // Asks for the stacks of handlers that have reached an age. groups: Groups::size().
    Sample sample(Nanos now, Nanos stack_after, size_t groups);

    // Returns the actors whose handlers run at this moment. Unlike a sample, this changes nothing.
    std::vector<Ptr<Cell>> busy_actors();

    // Releases the dispatchers. Open meters stay valid.
    void close();

  private:
    friend class Meter;
    struct Counts {
        uint64_t messages = 0;
        uint64_t asks = 0;
    };

    static constexpr uint32_t kTimedCalls = 10'000;

    Meter &open_for_this_thread();
    void renew_timed_calls(size_t groups) MOTET_REQUIRES(mutex_);
    static Running read(Meter &meter, uint64_t actor, Nanos age, Nanos stack_after);

    static constinit thread_local Meters *current_owner_ __attribute__((tls_model("initial-exec")));
    static constinit thread_local Meter *current_ __attribute__((tls_model("initial-exec")));

    const bool is_simulated_;
    Meter *shared_ = nullptr;  // for a simulation, and for threads without the memory for their own
    std::atomic<bool> is_sampling_{false};
    std::array<std::atomic<uint32_t>, Groups::kOther + 1> timed_calls_ = {};
    mutable std::mutex mutex_;
    std::list<Meter> meters_ MOTET_GUARDED_BY(mutex_);
    std::array<Counts, Groups::kOther + 1> of_closed_ MOTET_GUARDED_BY(mutex_);
    bool has_closed_progress_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
