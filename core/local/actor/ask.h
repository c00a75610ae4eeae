// Ask is a temporary ref that waits for one answer, or for the end of an actor that was asked to stop.
// Knows: the callback, its deadline. Must never know: what the answer means.
#pragma once

#include <functional>
#include <mutex>
#include <typeinfo>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/system.h"
#include "core/local/dispatch/shared_io.h"
#include "core/local/dispatch/timers.h"
#include "core/local/message/actor_ref.h"

namespace motet {

// Gets the result of an ask: an envelope, which it takes, or a status with the reason why there is none.
using AskDone = std::function<void(Status, Envelope *)>;

class Ask final : public ActorRef, public Pooled {
  public:
    // Sends a message with a new ask as its sender. done is called exactly once, on any thread, unless cancel() comes
    // first. Errors: INVALID, CLOSED; done is not called then.
    static Result<Ptr<Ask>> send(System &system, ActorRef &target, TypeId type, Bytes payload, Nanos timeout,
                                 const TraceContext &trace, AskDone done) MOTET_OUTWARD;

    // Does the same with a message that can have other holders.
    static Result<Ptr<Ask>> send(System &system, ActorRef &target, Message &message, Nanos timeout,
                                 const TraceContext &trace, AskDone done) MOTET_OUTWARD;

    // Creates the ask for a direct message that was sent some time ago. That message is its first holder.
    static Result<Ptr<Ask>> adopt(System &system, ActorRef &target, TypeId type, Nanos timeout, Nanos elapsed,
                                  AskDone done);

    // Watches the target, and sends it a message that makes it stop, without a sender. The answer has the type stopped.
    // Errors: those of send(), and INVALID if the target can stand for several actors.
    static Result<Ptr<Ask>> stop(System &system, ActorRef &target, TypeId type, Bytes payload, Nanos timeout,
                                 const TraceContext &trace, AskDone done) MOTET_OUTWARD;

    // Ends an ask of this or another node, with the reason why there is no answer. by: the actor that should have
    // answered, if it is known. Returns false if asker is not an ask.
    static bool fail(const ActorRef *asker, const TraceContext &trace, Code code, std::string_view text,
                     const ActorRef *by) MOTET_OUTWARD;
    static bool fail(const Envelope &question, Code code, std::string_view text, const ActorRef *by) MOTET_OUTWARD {
        return fail(question.sender(), question.trace(), code, text, by);
    }

    // Returns nullptr if the ref is not an ask.
    static Ask *from(const ActorRef *ref) {
        return ref && typeid(*ref) == typeid(Ask) ? static_cast<Ask *>(const_cast<ActorRef *>(ref)) : nullptr;
    }

    std::string local_path() const;  // without the address and the incarnation
    Nanos timeout() const { return timeout_; }

    // Notes that the message goes to another node. node: an object that stands for it. time: how often it was lost
    // before. input: on which its answer arrives, valid as long as node; may be nullptr.
    void sent_to(const RefCounted &node, uint64_t time, SharedIo *input);

    // Returns the input on which the answer is expected; nullptr: none.
    Ptr<SharedIo> input();

    // Notes that a node is lost, with the same arguments. It cannot answer what was sent to it until then.
    void node_lost(const RefCounted &node, uint64_t time, const std::string &reason);

    // Ends the ask without calling done. A later answer is a dead letter.
    void cancel() MOTET_OUTWARD;

    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override;
    System &system() const override { return *system_; }
    std::string path() const override;
    uint64_t incarnation() const override { return incarnation_; }

  private:
    friend class AskTable;
    enum class Kind : uint8_t { question, stop };
    Ask(System &system, Kind kind, ActorRef &target, TypeId type, Nanos timeout, AskDone done);
    static Result<Ptr<Ask>> begin(Ptr<Ask> ask, Envelope *question);
    Status open(Nanos elapsed);
    void end(Status status, Envelope *envelope) MOTET_OUTWARD;
    void watch(SystemKind change, const TraceContext &trace = {});
    void expire();
    bool ended();
    AskDone take_done();

    Ptr<System> system_;
    const uint64_t incarnation_;
    const uint64_t name_;
    const Kind kind_;
    const Ref target_;
    const TypeId type_;
    const Nanos timeout_;
    struct Sent {
        Ptr<const RefCounted> node;
        uint64_t time;
        SharedIo *input;
    };
    std::mutex mutex_;
    AskDone done_ MOTET_GUARDED_BY(mutex_);  // empty once it has ended
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    std::vector<Sent> sent_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
