// TicketTable holds the spans that a node has handed off, and remembers for some time what has closed each of them. A
// span leaves the table once, so it is exported once.
//
// Pure: each input takes a time.
// Knows: spans, their limits. Must never know: messages, threads.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/trace/span.h"

namespace motet {

class TicketTable {
  public:
    // timeout: how long a span stays open, and how long its end is remembered.
    TicketTable(size_t max_bytes, Nanos timeout) : max_bytes_(max_bytes), timeout_(timeout) {}

    // Takes a span. Forgets the oldest closed ones if it needs their space. Errors: QUEUE_FULL; the caller then keeps
    // the span.
    Status open(uint64_t key, std::unique_ptr<Span> &span, Nanos now);

    // Returns nullptr if no span with this key is open.
    const Span *find_open(uint64_t key) const;
    bool knows(uint64_t key) const { return open_.contains(key) || closed_.contains(key); }

    // Notes that a finish has closed a span, and returns the span if it was open here. refusal: the error for all other
    // finishes. REQUIRES: it was not closed before.
    std::unique_ptr<Span> close(uint64_t key, uint64_t finish, std::string refusal, Nanos now);

    // Returns OK if this finish has closed the span. Errors: INVALID_STATE (something else has), NOT_FOUND.
    Status outcome(uint64_t key, uint64_t finish) const;

    // Closes and returns the spans whose time is over.
    std::vector<std::unique_ptr<Span>> expire(Nanos now);

    // Returns when to call expire(); INT64_MAX if the table is empty.
    Nanos deadline() const;

  private:
    struct Open {
        std::unique_ptr<Span> span;
        Nanos deadline;
    };
    struct Closed {
        std::optional<uint64_t> finish;  // none: its time was over
        std::string refusal;
    };
    using Deadline = std::pair<Nanos, uint64_t>;  // and the key

    std::unique_ptr<Span> close(uint64_t key, Closed closed, Nanos now);
    void make_space(size_t size);
    void forget_oldest();

    const size_t max_bytes_;
    const Nanos timeout_;
    std::map<uint64_t, Open> open_;
    std::set<Deadline> open_deadlines_;
    size_t open_bytes_ = 0;
    std::map<uint64_t, Closed> closed_;
    std::deque<Deadline> closed_deadlines_;  // the oldest first
    size_t closed_bytes_ = 0;
};

}  // namespace motet
