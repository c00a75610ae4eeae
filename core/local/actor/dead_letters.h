// DeadLetters takes every message that is not delivered. It counts them by cause, publishes them, and logs some.
// Knows: causes. Must never know: why a message could not be delivered.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/signals.h"

namespace motet {

class System;

// The causes of dead letters. motet/dead_letters.h explains them.
constexpr Code kDeadLetterCauses[] = {
    Code::STOPPED,    Code::UNHANDLED, Code::MAILBOX_FULL,  Code::INVALID,     Code::MALFORMED, Code::TOO_LARGE,
    Code::QUEUE_FULL, Code::GATED,     Code::QUARANTINED,   Code::UNREACHABLE, Code::TRANSPORT, Code::CLOSED,
    Code::NO_MEMORY,  Code::UNTRUSTED, Code::TYPE_MISMATCH, Code::TIMEOUT,     Code::CANCELED};

// Returns whether a handler that returned this code has declined its message. The actor has not failed.
constexpr bool is_declined(Code code) {
    return code == Code::UNHANDLED || code == Code::TYPE_MISMATCH || code == Code::REFUSAL;
}

class DeadLetters {
  public:
    struct Settings {
        int64_t log_count;     // equal lines that are logged before a pause
        Nanos log_pause;       // the length of the pause
        int64_t history_size;  // dead letters that recent() returns
    };

    DeadLetters(System &system, Settings settings) : system_(system), settings_(settings) {}

    // Takes a message that cannot be delivered to target. Returns cause, so that deliver() can return it. For an
    // Identify to a stopped actor it returns OK, because that gets an answer. limit: of the payload, if that is too
    // large. why: more detail than the cause. type: its name, if it has no number.
    Code take(Envelope *envelope, Code cause, const ActorRef &target, uint64_t limit = 0, std::string_view why = {},
              Reason detail = Reason::none) noexcept MOTET_OUTWARD;
    Code take(Envelope *envelope, Code cause, const std::string &target, uint64_t limit = 0, std::string_view why = {},
              const char *type = nullptr, Reason detail = Reason::none) noexcept MOTET_OUTWARD;

    // Takes a message that its handler has declined with this code. A refusal is the regular answer to an ask, and
    // makes a dead letter only if no caller can be told.
    void decline(Envelope *envelope, Code code, const ActorRef &handler, std::string_view text) noexcept MOTET_OUTWARD;

    // Counts messages of which only the number is known, such as those in a lost frame.
    void count(Code cause, uint64_t number);

    std::map<Code, uint64_t> counts() const;
    std::deque<DeadLetterBody> recent() const;

  private:
    void keep(const DeadLetterBody &body);
    void publish(const DeadLetterBody &body);
    void log(const DeadLetterBody &body, std::string_view why);

    System &system_;
    const Settings settings_;
    mutable std::mutex mutex_;
    std::map<Code, uint64_t> counts_ MOTET_GUARDED_BY(mutex_);
    std::deque<DeadLetterBody> recent_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
