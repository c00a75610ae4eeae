// OpenStep is the step whose handler runs, and the state on which that step builds. DurableActor opens and ends it. The
// handler acts on it from any thread, and can outlive it, so the handler names its step by a number with each call.
//
// Knows: whether a step still counts, and what its end does to the state. Must never know: which message comes next.
#pragma once

#include "core/durable/step/output.h"

namespace motet::durable {

struct KeptFields;

// The state of an actor after the last step that has ended, and what the engine has found out about it.
struct KnownState {
    std::shared_ptr<const store::State> value;   // nullptr: it has none
    StepNumber origin = 0;                       // the step that has saved it; 0: it was loaded
    StepNumber origin_of_fields = -1;            // that of the state in the fields of the instance; negative: none
    std::shared_ptr<const KeptFields> kept;      // each save gets them; nullptr: none
    std::unique_ptr<store::Counter[]> counters;  // of its lists
    Status rejection;                            // why the instance cannot read it
    std::string unknown_collection;              // in which it has rows, although its class lacks that
    std::unique_ptr<RowCache> rows = nullptr;    // nullptr: it has read none
    bool is_surveyed = false;                    // `kept` is set, and no field seems to be renamed
    bool is_checked = false;                     // a save may replace it

    void apply(const Step &step);
};

class OpenStep {
  public:
    class Access;

    OpenStep(Cell &actor, TypeId its_class, WriterQueue &of_node, const store::ActorId &its_id)
        : cell(actor), of_class(its_class), queue(of_node), output(actor, of_node), id_(its_id) {}

    Cell &cell;
    const TypeId of_class;  // a method can outlive its actor, whose cell then no longer has its props
    WriterQueue &queue;
    Output output;  // the steps that have ended

    // ---- For any thread

    uint32_t load() const { return load_.load(); }  // see Step::load

    // Returns the number of the handler that has begun last. That handler acts through a StepRef.
    // A handler in another language calls it when it begins, so this starts the time limit of a last step.
    StepNumber last_step();

    // Returns whether all that the instance knows is stored.
    bool is_settled() const;

    // These take a message as OutputGate::send() does. They also fail with NOT_STORED after a dropped step.
    Code send(StepNumber step, const ActorRef *target, Envelope *message) MOTET_OUTWARD;
    Code tell(StepNumber step, ActorRef &target, Envelope *message) MOTET_OUTWARD;

    // Sends a message after the ended steps. Errors: QUEUE_FULL, with which the caller keeps it.
    Code send_outside(const ActorRef *target, OwnedEnvelope &message) MOTET_OUTWARD;

    // Returns the keys for the calls of the open step; nullptr unless its work can be repeated. They last as long as
    // the id of that work is remembered, since a later call with that id is other work.
    Ptr<CallKeys> call_keys(Nanos remember_ids);

    // Keeps what the store has found for a read, unless its step has ended meanwhile.
    void keep_rows(const RowRead &read, const store::FoundRows &found);

    // ---- For DurableActor

    // The actor keeps its stored messages under this lock too. A message moves from there into the step and on into the
    // output, and the writer must find it in one of these places at any time.
    mutable std::mutex mutex;

    enum class Phase : uint8_t { loading, loaded, started };
    Phase phase() const MOTET_REQUIRES(mutex) { return phase_; }
    size_t state_size() const MOTET_REQUIRES(mutex);  // with its rows in memory
    const Step *step() const MOTET_REQUIRES(mutex) { return held_.empty() ? nullptr : held_.front().step.get(); }

    TraceContext trace() const MOTET_REQUIRES(mutex) { return held_.empty() ? TraceContext() : held_.front().trace; }

    // Returns whether the instance knows steps that are lost.
    bool is_stale() const MOTET_REQUIRES(mutex) { return is_cut_off_ || (phase_ != Phase::started && load() > 0); }

    void loaded(KnownState state) MOTET_REQUIRES(mutex);

    // Makes each step void that is still open or queued, until the state has been loaded again.
    void unload() MOTET_REQUIRES(mutex);

    // Makes the instance stale if any of its steps is not stored yet.
    void cut_off() MOTET_REQUIRES(mutex) { is_cut_off_ = is_cut_off_ || !held_.empty() || !output.is_empty(); }

    // Opens the only step of the list. failure: unless it is OK, the step fails whatever its handler does.
    void begin(HeldSteps &held, Status failure) MOTET_REQUIRES(mutex);

    // Numbers a hook that gets no step, and so can only read.
    void begin_without_step() MOTET_REQUIRES(mutex) { history_.begin(); }

    // Returns whether a method or a hook is under way, with or without a step.
    bool has_handler() const MOTET_REQUIRES(mutex) { return step() || history_.is_running(); }

    // Notes that the open step has a message that this release does not understand.
    void note_wait(CallCheck::Wait wait) MOTET_REQUIRES(mutex) { held_.front().wait = wait; }

