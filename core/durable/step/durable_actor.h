// DurableActor is both gates of one durable actor. It decides when the actor may run and which message comes next,
// and it holds the next stored messages. OpenStep has the state and the step of the running handler.
//
// Invariants:
//  1. A lifecycle signal waits until all steps are stored. So the next actor of a key never loads an old state.
//  2. After lose(), each step is void until a new instance has started with a newly loaded state.
//  3. A stored message leaves the store only with the step that has handled it.
//
// Knows: steps. Must never know: the store, claims, other actors.
#pragma once

#include "core/durable/step/call_receipts.h"
#include "core/durable/step/held_calls.h"
#include "core/durable/step/incoming_posts.h"
#include "core/durable/step/mail_turn.h"
#include "core/durable/step/open_step.h"

namespace motet::durable {

class DurableActor final : public InputGate, public OutputGate {
  public:
    DurableActor(Cell &cell, WriterQueue &queue, std::shared_ptr<ClaimGroup> partition, std::string key);
    ~DurableActor() override;

    // Returns nullptr unless the cell is a durable actor.
    static DurableActor *of(const Cell *cell) {
        return cell ? static_cast<DurableActor *>(cell->output_gate()) : nullptr;
    }

    const std::shared_ptr<ClaimGroup> partition;
    const store::ActorId id;
    Residents::Mark residence;                  // changed under the lock
    std::atomic<bool> is_stopping{false};       // it has handled its last message
    std::atomic<bool> stalls_partition{false};  // the other keys wait for its end, so no step may wait for a table

    // InputGate
    bool allows_handlers() const override { return !outer_gate_ || outer_gate_->allows_handlers(); }
    bool opens_soon() const override;
    std::string describe_wait(bool in_detail) const override;
    bool intercept(Envelope *message) override;
    Passage passage() override { return is_ready() ? InputGate::passage() : Passage::nothing; }
    Inbox::Popped take(Cell &cell) override;
    bool has_message() const override;

    // OutputGate
    void begin(const Envelope *message) override;
    void end(Code code, std::string_view text) override;
    void withdraw() override;
    void cut_off() override;
    void close() override;
    void abort(Code code, std::string_view text) override;
    bool abort_if_older(Nanos time, std::string_view text) override;
    bool owns_message() const override;
    bool repeats_failure() const override;
    TraceContext trace() const override;
    Code send(const ActorRef *target, Envelope *message) MOTET_OUTWARD override {
        return open_.send(kCurrentStep, target, message);
    }
    Ref ask_target(ActorRef &target) override;

    // Returns how many stored messages the actor has ever taken. Any thread can call it.
    int64_t taken() const { return taken_.load(std::memory_order_relaxed); }

    OpenStep &open_step() { return open_; }

    // ---- For the writer

    void loaded(KnownState state) MOTET_OUTWARD;
    bool is_loading() const;
    Output &output() { return open_.output; }
    IncomingPosts &posts() { return posts_; }

    // Drops the state and the unconfirmed steps, and restarts the actor. Their asks fail with the code.
    // rejection: unless it is OK, the store has rejected the first of them, which fails with this instead. The result
    // then takes the place of that step, and must be stored before the state is loaded again.
    std::shared_ptr<const Step> lose(Code code, const std::string &why, const Status &rejection = {}) MOTET_OUTWARD;
    bool is_void(uint32_t load) const { return load != open_.load(); }  // see Step::load

    // Takes stored messages, as the store has them after all confirmed steps. REQUIRES: !has_stored().
    void offer(std::list<store::Message> messages) MOTET_OUTWARD;

    // Adds one behind those. Returns false if a step has failed since, because it must not overtake that message.
    bool offer_more(const store::Message &message) MOTET_OUTWARD;

    // Returns whether the store still has a message that was offered and not given up.
    bool has_stored() const;

    // Returns the first offered message that no step has handled.
    std::optional<store::Message> first_stored() const;

    // What the offered messages wait for.
    enum class Wait : uint8_t { start, turn, handler, commit };
    Wait wait() const;

  private:
    using Phase = OpenStep::Phase;

    bool is_ready();
    bool has_own() const;
    Inbox::Popped take_own(bool yields);
    void refuse_own(OwnedEnvelope message, const CallCheck &checked);
    bool admits(const Envelope &message, bool has_turn);
    void repeat_reply(OwnedEnvelope call, const store::Receipt &receipt);
    bool may_end();
    void end_overdue();
    bool begin_end_hook(TypeId signal);
    void conclude(HeldStep &held, const Status &failure) MOTET_REQUIRES(open_.mutex);
    HeldSteps drop_open_step();

    // Only the turns of the actor use these.
    bool has_asked_for_load_ = false;
    bool has_stream_ = false;     // which waits until all steps are stored
    bool awaits_commit_ = false;  // see holds_next_step()
    bool has_failed_ = false;     // its last handler has, or was cut short, so its fields may hold a dropped change

    LoadTime load_time_;
    MailTurn mail_turn_;
    Cell &cell_;
    const std::shared_ptr<InputGate> outer_gate_;  // of its props, such as the quorum lease; optional
    WriterQueue &queue_;
    const uint64_t tag_;  // see RecentCalls
    IncomingPosts posts_;
    std::atomic<int64_t> taken_{0};

    OpenStep open_;
    HeldCalls held_calls_{cell_, posts_, open_.output};
    CallReceipts receipts_;
    std::list<store::Message> stored_ MOTET_GUARDED_BY(open_.mutex);
    bool takes_more_ MOTET_GUARDED_BY(open_.mutex) = false;               // it has dropped none since the last offer()
    std::unique_ptr<store::Message> next_ MOTET_GUARDED_BY(open_.mutex);  // from take() until begin()
    bool will_repeat_ MOTET_GUARDED_BY(open_.mutex) = false;              // the message of the last step comes again
    EnvelopeList ticks_ MOTET_GUARDED_BY(open_.mutex);
};

}  // namespace motet::durable
