#include "core/local/actor/monitor/meter.h"

#include <endian.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "core/local/actor/cell.h"
#include "core/local/actor/polled/polled_dispatcher.h"

namespace motet {

constinit thread_local Meters *Meters::current_owner_ __attribute__((tls_model("initial-exec"))) = nullptr;
constinit thread_local Meter *Meters::current_ __attribute__((tls_model("initial-exec"))) = nullptr;

static uint64_t messages_of(const Meter &meter, size_t groups) {
    uint64_t sum = 0;
    for (size_t i = 0; i < groups; ++i) {
        sum += meter.rows[i].messages.load(std::memory_order_relaxed);
    }
    return sum;
}

void Meter::Waiting::set(uint64_t what) {
    if (Meters::current_) {
        Meters::current_->waits.store(what, std::memory_order_relaxed);
    }
}

// Timing takes about 0.2 µs, so it happens once in 50 µs of handlers. The gap is random, because a program can repeat
// a pattern of messages.
uint64_t Meter::plan_next(Group group, Nanos duration, bool times_next) {
    constexpr Nanos kBetween = 50 * kMicrosecond;
    constexpr Nanos kLongestGap = 256;
    const auto mean = static_cast<uint32_t>(std::clamp<Nanos>(kBetween / std::max<Nanos>(duration, 1), 1, kLongestGap));
    random_ = random_ * 1664525 + 1013904223;
    const auto gap = static_cast<uint16_t>(times_next ? 1 : 1 + (random_ >> 16) % (2 * mean - 1));
    Row &row = rows[group];
    row.next_timed.store(row.messages.load(std::memory_order_relaxed) + gap, std::memory_order_relaxed);
    return std::max<uint64_t>(std::exchange(gaps_[group], gap), 1);
}

void Meter::describe(uint64_t of_sequence, std::string_view stack) {
    constexpr size_t kLongestStack = 4096;
    const std::lock_guard lock(owner_->mutex_);
    if (of_sequence == seen_sequence_ && of_sequence == sequence.load(std::memory_order_relaxed)) {
        stack_ = stack.substr(0, kLongestStack);
        wants_stack.store(0, std::memory_order_relaxed);
    }
}

void Meter::close() {
    const Ptr<Meters> owner = std::move(owner_);
    std::list<Meter> removed;  // freed after the lock is released
    const std::lock_guard lock(owner->mutex_);
    for (size_t i = 0; i < owner->of_closed_.size(); ++i) {
        owner->of_closed_[i].messages += rows[i].messages.load(std::memory_order_relaxed);
        owner->of_closed_[i].asks += rows[i].asks.load(std::memory_order_relaxed);
    }
    owner->has_closed_progress_ |= seen_sequence_ != 0 || messages_of(*this, rows.size()) != seen_messages_;
    removed.splice(removed.end(), owner->meters_, position_);
}

Meters::Meters(bool is_simulated) : is_simulated_(is_simulated) { shared_ = &meters_.emplace_back(); }

Meters::~Meters() = default;

Meter &Meters::open(Ptr<PolledDispatcher> dispatcher) {
    const std::lock_guard lock(mutex_);
    Meter &meter = meters_.emplace_back();
    meter.owner_ = Ptr<Meters>(this);
    meter.position_ = std::prev(meters_.end());
    meter.thread_id_ = dispatcher ? 0 : static_cast<pid_t>(syscall(SYS_gettid));
    if (!is_closed_) {
        meter.dispatcher_ = dispatcher;
    }
    return meter;
}

Meter &Meters::open_for_this_thread() {
    struct OwnMeter {
        ~OwnMeter() { replace(nullptr, nullptr); }
        void replace(Meters *owner, Meter *meter) {
            current_owner_ = owner;
            if (Meter *former = std::exchange(current_, meter)) {
                former->close();
            }
        }
    };
    if (is_simulated_) {
        return *shared_;
    }
    static thread_local OwnMeter own;
    Meter &meter = open({});
    own.replace(this, &meter);
    return meter;
}

void Meters::add_counts(std::vector<GroupReport> &groups) const {
    const std::lock_guard lock(mutex_);
    for (size_t i = 0; i < groups.size(); ++i) {
        groups[i].messages += of_closed_[i].messages;
        groups[i].asks += of_closed_[i].asks;
    }
    for (const Meter &meter : meters_) {
        for (size_t i = 0; i < groups.size(); ++i) {
            groups[i].messages += meter.rows[i].messages.load(std::memory_order_relaxed);
            groups[i].asks += meter.rows[i].asks.load(std::memory_order_relaxed);
        }
    }
}

Meters::Running Meters::read(Meter &meter, uint64_t actor, Nanos age, Nanos stack_after) {
    Running running{{}, meter.dispatcher_, actor, meter.seen_sequence_, meter.waits.load(), age, {}, meter.stack_};
    TraceContext trace;
    trace.trace_high = be64toh(meter.trace[0].load());
    trace.trace_low = be64toh(meter.trace[1].load());
    running.trace = trace.trace_high == 0 && trace.trace_low == 0 ? "" : trace_id_hex(trace);
    if (meter.thread_id_ != 0) {
        running.actor = Ptr<Cell>(reinterpret_cast<Cell *>(actor));  // see await_sample()
        running.stack = "thread " + std::to_string(meter.thread_id_) + "; `eu-stack -p " + std::to_string(getpid()) +
                        "` prints its stack";
    } else if (age >= stack_after && meter.stack_.empty()) {
        meter.wants_stack.store(meter.seen_sequence_);
    }
    return running;
}

void Meters::renew_timed_calls(size_t groups) {
    for (size_t group = 0; group < groups; ++group) {
        if (timed_calls_[group].exchange(0, std::memory_order_relaxed) >= kTimedCalls) {
            for (Meter &meter : meters_) {
                meter.rows[group].next_timed.store(0, std::memory_order_relaxed);
            }
        }
    }
}

Meters::Sample Meters::sample(Nanos now, Nanos stack_after, size_t groups) {
    Sample found;
    {
        const std::lock_guard lock(mutex_);
        found.has_progress = std::exchange(has_closed_progress_, false);
        renew_timed_calls(groups);
        is_sampling_.store(true);
        for (Meter &meter : meters_) {
            const uint64_t actor = meter.actor.load();
            const uint64_t sequence = actor == 0 ? 0 : meter.sequence.load();
            const uint64_t messages = messages_of(meter, groups);
            const uint64_t begun = messages - std::exchange(meter.seen_messages_, messages);
            if (sequence != 0 && sequence == meter.seen_sequence_) {
                found.running.push_back(read(meter, actor, now - meter.seen_since_, stack_after));
                continue;
            }
            found.has_progress |= meter.seen_sequence_ != 0 || begun > (sequence == 0 ? 0 : 1);
            meter.seen_sequence_ = sequence;
            meter.seen_since_ = now;
            meter.stack_.clear();
            meter.wants_stack.store(0, std::memory_order_relaxed);
        }
        is_sampling_.store(false);
    }
    for (Running &running : found.running) {
        if (running.dispatcher) {
            running.actor = running.dispatcher->find(running.number);
        }
    }
    std::erase_if(found.running, [](const Running &running) { return !running.actor; });
    std::stable_sort(found.running.begin(), found.running.end(),
                     [](const Running &a, const Running &b) { return a.age > b.age; });
    return found;
}

std::vector<Ptr<Cell>> Meters::busy_actors() {
    std::vector<Running> found;
    {
        const std::lock_guard lock(mutex_);
        is_sampling_.store(true);
        for (Meter &meter : meters_) {
            if (const uint64_t actor = meter.actor.load(); actor != 0) {
                found.push_back(read(meter, actor, 0, INT64_MAX));
            }
        }
        is_sampling_.store(false);
    }
    std::vector<Ptr<Cell>> actors;
    for (const Running &running : found) {
        if (Ptr<Cell> actor = running.dispatcher ? running.dispatcher->find(running.number) : running.actor) {
            actors.push_back(std::move(actor));
        }
    }
    return actors;
}

void Meters::close() {
    const std::lock_guard lock(mutex_);  // the system still holds itself, so no dispatcher ends it here
    is_closed_ = true;
    for (Meter &meter : meters_) {
        meter.dispatcher_ = nullptr;
    }
}

}  // namespace motet