    // is_interrupted: see HeldStep.
    void fail(Status failure, bool is_interrupted) MOTET_REQUIRES(mutex);

    // Fails the open step if it has begun before this time, and returns whether it has.
    bool fail_if_older(Nanos time, Status failure) MOTET_REQUIRES(mutex);
    bool is_overdue() const MOTET_REQUIRES(mutex) { return !held_.empty() && held_.front().is_overdue; }

    // Notes that the handler has ended, and returns its step, if it has one. Either drop() follows, or conclude() and
    // then move_to_output().
    HeldStep *end_handler() MOTET_REQUIRES(mutex);
    struct Conclusion {
        Status failure;
        bool is_unreported = false;  // the handler has dropped the step, and only the log can show why
    };
    Conclusion conclude() MOTET_REQUIRES(mutex);
    void move_to_output() MOTET_REQUIRES(mutex) { output.append(held_); }

    // Remove and return the open step, or the unconfirmed ones. Their handlers can send nothing afterwards.
    HeldSteps drop() MOTET_REQUIRES(mutex);
    HeldSteps drop_unconfirmed() MOTET_REQUIRES(mutex);

  private:
    HeldSteps note_dropped(HeldSteps steps) MOTET_REQUIRES(mutex);

    const store::ActorId &id_;
    std::atomic<uint32_t> load_{0};  // changed under the lock
    Phase phase_ MOTET_GUARDED_BY(mutex) = Phase::loading;
    bool is_cut_off_ MOTET_GUARDED_BY(mutex) = false;
    KnownState state_ MOTET_GUARDED_BY(mutex);
    HeldSteps held_ MOTET_GUARDED_BY(mutex);      // at most one; it moves to the output without an allocation
    Status failure_ MOTET_GUARDED_BY(mutex);      // of that step
    Status drop_reason_ MOTET_GUARDED_BY(mutex);  // its failure, unless it has another
    StepHistory history_ MOTET_GUARDED_BY(mutex);
    std::unique_ptr<Timer> last_step_limit_ MOTET_GUARDED_BY(mutex);
};

// The access of one handler to its step. It holds the lock while it exists, and it never gives out a later step.
class MOTET_SCOPED_LOCK OpenStep::Access {
  public:
    Access(OpenStep &open, StepNumber number) MOTET_LOCKS : open_(open), number_(number), lock_(open.mutex) {}
    ~Access() MOTET_UNLOCKS {}

    // Errors: INVALID_STATE if the handler has ended.
    Status check_running() const { return is_running() ? Status() : has_ended(); }

    // Returns nullptr if the handler has ended, or can only read.
    Step *step() const MOTET_UNANALYZED {
        return is_running() && !open_.held_.empty() ? open_.held_.front().step.get() : nullptr;
    }

    // Returns the step, and adds to its size. Errors: INVALID_STATE, TOO_LARGE.
    Result<Step *> writable(size_t more) const MOTET_UNANALYZED;

    // Return a trace to store: that of the handler, or that of a post or task, which gets a span of its own. given: if
    // it is empty, that of the handler applies. receiver: none for a task. REQUIRES: step().
    std::string trace_of_handler() const MOTET_UNANALYZED;
    std::string trace_of_send(const TraceContext &given, std::string_view type,
                              const store::ActorId *receiver) const MOTET_UNANALYZED;

    // The state without the changes of this step. No handler can read it before the first instance starts.
    KnownState &state() const MOTET_UNANALYZED { return open_.state_; }
    bool has_loaded() const MOTET_UNANALYZED { return open_.phase_ == Phase::started || open_.load() > 0; }

    // Returns the counter of a list, with the changes of this step. table: see StepRows.
    store::Counter counter(size_t table) const;

    // Makes the step fail if this reply to its message is a refusal. REQUIRES: step().
    void note_reply(TypeId type, Bytes payload) const MOTET_UNANALYZED;

    // See StepRef::drop().
    void drop(Status reason) const MOTET_UNANALYZED;

    // Drops the step if the status says that stored data do not fit the program, and returns that status.
    // can_wait: the handler has not begun, and a host of another release may understand them.
    Status drop_if_unfit(Status status, bool can_wait = false) const MOTET_UNANALYZED;

    // Calls a slow function without the lock. The step can end meanwhile, and the state can be replaced.
    template <typename Work> auto unlocked(Work work) MOTET_UNANALYZED {
        lock_.unlock();
        auto result = work();
        lock_.lock();
        return result;
    }

  private:
    bool is_running() const MOTET_UNANALYZED { return open_.history_.is_current(number_); }
    Status has_ended() const;

    OpenStep &open_;
    const StepNumber number_;
    std::unique_lock<std::mutex> lock_;
};

void warn_of_dropped_step(Cell &actor, const std::string &reason);

}  // namespace motet::durable
