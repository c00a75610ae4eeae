// PeerActivity records when the last frame of a peer arrived, and since when the peer is unused.
//
// Pure: each input takes a time.
#pragma once

#include <algorithm>
#include <utility>

#include "core/base/clock.h"

namespace motet {

class PeerActivity {
  public:
    // The association has become active or quarantined.
    void begin(Nanos now) { unused_since_ = now; }

    void on_frame(Nanos now) {
        ++received_;
        last_received_ = now;
    }
    void on_ack(Nanos now) { last_received_ = now; }

    // Returns since when no frame was sent or received, as far as earlier calls have noticed. sent: how many frames
    // were ever sent. is_needed: the peer is in use without any frame.
    Nanos unused_since(Nanos now, uint64_t sent, bool is_needed) {
        if (std::exchange(seen_, received_ + sent) != received_ + sent || is_needed) {
            unused_since_ = now;
        }
        return unused_since_;
    }
    Nanos unused_since() const { return unused_since_; }

    Nanos last_received() const { return last_received_; }                           // 0: never
    Nanos last_activity() const { return std::max(unused_since_, last_received_); }  // received, or connected

  private:
    uint64_t received_ = 0;
    uint64_t seen_ = 0;  // frames at the last call of unused_since()
    Nanos last_received_ = 0;
    Nanos unused_since_ = 0;
};

}  // namespace motet
