// FirstReply stands between an ask and the several receivers of its message. The ask ends with the first reply, and
// fails only when every copy has failed.
//
// Actors of this node get it as the sender, with the path of the ask. It has no timer, and lives as long as they hold
// it. Each receiver on another node gets an ask of its own.
#pragma once

#include <mutex>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/ask/ask.h"

namespace motet {

class FirstReply final : public ActorRef {
  public:
    // Sends each receiver a copy. REQUIRES: the sender of the question is an ask, of this node or another.
    static void ask(const Envelope &question, const std::vector<ActorRef *> &receivers,
                    const Ptr<const Hop> &hop) MOTET_OUTWARD;

    // ActorRef
    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override { asker_->deliver_system(message); }
    System &system() const override { return asker_->system(); }
    std::string path() const override { return asker_->path(); }
    uint64_t incarnation() const override { return asker_->incarnation(); }
    Call *call() const override { return asker_->call(); }

  private:
    FirstReply(Ref asker, size_t copies);
    Code ask_remote(const Envelope &question, ActorRef &receiver);

    const Ref asker_;
    std::mutex mutex_;
    size_t open_ MOTET_GUARDED_BY(mutex_);  // copies that have not failed; 0 after a reply
    std::vector<Ptr<Ask>> remote_asks_ MOTET_GUARDED_BY(mutex_);
    ByteVector final_failure_ MOTET_GUARDED_BY(mutex_);  // the last one that is not retriable; empty: none
};

}  // namespace motet
