// DurableActor is both gates of one durable actor. It holds its state, its open step, and its next stored messages.
//
// Invariants:
//  1. A lifecycle signal waits until all steps are stored. So the next actor of a key never loads an old state.
//  2. After lose(), each step is void until a new instance has started with a newly loaded state.
//  3. A stored message leaves the store only with the step that has handled it.
//
// Knows: steps. Must never know: the store, claims, other actors.
#pragma once

#include "core/entity/step/incoming_posts.h"
#include "core/entity/step/mail_turn.h"

namespace motet::durable {

struct KeptFields;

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
    std::atomic<bool> is_stopping{false};  // it has handled its last message
    Residents::Mark residence;             // changed under the lock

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
    bool owns_message() const override;
    Code send(const ActorRef *target, Envelope *message) MOTET_OUTWARD override {
        return send_in(kCurrentStep, target, message);
    }
    Ref ask_target(ActorRef &target) override;

    // Returns how many stored messages the actor has ever taken. Any thread can call it.
    int64_t taken() const { return taken_.load(std::memory_order_relaxed); }

    // Returns the number of the handler that has begun last. That handler acts through a StepRef.
    // A handler in another language calls it when it begins, so this starts the time limit of a last step.
    StepNumber last_step();

    // ---- For the writer

    // counters: of its lists, if it has any.
    void loaded(std::shared_ptr<const store::State> state, std::unique_ptr<store::Counter[]> counters) MOTET_OUTWARD;
    Output &output() { return output_; }
    IncomingPosts &posts() { return posts_; }

    // Drops the state and the unconfirmed steps, and restarts the actor. Their asks fail with the code.
    // rejection: unless it is OK, the store has rejected the first of them, which fails with this instead. The result
    // then takes the place of that step, and must be stored before the state is loaded again.
    std::shared_ptr<const Step> lose(Code code, const std::string &why, const Status &rejection = {}) MOTET_OUTWARD;
    bool is_void(uint32_t load) const { return load != load_.load(); }  // see Step::load

    // Takes stored messages, as the store has them after all confirmed steps. REQUIRES: !has_stored().
    void offer(std::list<store::Message> messages) MOTET_OUTWARD;

    // Returns whether the store still has a message that was offered and not given up.
    bool has_stored() const;

    // Returns the first offered message that no step has handled.
    std::optional<store::Message> first_stored() const;

    // What the offered messages wait for.
    enum class Wait : uint8_t { start, turn, handler, commit };
    Wait wait() const;

  private:
    friend class RowsRef;
    friend class StepRef;
    class AskTarget;

    bool is_ready();
    Inbox::Popped take_own(bool yields);
    bool admits(const Envelope &message, bool has_turn);
    bool may_end();
    bool begin_end_hook(TypeId signal);

    Code send_in(StepNumber step, const ActorRef *target, Envelope *message) MOTET_OUTWARD;

    // Sends a message after the ended steps. Errors: QUEUE_FULL, with which the caller keeps it.
    Code send_outside(const ActorRef *target, OwnedEnvelope &message) MOTET_OUTWARD;
    void conclude(HeldStep &held) MOTET_REQUIRES(mutex_);
    HeldSteps drop_open_step();
    void note_dropped(const HeldSteps &steps) MOTET_REQUIRES(mutex_);

    // Return whether the instance knows steps that are lost, and whether all that it knows is stored.
    bool is_stale() const MOTET_REQUIRES(mutex_) {
        return is_cut_off_ || (phase_ != Phase::started && load_.load() > 0);
    }
    bool is_settled() const;

    Cell &cell_;
    const std::shared_ptr<InputGate> outer_gate_;  // of its props, such as the quorum lease; optional
    WriterQueue &queue_;
    Output output_;
    IncomingPosts posts_;
    std::atomic<uint32_t> load_{0};  // changed under the lock

    std::atomic<int64_t> taken_{0};

    struct OfTurns {  // only these use it
        bool has_asked_for_load = false;
        bool is_mailbox_next = false;  // stored messages and others take turns
        bool has_stream = false;       // which waits until all steps are stored
        bool has_cleared = false;      // no step may follow before the rows are gone
        bool has_failed = false;  // its last handler has, or was cut short, so its fields may hold a dropped change
        std::unique_ptr<Timer> last_step_limit;  // the handler sets it, so it is used under the lock

        uint64_t tag = 0;  // see RecentCalls
        MailTurn mail;
    } turns_;

    mutable std::mutex mutex_;
    enum class Phase : uint8_t { loading, loaded, started };
    Phase phase_ MOTET_GUARDED_BY(mutex_) = Phase::loading;
    std::shared_ptr<const store::State> state_ MOTET_GUARDED_BY(mutex_);  // after the last step that has ended
    bool is_cut_off_ MOTET_GUARDED_BY(mutex_) = false;
    struct {
        StepNumber origin = 0;                       // the step that has saved it; 0: it was loaded
        std::shared_ptr<const KeptFields> kept;      // each save gets them; nullptr: none
        std::unique_ptr<store::Counter[]> counters;  // of its lists
        bool was_read = false;
        bool is_surveyed = false;  // `kept` is set, and no field seems to be renamed
        bool is_checked = false;   // a save may replace it
    } of_state_ MOTET_GUARDED_BY(mutex_);
    Status rejection_ MOTET_GUARDED_BY(mutex_);
    std::list<store::Message> stored_ MOTET_GUARDED_BY(mutex_);
    std::unique_ptr<store::Message> next_ MOTET_GUARDED_BY(mutex_);  // from take() until begin()
    EnvelopeList ticks_ MOTET_GUARDED_BY(mutex_);
    HeldSteps open_ MOTET_GUARDED_BY(mutex_);      // at most one; it moves to the output without an allocation
    Status failure_ MOTET_GUARDED_BY(mutex_);      // of the open step
    Status drop_reason_ MOTET_GUARDED_BY(mutex_);  // its failure, unless it has another
    StepHistory history_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
