// PolledReplies has the asks of a language, the requests to it, and all other deliveries that pass no mailbox. They
// wait until a poll takes them. The end of an ask goes straight to a thread that waits for it. Knows: the queue of its
// dispatcher, asks, requests. Must never know: actors and their turns.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/pool_allocator.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/polled/batch.h"
#include "core/local/dispatch/polled_queue.h"

namespace motet {

class Ask;
class System;
struct AskOptions;

// It is in the queue while replies wait.
class PolledReplies final : public Runnable {
  public:
    // owner: holds this object and the queue. An open ask keeps it alive.
    PolledReplies(RefCounted &owner, System &system, PolledQueue &queue)
        : owner_(owner), system_(system), queue_(queue) {}
    ~PolledReplies();

    // Runnable
    bool run(int) override { return false; }

    // See motet/binding/polled.h.
    Code ask(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, const AskOptions &options,
             const TraceContext &trace);
    Code stream(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, AskOptions options,
                const TraceContext &trace);
    Code wait(const ActorRef &call, uint64_t correlation, Call::Until until);
    Code wait_for_room(ActorRef &target, uint64_t correlation, const Room &room, Nanos timeout);
    void read(uint64_t correlation, uint64_t count);
    void cancel(uint64_t correlation);
    Ptr<Ask> find(uint64_t correlation);  // nullptr unless it is open
    // See motet_direct_ask().
    Result<Ref> adopt(ActorRef &target, uint64_t correlation, TypeId type, const AskOptions &options, Nanos elapsed);
    // Makes an answer a dead letter, because the language no longer waits for it. Errors: NO_MEMORY.
    Code late_reply(const ActorRef *sender, TypeId type, Bytes payload);
    Status graceful_stop(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, Nanos timeout,
                         const TraceContext &trace);

    // Sends the program a request, which belongs to no actor. answered is called once, on any thread, with a text or an
    // error. The error is CLOSED if the dispatcher is closed before the answer.
    using Answered = std::function<void(const Result<std::string> &answer)>;
    void request(DeliveryKind kind, uint64_t number, Answered answered);
    Code answer(uint64_t number, Code code, std::string text);  // NOT_FOUND: no such request is open

    // Returns false after close().
    bool add(PolledReply reply);

    // Called by the poll that has taken this object from the queue.
    std::vector<PolledReply> take_all();

    // Takes the end of an ask, and waits for it if it is open. Returns nothing if a poll gets it instead.
    std::optional<PolledReply> await(uint64_t ask, Nanos timeout);

    // Ends all waits, and fails the open requests.
    void close();

  private:
    struct Waiter {
        std::condition_variable changed;
        IoWait reader;
        std::optional<PolledReply> reply;

        void notify() {
            reader.notify();
            changed.notify_one();
        }
    };
    struct OpenAsk {
        Waiter *waiter = nullptr;  // nullptr: no thread waits
        Ref ask;                   // none while it is sent
    };

    // Notes an ask that is about to be sent, and returns its callback.
    std::function<void(Status, Envelope *)> reply_to(uint64_t correlation);
    Code note_sent(uint64_t correlation, const Result<Ptr<Ask>> &sent);
    bool give_to_waiter(PolledReply &reply) MOTET_REQUIRES(mutex_);
    std::optional<PolledReply> take(uint64_t ask) MOTET_REQUIRES(mutex_);

    RefCounted &owner_;
    System &system_;
    PolledQueue &queue_;
    std::mutex mutex_;
    std::vector<PolledReply> replies_ MOTET_GUARDED_BY(mutex_);
    PooledMap<OpenAsk> open_asks_ MOTET_GUARDED_BY(mutex_);
    std::unordered_map<uint64_t, Answered> requests_ MOTET_GUARDED_BY(mutex_);  // not answered
    bool is_queued_ MOTET_GUARDED_BY(mutex_) = false;
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
