// PostRepeater sends a post that wants a reply again, until its ask ends. The id of the post makes that safe, so the
// caller sees a pause instead of an error when the host of the receiver is lost.
// Knows: which errors can pass. Must never know: the store, where the receiver runs.
#pragma once

#include <functional>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/dispatch/timers.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/signals.h"

namespace motet {

// Any thread can use it.
class PostRepeater final : public RefCounted {
  public:
    // Returns nullptr unless the payload of this motet.Post wants a reply.
    static Ptr<PostRepeater> of(ActorRef &target, const Envelope &question, Nanos timeout);
    PostRepeater(ActorRef &target, const Envelope &question, Nanos timeout);

    // It keeps the ask until stop(), which can come first. has_left_node: whether another node has got the post.
    void start(Ref ask, std::function<bool()> has_left_node);
    void stop();

    // Returns true if it will send the post again after this error, which the caller then does not see.
    bool overcomes(const Status &error);

    // Returns true if it has sent a later copy than the one that has failed. That copy can still take effect, so its
    // answer is the one that counts. Otherwise it sends no further copy.
    bool awaits_later_copy(const Status &failure, int64_t repetition);

    // Repeats the post after this pause, because it waits for a host of another release.
    bool postpone(const Status &error, Nanos pause);

    // Returns whether an error only means that the receiver cannot be reached now.
    static bool can_pass(Code code, bool is_first_try);

    // Returns the type of the message in the post.
    std::string type() const;

    // Returns the end of the text of a timeout.
    std::string explain() const;

  private:
    void schedule(Nanos delay) MOTET_REQUIRES(mutex_);
    void expect_answer() MOTET_REQUIRES(mutex_);
    void on_timer() MOTET_OUTWARD;

    const Ref target_;
    const Nanos start_;
    const Nanos patience_;
    const TraceContext trace_;
    const ByteVector post_;
    std::function<bool()> has_left_node_;  // constant after start()

    mutable std::mutex mutex_;
    Ref ask_ MOTET_GUARDED_BY(mutex_);
    bool is_stopped_ MOTET_GUARDED_BY(mutex_) = false;
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    int repetitions_ MOTET_GUARDED_BY(mutex_) = 0;
    bool has_failed_ MOTET_GUARDED_BY(mutex_) = false;  // since it was last sent
    std::string last_error_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
