// Reliable delivery of system messages: in order, exactly once. Messages are numbered from 1 in each
// session, acknowledged cumulatively, and sent again until they are acknowledged. There is one class for each end.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "core/base/byte_buffer.h"
#include "core/base/clock.h"

namespace motet {

struct ReliableSettings {
    Nanos resend_interval = 1 * kSecond;
    // The session ends if the peer acknowledges nothing for too long. That time is shorter while many messages wait.
    size_t buffer = 20'000;
    Nanos give_up_when_full = 10 * kSecond;
    Nanos give_up = 6 * 3600 * kSecond;
};

class ReliableSender {
  public:
    static constexpr size_t kMaxResent = 200;  // in one call of collect()

    explicit ReliableSender(const ReliableSettings &settings) : settings_(settings) {}

    // The number for the next message.
    uint64_t next_sequence() const { return first_ + waiting_.size(); }

    // Keeps a written message, which has the number next_sequence(), until it is acknowledged.
    void add(Now now, ByteBuffer record);

    // All up to this number have arrived. Numbers that were never used are ignored.
    void acknowledged(Now now, uint64_t sequence);
    uint64_t last_acknowledged() const { return first_ - 1; }

    // Appends what must be sent now: new messages, or all of them if the acknowledgement is overdue. They are in order,
    // so the receiver sees a gap only if a message was lost.
    void collect(Now now, ByteBuffer &out);

    // The link is new: everything that is not acknowledged is sent again.
    void link_renewed() { sent_ = 0; }

    // Returns why the session must end; empty: there is no reason.
    std::string give_up_reason(Now now) const;

    // Returns when to call collect(); nothing if no message waits.
    std::optional<Nanos> deadline() const;

    size_t waiting() const { return waiting_.size(); }

    // The session has ended: numbers start again. Returns what was never acknowledged.
    std::vector<ByteBuffer> restart();

  private:
    ReliableSettings settings_;
    std::list<ByteBuffer> waiting_;
    uint64_t first_ = 1;      // number of the front of waiting_
    size_t sent_ = 0;         // how many from the front were sent since the last resend
    Nanos silent_since_ = 0;  // the last acknowledgement, or when a message began to wait after that
    Nanos resend_at_ = 0;
};

class ReliableReceiver {
  public:
    enum class Verdict { deliver, duplicate, gap };

    // Returns what to do with a message that has arrived. In any case, acknowledgement() must be sent.
    Verdict accept(uint64_t sequence) {
        if (sequence != expected_) {
            return sequence < expected_ ? Verdict::duplicate : Verdict::gap;
        }
        ++expected_;
        return Verdict::deliver;
    }

    // Returns the highest number up to which all have arrived.
    uint64_t acknowledgement() const { return expected_ - 1; }

    void restart() { expected_ = 1; }

  private:
    uint64_t expected_ = 1;
};

}  // namespace motet
