// StreamWindow is the flow control of a stream on the side of its reader. Pure.
// Knows: the sizes of the items that were not read yet. Must never know: the items, and how credit is sent.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>

#include "core/local/actor/ask/call.h"

namespace motet {

class StreamWindow {
  public:
    static constexpr int64_t kMaxItems = 65'536;
    static constexpr uint64_t kBytes = uint64_t{1} << 20;
    static constexpr uint64_t kFirstBytes = uint64_t{64} << 10;  // so that a stream that is never read costs little

    explicit StreamWindow(uint64_t items) : size_{items, kFirstBytes}, granted_(size_) {}

    Credit granted() const { return granted_; }
    uint64_t received() const { return received_.items; }
    bool is_empty() const { return unread_.empty(); }

    // Returns false if an earlier item was from another actor. incarnation: of the sender; 0: unknown.
    bool is_producer(uint64_t incarnation) {
        producer_ = producer_ == 0 ? incarnation : producer_;
        return incarnation == 0 || incarnation == producer_;
    }

    // Counts an item. Returns false if the producer had no credit for it. An ordinary reply, the last item, needs none.
    bool receive(size_t bytes) {
        const bool is_covered = granted_.covers(received_);
        if (!is_covered && std::exchange(is_overdrawn_, true)) {
            return false;
        }
        unread_.push_back(static_cast<uint32_t>(bytes));
        received_ = {received_.items + 1, received_.bytes + bytes};
        return true;
    }

    // Counts items as read. Returns the new credit whenever half of the window has become free.
    std::optional<Credit> read(uint64_t count) {
        for (count = std::min<uint64_t>(count, unread_.size()); count > 0; --count, unread_.pop_front()) {
            read_ = {read_.items + 1, read_.bytes + unread_.front()};
        }
        if (read_.items > 0 && 2 * received_.bytes >= kFirstBytes) {
            size_.bytes = kBytes;
        }
        const Credit next{read_.items + size_.items, read_.bytes + size_.bytes};
        if (2 * (next.items - granted_.items) < size_.items && 2 * (next.bytes - granted_.bytes) < size_.bytes) {
            return std::nullopt;
        }
        return granted_ = next;
    }

  private:
    Credit size_;
    Credit granted_;
    Credit received_;
    Credit read_;
    std::deque<uint32_t> unread_;
    uint64_t producer_ = 0;
    bool is_overdrawn_ = false;
};

}  // namespace motet
