// ForwardedCalls are the asks and streams of other nodes that this node has passed on to a third one.
//
// Their callers know only this node, and a client may not even monitor the third one. So if that is lost, this node
// tells them, just as it fails its own asks then. A reply goes straight to its caller, so this node does not see the
// end of a call. After a moment, it therefore asks the caller to report that. Most calls have ended by then, so their
// questions and answers fill a few frames, instead of one each.
//
// Knows: calls, and the peers that have them. Must never know: their messages.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/dispatch/timers.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Peer;

// Any thread can use it.
class ForwardedCalls {
  public:
    // call: a sender of RemoteCalls::open(), which has one more holder for that receiver.
    void add(const ActorRef &call, Peer &receiver);

    // The message has not left after all. Returns its call, or nullptr. sender: any ref of the same ask.
    Ref take_back(const ActorRef &sender, const Peer &receiver);

    // See Ask::node_lost(). A receiver that has closed has answered its calls, or has passed them on too.
    void node_lost(const Peer &receiver, uint64_t time, const std::string &reason, bool has_closed) MOTET_OUTWARD;

    // Releases all calls, which keep the system in memory.
    void close();

  private:
    static constexpr size_t kMax = 100'000;  // the callers of further ones wait until their deadlines

    struct Forward {
        Ref call;
        Ptr<RefCounted> receiver;
        uint64_t time = 0;  // see Peer::times_lost
        int sweeps = 0;     // that have found it open
    };
    using Forwards = std::multimap<uint64_t, Forward>;  // by the incarnation of the ask

    void set_timer(Peer &any) MOTET_REQUIRES(mutex_);
    void sweep(Peer &any);

    std::mutex mutex_;
    Forwards forwards_ MOTET_GUARDED_BY(mutex_);
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    bool is_timer_set_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
