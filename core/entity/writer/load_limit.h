// LoadLimit says when the next load of states may begin, and how large it may be. A load that is too large for a slow
// server or link would time out again each time that it is repeated, so the limit falls after a failure, down to a
// single state.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/base/clock.h"

namespace motet::durable {

class LoadLimit {
  public:
    size_t states() const { return size_t{1024} >> halvings_; }
    int64_t bytes() const { return (int64_t{4} << 20) >> halvings_; }
    Nanos next_time() const { return next_time_; }

    // Any error counts, because a pooler or proxy reports its own timeout by closing the connection. Commits wait
    // behind a load, so the limit stays low for so long that further timeouts take at most a tenth of the time.
    // If even one state fails, loads pause, so that the other requests of the node get their turn.
    void failed(Nanos begin, Nanos end) {
        next_time_ = states() == 1 ? end + std::max(end - begin, kSecond) : 0;
        halvings_ = std::min(halvings_ + 2, 10);
        grows_at_ = end + 10 * (end - begin);
    }

    void succeeded(Nanos now) { halvings_ -= halvings_ > 0 && now >= grows_at_ ? 1 : 0; }

  private:
    int halvings_ = 0;
    Nanos grows_at_ = 0;
    Nanos next_time_ = 0;
};

}  // namespace motet::durable
