// RecentCalls remembers the last calls of the entities and durable actors that were last used on this node. Any thread
// can use it.
//
// An entity has no memory of its own for that, so idle ones stay small, and its calls outlast its instance. Each key
// gets one of a fixed number of logs. So a hot key only overwrites its own calls. A new key takes over a log that has
// long been unused, and its former key loses all calls at once, which leaves no gaps that could mislead an operator.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

class Cell;

struct CallRecord {
    Nanos begun_at = 0;   // on the monotonic clock
    Nanos duration = -1;  // of its handler; -1: unknown
    uint64_t trace_high = 0;
    uint64_t trace_low = 0;
    TypeId type = 0;
    Code code = Code::OK;

    // What has caused it, as the console says. The engine does not see the direct messages of an entity without an
    // output gate, so it knows only that such an entity has had a message.
    const char *kind = "message";
};

class RecentCalls {
  public:
    static constexpr size_t kKeys = 16384;
    static constexpr size_t kCallsOfKey = 8;
    static constexpr size_t kLongestError = 159;  // bytes

    // is_on: otherwise it remembers nothing.
    explicit RecentCalls(bool is_on) : is_on_(is_on) {}
    ~RecentCalls();

    // Return the number that stands for an actor. key: empty unless it is an entity.
    static uint64_t tag_of(std::string_view path, std::string_view key);
    static uint64_t tag_of(const Cell &entity);

    // These allocate nothing after the first call, and never wait: if another thread has the log, the call is lost.
    void add(uint64_t tag, const CallRecord &call, std::string_view error) noexcept;

    // For an entity without a store, the time of a handler and its error are reported apart, in either order. These
    // two join them. was_timed: the handler of that error has been reported, or will be.
    void add_timed(uint64_t tag, const CallRecord &call) noexcept;
    void add_error(uint64_t tag, const CallRecord &call, std::string_view error, bool was_timed) noexcept;

    struct Found {
        CallRecord call;
        std::string error;
    };
    std::vector<Found> find(uint64_t tag) const;  // the latest first

  private:
    struct Log;
    struct Memory;

    Memory *memory() noexcept;
    template <typename Change> void change(uint64_t tag, Nanos now, const Change &apply) noexcept;

    const bool is_on_;
    std::atomic<Memory *> memory_{nullptr};
};

}  // namespace motet
