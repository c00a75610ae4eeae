// Race asks several routees for one reply: all at once (scatter-gather, and an ask of a broadcast), or one after the
// other (tail-chopping). The first reply goes to the caller, with its own sender. Later ones are dropped. If all
// routees have failed or the time is over, the caller gets a failure.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Race final : public RefCounted {
  public:
    // Always takes the message. within: the time for a reply. interval: the time before the next routee is asked; 0:
    // all at once. router: the sender of a failure.
    static Code start(Envelope *question, std::vector<Ref> routees, Nanos within, Nanos interval, Ref router);

    // Asks all at once, until the deadline of the ask that sent the message. Routees need not reply to a broadcast, so
    // the first reply ends the other asks: they would delay a close. Their routees still handle the message.
    static Code broadcast(Envelope *question, std::vector<Ref> routees, Ref router);

    ~Race() override { question_->destroy(); }

    // Notifies the caller that there will be no reply.
    static void fail(const Envelope &question, Code code, std::string_view text, const ActorRef &router);

  private:
    Race(Envelope *question, std::vector<Ref> routees, Nanos within, Nanos interval, Ref router);

    void ask(const Ref &routee);
    void ask_next();
    void set_timer(Nanos delay) MOTET_REQUIRES(mutex_);
    void ended(Status status, Envelope *answer);
    Nanos left() const;

    const Ref router_;
    System &system_;  // the router holds a reference to it
    Envelope *const question_;
    const std::vector<Ref> routees_;
    const Nanos interval_;
    const Nanos deadline_;
    bool is_broadcast_ = false;  // constant once a routee is asked

    std::mutex mutex_;
    size_t asked_
        MOTET_GUARDED_BY(mutex_);  // without an interval all from the start, so that early failures do not end it

    size_t waiting_ MOTET_GUARDED_BY(mutex_);  // asked routees that can still reply
    bool over_ MOTET_GUARDED_BY(mutex_) = false;
    std::vector<Ptr<Ask>> asks_ MOTET_GUARDED_BY(mutex_);  // of a broadcast, until it is over
    Code failure_ MOTET_GUARDED_BY(mutex_) = Code::OK;     // for the caller
    std::string failure_text_ MOTET_GUARDED_BY(mutex_);
    Timer timer_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
