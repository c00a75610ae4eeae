// TimingWheel stores timers. To add or remove one takes the same short time for any number of timers. It returns due
// timers in the order of their deadlines, to the nanosecond. Timers with equal deadlines come in the order in which
// they were added.
//
// It is a hierarchy of wheels with 64 slots. A slot of the lowest wheel is one nanosecond, one of the next wheel is 64
// nanoseconds, and so on. Eleven wheels cover every deadline. A timer is in the wheel of the highest digit (base 64) in
// which its deadline differs from the present. When the present reaches its slot, the timer moves to a lower wheel.
// This happens at most ten times, and never if it is alone in its slot. One bit per slot shows which slots are used, so
// empty ones cost no time.
//
// Knows: deadlines. Must never know: clocks, threads, the work of a timer.
// Source: G. Varghese, A. Lauck, "Hashed and Hierarchical Timing Wheels", 1987.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/clock.h"

namespace motet {

// The part of a timer that belongs to the wheel while the timer is in it.
struct TimerNode {
    TimerNode *next = nullptr;  // nullptr: in no wheel
    TimerNode *previous = nullptr;
    Nanos deadline = 0;
};

class TimingWheel {
  public:
    explicit TimingWheel(Nanos now);
    TimingWheel(const TimingWheel &) = delete;
    TimingWheel &operator=(const TimingWheel &) = delete;

    void add(TimerNode &node);     // a deadline before the present counts as the present
    void remove(TimerNode &node);  // REQUIRES: it is in this wheel

    // Returns the timer that is due first. nullptr: none is due, unless sorting().
    TimerNode *first_due(Nanos now);

    // Returns whether first_due() has stopped early, because it had many timers to sort. Call it again then.
    bool sorting() const { return sorting_.next != &sorting_; }

    // Returns any timer; nullptr if there is none.
    TimerNode *any();

    // Returns when first_due() must be called next: at the earliest deadline; at the beginning of its slot if it has
    // many timers; or now while sorting().
    std::optional<Nanos> next() const;

    size_t size() const { return size_; }

  private:
    static constexpr int kDigit = 6;  // bits
    static constexpr int kSlots = 1 << kDigit;
    static constexpr int kWheels = 11;

    struct Earliest {
        int slot = -1;  // none
        int wheel = 0;
        Nanos begin = 0;
    };
    Earliest earliest() const;
    void place(TimerNode &node);
    void free_if_empty(const TimerNode &head);

    std::array<TimerNode, kWheels * kSlots> slots_;  // heads of circular lists
    std::array<uint64_t, kWheels> occupied_{};       // a bit for each slot
    TimerNode sorting_;                              // head of the list of timers that must be put into slots again
    Nanos present_;
    size_t size_ = 0;
};

}  // namespace motet
