// SystemMessage is an internal message about an actor, for its lifecycle, supervision and death watch. It is handled
// before all messages of users, and never dropped by a full mailbox. Delivery to other nodes is reliable.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/base/block_pool.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/base/trace/context.h"
#include "core/local/message/message.h"

namespace motet {

class ActorRef;

enum class SystemKind : uint8_t {
    start,             // to a new actor: start in this trace. Without a trace, it starts without this message
    stop,              // to an actor: stop
    failed,            // to a supervisor: subject failed with code and text
    fail,              // to an actor: fail with code and text
    suspend,           // to a child of a failed actor
    resume,            // to a failed actor: continue with the same instance
    restart,           // to a failed actor: continue with a new instance
    pause_ended,       // to an actor: its backoff is over
    return_marks,      // to an actor in its backoff: no close or move may wait for you; see CatchUp
    child_terminated,  // to a supervisor: subject has terminated
    watch,             // to an actor: notify subject when you have terminated
    unwatch,           // to an actor: do not notify subject
    terminated,        // to a watcher: subject has terminated
    returned,          // to a parent: the messages that subject has not handled, for the next actor
    hand_over,         // to an actor: leave the waiting messages to the next actor, and stop after your calls
};

// What an actor did when it failed.
enum class FailedAt : uint8_t {
    work,
    restart,  // its new instance had not started
    start,    // it had not started
    kill,     // it was killed
};

// Messages that move from one actor to another, the oldest first. Remaining ones are destroyed at the end.
struct ReturnedMessages {
    ReturnedMessages() = default;
    ReturnedMessages(const ReturnedMessages &) = delete;
    ReturnedMessages &operator=(const ReturnedMessages &) = delete;
    ~ReturnedMessages() {
        for (Envelope *message : list) {
            message->destroy();
        }
    }

    std::vector<Envelope *> list;
};

struct SystemMessage {
    SystemKind kind;
    Ptr<ActorRef> subject;  // the actor that the message is about
    Code code = Code::OK;
    std::string text;
    bool existence_confirmed = true;  // terminated: the actor existed when the watch began
    bool address_terminated = false;  // terminated: only contact with its node was lost
    bool is_logged = false;           // failed: its restart needs no further line
    FailedAt at = FailedAt::work;     // failed
    int64_t delay = 0;                // failed, restart: nanoseconds between the old instance and the new one
    uint64_t order = 0;               // restart: see Family::order_restart(). failed: the last one that subject has got
    Ptr<const RefCounted> props;      // failed: the props of subject
    Ptr<ActorRef> origin;             // failed: the first actor that failed, if the failure was escalated to subject
    TypeId type = 0;                  // failed: the type of the message that origin could not handle; 0: none
    std::unique_ptr<ReturnedMessages> messages = {};  // returned
    TraceContext trace = {};
    SystemMessage *next = nullptr;  // belongs to its queue

    // Creates a message that must be sent. Ends the process if there is no memory.
    static SystemMessage *certain(SystemMessage message) noexcept { return new SystemMessage(std::move(message)); }

    static void *operator new(std::size_t size) { return Pooled::operator new(size); }
    static void operator delete(void *block, std::size_t size) { Pooled::operator delete(block, size); }
};

}  // namespace motet
