// LinkProbe notices when frames do not arrive at a peer: the peer is silent, and does not answer a HELLO either. TCP
// doubles the time before each retransmission (RFC 6298, section 5). So after an outage, an old connection may stay
// silent for as long as the outage lasted, while a new one works at once.
//
// Pure: each input takes a time.
// Knows: times. Must never know: connections, frames.
#pragma once

#include <optional>

#include "core/base/clock.h"

namespace motet {

class LinkProbe {
  public:
    // A frame was sent. Returns whether the peer has been silent for so long that it must be asked.
    bool on_frame_sent(Nanos now) {
        if (!sending_since_ || now - sent_at_ > kPause) {
            sending_since_ = now;
        }
        sent_at_ = now;
        return !asked_at_ && now - *sending_since_ >= kSilence;
    }

    // A frame has arrived from the peer, on any connection.
    void on_frame_received() { sending_since_.reset(); }

    // A HELLO was sent; the peer has answered it.
    void asked(Nanos now) { asked_at_ = asked_at_.value_or(now); }
    void answered() {
        asked_at_.reset();
        sending_since_.reset();
    }

    // Returns whether frames are still sent, but the HELLO is not answered. Then the peer must be asked on a new
    // connection.
    bool overdue(Nanos now) const {
        return asked_at_ && now - *asked_at_ >= kAnswerTimeout && now - sent_at_ <= kPause;
    }

  private:
    static constexpr Nanos kSilence = 2 * kSecond;  // of the peer, before it is asked
    static constexpr Nanos kPause = 4 * kSecond;    // between frames; after it, the silence is counted from the start
    static constexpr Nanos kAnswerTimeout = 1 * kSecond;  // for an answer

    std::optional<Nanos> sending_since_;  // the first frame that was sent after the last one was received
    Nanos sent_at_ = 0;                   // the last frame that was sent
    std::optional<Nanos> asked_at_;       // the first HELLO that was not answered
};

}  // namespace motet
