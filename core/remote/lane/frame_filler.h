// FrameFiller decides when a frame with asks or replies leaves. A frame costs both nodes more than several asks, so it
// should wait for further messages, but only if they are about to come.
//
// The messages of the peer predict them. Each ask that has arrived causes a reply. Each reply that has arrived causes
// the next ask, if the program keeps a fixed number in flight. So a frame waits until it has the last of the expected
// messages, or is full. That works equally for fast and slow languages, and a single ask never waits. A wrong
// prediction is forgotten after two frames if they stay almost empty, and otherwise after at most twice kMemory.
//
// Any thread. Knows: counts, times. Must never know: the queue, timers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <utility>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"

namespace motet {

class FrameFiller {
  public:
    static constexpr Nanos kLinger = 200 * kMicrosecond;  // for the next message
    static constexpr Nanos kLongest = kMillisecond;       // after this time, the next message is the last
    static constexpr size_t kFewest = 4;                  // messages that are worth a wait
    static constexpr size_t kMost = 32;  // so that both nodes work at the same time when more asks are in flight
    static constexpr size_t kMostBytes = size_t{64} * 1024;

    // After this time without any message, none is expected. Python can need milliseconds to read a few frames of
    // replies, before it sends the next ask.
    static constexpr Nanos kStale = 10 * kMillisecond;

    // Messages that were expected throughout this time will not come soon. They are left over from a burst, or are the
    // replies to slow asks.
    static constexpr Nanos kMemory = 100 * kMillisecond;

    enum class Step {
        none,   // an earlier step still applies to the frame
        start,  // nothing more is expected: treat it like any new frame
        hold,   // send it kLinger from now, instead of any earlier time
        send,   // it was held, and is complete
    };

    // Notes that asks or replies have arrived.
    void expect(size_t count, Nanos now) {
        const std::lock_guard lock(lock_);
        note_activity(now);
        expected_ += count;
    }

    // Notes that one of them was the item of a stream, which causes no message.
    void expect_less() {
        const std::lock_guard lock(lock_);
        expected_ -= expected_ > 0 ? 1 : 0;
    }

    // Notes that an ask or a reply was queued. is_first: the queue was empty.
    Step add(bool is_first, size_t size, Nanos now) {
        const std::lock_guard lock(lock_);
        note_activity(now);
        if (is_first) {
            begin_frame(now);
        }
        expected_ -= expected_ > 0 ? 1 : 0;
        least_expected_ = std::min(least_expected_, expected_);
        if (!is_held_) {
            return is_first ? Step::start : Step::none;
        }
        ++messages_;
        bytes_ += size;
        if (expected_ == 0 || messages_ >= kMost || bytes_ >= kMostBytes || now - began_ >= kLongest) {
            is_held_ = false;
            return Step::send;
        }
        if (!is_first && now - held_at_ < kLinger / 2) {  // moving the timer takes a system call
            return Step::none;
        }
        held_at_ = now;
        return Step::hold;
    }

  private:
    void note_activity(Nanos now) MOTET_REQUIRES(lock_) {
        expected_ = now - active_at_ < kStale ? expected_ : 0;
        active_at_ = now;
        if (now - reviewed_at_ >= kMemory) {
            expected_ -= std::min(least_expected_, expected_);
            least_expected_ = expected_;
            reviewed_at_ = now;
        }
    }

    // If the last frame still counts as held, it has left without the expected messages. Before kLinger, that was
    // because a thread had begun to wait, which says little about the other threads. A single miss can also mean that
    // the sender was preempted.
    void begin_frame(Nanos now) MOTET_REQUIRES(lock_) {
        const bool was_poor = is_held_ && messages_ < kFewest;
        const bool has_missed = was_poor && now - began_ >= kLinger;
        if (std::exchange(has_missed_, has_missed) && has_missed) {
            expected_ = 0;
        } else if (was_poor && expected_ > 0) {
            --expected_;
        }
        is_held_ = expected_ >= kFewest;
        messages_ = 0;
        bytes_ = 0;
        began_ = now;
    }

    SpinLock lock_;
    size_t expected_ MOTET_GUARDED_BY(lock_) = 0;
    Nanos active_at_ MOTET_GUARDED_BY(lock_) = 0;
    Nanos reviewed_at_ MOTET_GUARDED_BY(lock_) = 0;
    size_t least_expected_ MOTET_GUARDED_BY(lock_) = 0;  // since then

    // The last frame.
    bool is_held_ MOTET_GUARDED_BY(lock_) = false;
    bool has_missed_ MOTET_GUARDED_BY(lock_) = false;  // the frame before it
    size_t messages_ MOTET_GUARDED_BY(lock_) = 0;
    size_t bytes_ MOTET_GUARDED_BY(lock_) = 0;
    Nanos began_ MOTET_GUARDED_BY(lock_) = 0;
    Nanos held_at_ MOTET_GUARDED_BY(lock_) = 0;
};

}  // namespace motet
