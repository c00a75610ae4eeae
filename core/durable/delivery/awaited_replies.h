// AwaitedReplies holds the asks that wait for the replies to the posts of one partition. They exist only in memory: if
// the partition moves or its claim is lost, they fail, and each caller repeats its post with the same id.
// Knows: which ask waits for which id. Must never know: the store, what becomes of a post.
#pragma once

#include <map>
#include <unordered_map>

#include "core/durable/step/writer_queue.h"

namespace motet::durable {

class AwaitedReplies {
  public:
    explicit AwaitedReplies(WriterQueue &queue) : queue_(queue) {}

    // Returns QUEUE_FULL if there is no room for a further ask that waits for the post with this receipt.
    Status check_room(const store::Receipt &receipt);

    // Notes the sender of a post. wants_reply: otherwise it gets a Posted. repetition: as in PostFields.
    void add(const store::Receipt &receipt, const Envelope &post, Cell &receiver, bool wants_reply, int64_t repetition);

    // Ends the asks for a post that has its outcome.
    void answer(const store::Receipt &receipt) MOTET_OUTWARD;
    static void answer(const store::Receipt &receipt, const ActorRef &ask, const Cell &receiver,
                       const TraceContext &trace) MOTET_OUTWARD;

    // Returns whether the sender of a post was told that a later copy of it has failed. This one must then not run,
    // although the id is unused.
    bool is_overtaken(const ActorRef *ask, int64_t repetition) const;

    // Make the callers repeat their posts. If such a call times out, its error has the last of these texts.
    void fail(const std::string &key, const std::string &once, const std::string &why) MOTET_OUTWARD;
    void fail_all(const std::string &why) MOTET_OUTWARD { end_all(Code::OUTCOME_UNKNOWN, why, nullptr); }

    // Fails the asks of one key, or with nullptr of all. With FAILED, their callers do not repeat them.
    void end_all(Code code, const std::string &why, const std::string *key) MOTET_OUTWARD;

    // Forgets the asks whose callers have given up.
    void sweep();

  private:
    struct Waiter {
        Ref ask;
        Ptr<Cell> receiver;
        TraceContext trace;
        bool wants_reply;
        int64_t repetition;  // the highest that has come
    };
    using Waiters = std::multimap<std::pair<std::string, std::string>, Waiter>;  // by key and idempotency key

    std::vector<Waiter> take(std::pair<Waiters::iterator, Waiters::iterator> range);

    WriterQueue &queue_;
    Waiters waiters_;
    // The repetitions that have failed, by the incarnation of their ask: those of late, and of the period before.
    std::unordered_map<uint64_t, int64_t> failed_[2];
    int sweeps_ = 0;
};

}  // namespace motet::durable
