#include "core/entity/step/durable_actor.h"

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/entity/step/origin.h"
#include "core/entity/step/schedule.h"
#include "core/entity/step/step_tasks.h"
#include "core/entity/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/next_message.h"
#include "core/local/actor/polled/polled_dispatcher.h"

namespace motet::durable {

namespace {

// A step deletes the stored message that it handles. If that is a repeating reminder, the same step must store its next
// time, or a crash in between would end the series. This change comes first, so that the handler can still cancel or
// replace the reminder.
Status repeat_reminder(Step &step, store::Millis now) {
    Result<store::Millis> due = next_time(step.handled->schedule, step.handled->due, now);
    if (due.ok()) {
        store::Message next = *step.handled;
        next.due = due.value();
        next.attempts = 0;
        next.error.clear();
        step.reminders.push_back({store::Reminder::Change::replace, std::move(next)});
    }
    return std::move(due.status());
}

// Decides what becomes of the stored message of a failed step. A refusal is its outcome. So is a failure while its
// caller still waits, because that caller has been promised nothing yet, and can decide for itself whether to try
// again.
// Any other message is repeated. Its failed attempt is written, so that the count survives a crash.
//
// A constraint refuses after the handler has ended. If no sender learns of that either, as with the outcome of a task,
// the message is parked for an operator. That happens at once, so that it holds up no later one.
void fail_stored(HeldStep &held, const Status &failure, const Layout &layout, store::Millis now) {
    constexpr size_t kMaxError = 1000;
    Step &step = *held.step;
    const store::Message &message = *step.handled;
    const Code code = failure.code();
    const Origin origin = Origin::of(message);
    step.ignores_reply = !step.starts_instance && code == Code::UNHANDLED && origin.kind == Origin::Kind::reply;
    step.frees_id = origin.is_awaited() && code != Code::REFUSAL && !step.is_excused;
    const bool is_unnoticed = step.is_rejection && code == Code::REFUSAL && !reports_failure(message);
    if ((code == Code::REFUSAL && !is_unnoticed) || step.frees_id) {
        const Code told = is_declined(code) ? code : held.has_unfit_state ? Code::TYPE_MISMATCH : Code::FAILED;
        step.reply = std::make_unique<store::Message>(make_failure(told, failure.message()));
    } else if (!step.ignores_reply) {
        step.error = printable(std::string_view(failure.message()).substr(0, kMaxError));
        step.parks = is_unnoticed || (!step.is_excused && message.attempts + 1 >= layout.settings.attempts);
        step.bytes += message.data.size();  // its batch can have a copy
    }
    if ((step.parks || !step.error) && !message.schedule.empty()) {  // only this time is given up
        (void)repeat_reminder(step, now);
    }
    end_late_task(step);
}

void abandon(Cell &actor, HeldSteps open) {
    for (HeldStep &held : open) {
        held.fail(actor, Code::NOT_STORED, "the actor was stopped or restarted before its handler had ended");
        held.release(actor.system());
    }
}

// An asker gets the reason why a step was dropped, and a stored message keeps it. Otherwise only the log can show it.
bool is_reported(const HeldStep &held) {
    const ActorRef *sender = held.cause ? held.cause->sender() : nullptr;
    return held.step->handled || (sender && sender->is_ask());
}

void warn_of_dropped_step(Cell &actor, const std::string &reason) {
    System &system = actor.system();
    if (const std::optional<std::string> more = system.log().admit("dropped steps", system.clock().mono())) {
        system.log().warning(actor.public_path() + " has dropped a step: " + reason + *more);
    }
}

// The result can be too low, but is 0 only if there is none.
int64_t count_mail(Cell &actor) {
    return actor.locked_mailbox()->waiting() + (actor.inbox().set_aside().empty() ? 0 : 1);
}

bool has_mail(Cell &actor) { return count_mail(actor) > 0; }

void restart(Cell &actor, Code code, const std::string &why) {
    actor.deliver_system(new SystemMessage{.kind = SystemKind::restart, .subject = {}, .code = code, .text = why});
}

// Replaces a step that the store has rejected by one that has failed, as if its handler had.
std::shared_ptr<Step> reject(Cell &actor, HeldStep &held, const Status &failure, const Layout &layout) {
    const std::shared_ptr<const Step> rejected = std::exchange(held.step, std::make_shared<Step>());
    Step &step = *held.step;
    step.number = rejected->number;
    step.starts_instance = rejected->starts_instance;
    step.is_rejection = true;
    held.fail(actor, failure.code(), failure.message());
    if (rejected->handled) {
        step.handled = std::make_unique<store::Message>(*rejected->handled);
        fail_stored(held, failure, layout, wall_time(actor.system()));
    }
    return held.step;
}

CallRecord::Kind kind_of_call(const Envelope *message, const store::Message *stored) {
    using Kind = CallRecord::Kind;
    if (stored) {
        const Origin::Kind origin = Origin::kind_of(*stored);
        return is_of_task(*stored)                                                ? Kind::task_outcome
               : origin == Origin::Kind::outcome || origin == Origin::Kind::reply ? Kind::post_outcome
               : stored->name.empty()                                             ? Kind::post
                                                                                  : Kind::reminder;
    }
    const Call *call = message ? Call::of(message->sender()) : nullptr;
    return !message                              ? Kind::start
           : message->type() == types::post_stop ? Kind::stop
           : !call                               ? Kind::tell
           : call->is_stream()                   ? Kind::stream
                                                 : Kind::ask;
}

constexpr Nanos kLastStepTime = 5 * kSecond;

// The key must not wait for a hook that hangs. That hook can go on, but nothing that it does through its step counts.
void abandon_last_step(RefCounted &object, int64_t, uint64_t) {
    auto &actor = static_cast<Cell &>(object);
    if (actor.polled()->dispatcher().abandon_turn(actor)) {
        warn_of_dropped_step(actor,
                             "its stop hook has not ended within " + std::to_string(kLastStepTime / kSecond) + " s");
    }
}

}  // namespace

DurableActor::DurableActor(Cell &cell, WriterQueue &queue, std::shared_ptr<ClaimGroup> of, std::string key)
    : partition(std::move(of)), id{partition->id.first, std::move(key)}, cell_(cell),
      outer_gate_(cell.props().input_gate), queue_(queue), output_(cell, queue), posts_(cell, queue) {
    turns_.tag = RecentCalls::tag_of(id.path, id.key);
}

DurableActor::~DurableActor() {
    while (Envelope *tick = ticks_.pop_front()) {
        tick->destroy();
    }
}

// Decides whether the actor may go on. Whenever it may not, something must wake the actor later: the load of its
// state, the release of its output, or a timer while the whole node is at its limit.
//
// An actor stops or restarts only after all its steps are stored, because its successor would otherwise load an old
// state. While a step waits for a future, only the continuation of that step may run, since steps never overlap.
bool DurableActor::is_ready() {
    using Signal = ActorLifecycle::Signal;
    const ActorLifecycle &lifecycle = cell_.state().lifecycle();
    const Signal signal = lifecycle.signal();
    if (lifecycle.is_ending()) {
        return may_end();
    }
    if (!std::exchange(turns_.has_asked_for_load, true)) {
        queue_.push({Request::Kind::open, Ptr<Cell>(&cell_)});
    }
    {
        const std::lock_guard lock(mutex_);
        if (signal == Signal::pre_restart || lifecycle.state() == ActorLifecycle::State::fresh) {
            return phase_ != Phase::loading && output_.await_empty();  // a new instance comes next
        }
        if (signal != Signal::none) {
            return true;
        }
        if (!ticks_.empty() || !open_.empty() || phase_ != Phase::started || is_cut_off_) {
            return !ticks_.empty();
        }
        if (posts_.is_expected() && stored_.empty() && !turns_.is_mailbox_next && !cell_.inbox().skips_messages()) {
            return false;
        }
    }
    if (queue_.is_full()) {
        if ((has_mail(cell_) || has_message()) && output_.await_empty()) {
            wake_later(cell_);
        }
        return false;
    }
    return turns_.has_stream || turns_.has_cleared ? output_.await_empty() : output_.await_capacity();
}

// Without its state, the actor may have no claim, and never get one. Its posts then go where its messages go.
bool DurableActor::may_end() {
    is_stopping.store(true);
    std::unique_lock lock(mutex_);
    const bool has_claim = phase_ != Phase::loading;
    lock.unlock();
    return posts_.finish(has_claim) && output_.await_empty();
}

bool DurableActor::has_message() const {
    const std::lock_guard lock(mutex_);
    return !ticks_.empty() || (!stored_.empty() && !next_ && !cell_.inbox().skips_messages());
}

// Continuations come first, because their step is still open. Stored messages and the mailbox then take turns, so that
// neither starves the other. A stream that waits for all steps to be stored goes before stored messages, which would
// keep adding steps. A stored message whose type this process cannot name fails a step of its own, so that it is parked
// in the end and blocks no others.
Inbox::Popped DurableActor::take_own(bool yields) {
    Envelope *message = nullptr;
    bool is_reminder = false;
    {
        const std::lock_guard lock(mutex_);
        if (!ticks_.empty()) {
            return {ticks_.pop_front()};
        }
        if (stored_.empty() || next_ || yields) {
            return {};
        }
        store::Message &first = stored_.front();
        is_reminder = first.due != store::kPost;
        message = make_envelope(first, &Contracts::of(cell_.system()));
        next_ = std::make_unique<store::Message>(std::move(first));
        stored_.pop_front();
    }
    taken_.fetch_add(1, std::memory_order_relaxed);
    if (message->type() != 0) {
        return {.envelope = message, .is_reminder = is_reminder};
    }
    begin(OwnedEnvelope(message).get());
    end(Code::FAILED, "this process cannot use the name of its type");
    return {};
}

Inbox::Popped DurableActor::take(Cell &) {
    constexpr Inbox::Popped kAgain{.again = true};
    Inbox &inbox = cell_.inbox();
    if (inbox.set_aside_all()) {
        return kAgain;
    }
    // Before a move, the stored messages stay for the next host.
    const bool has_turn = inbox.skips_messages() || ((turns_.is_mailbox_next || turns_.has_stream) && has_mail(cell_));
    turns_.is_mailbox_next = false;
    if (const Inbox::Popped own = take_own(has_turn); own.envelope) {
        return own;
    }
    Envelope *message = inbox.set_aside().empty() ? cell_.locked_mailbox()->pop() : inbox.pop().envelope;
    if (message && !admits(*message, has_turn)) {
        inbox.put_back(message);
        return kAgain;
    }
    turns_.mail.on_take(has_turn && message);
    return {message};
}

// The items of a stream leave at once, so they must not show the effect of a step that can still be lost. Its handler
// therefore begins only when all earlier steps are stored.
//
// A post can have been confirmed since the gate was asked, and this message can be the next ask of its caller.
bool DurableActor::admits(const Envelope &message, bool has_turn) {
    if (!has_turn && (posts_.is_expected() || has_message())) {
        return false;
    }
    turns_.has_stream = is_stream(message.sender()) && !is_settled();
    return !turns_.has_stream;
}

bool DurableActor::is_settled() const {
    const std::lock_guard lock(mutex_);
    return !is_stale() && output_.is_empty();
}

// Returns whether PreRestart or PostStop needs a new step. The last step saves what the instance has in its fields.
// That is safe only if these hold no change that was dropped or lost, so in all other cases the hook can only read.
bool DurableActor::begin_end_hook(TypeId signal) {
    if (const std::lock_guard lock(mutex_); !open_.empty() && open_.front().step->is_last) {
        return false;  // another language has returned the signal, and now takes it again
    }
    HeldSteps open = drop_open_step();  // it has waited for a continuation
    turns_.has_failed = turns_.has_failed || !open.empty();
    abandon(cell_, std::move(open));
    const std::lock_guard lock(mutex_);
    if (signal == types::post_stop && !turns_.has_failed && phase_ == Phase::started && !is_stale()) {
        return true;
    }
    history_.begin();
    return false;
}

// Opens the step of a handler. PreStart and PostRestart open none, but continue the step in which the
// instance was created. The step keeps a copy of its message, because its asker must
// be told if the step is lost long after the handler has returned. It also notes which load of the state it builds on.
// An instance that has outlived a lost claim gets an outdated load, which makes its steps void.
void DurableActor::begin(const Envelope *message) {
    const TypeId type = message ? message->type() : 0;
    if (type == types::pre_start || type == types::post_restart ||
        (is_lifecycle_signal(type) && !begin_end_hook(type))) {
        return;
    }
    turns_.has_failed = false;
    HeldSteps open(1);
    HeldStep &held = open.front();
    held.step = std::allocate_shared<Step>(PoolAllocator<Step>());
    held.bytes = sizeof(HeldStep) + sizeof(Step) + (message ? message->payload().size() : 0);
    const TraceContext trace = message ? message->trace() : TraceContext();
    held.tag = turns_.tag;
    held.call = {cell_.system().clock().mono(), -1, trace.trace_high, trace.trace_low, type};
    const std::lock_guard lock(mutex_);
    MOTET_ASSERT(open_.empty());                             // steps never overlap
    MOTET_ASSERT(message || output_.unconfirmed().empty());  // invariant 1
    if (!message && phase_ != Phase::loading) {
        phase_ = Phase::started;
        of_state_.was_read = of_state_.was_read && rejection_.ok();
        rejection_ = {};
    }
    if (message && !next_ && !is_signal(message->type())) {
        held.cause.reset(message->certain_copy());
    }
    history_.begin(!message);
    Step &step = *held.step;
    step.number = history_.last();
    step.load = phase_ == Phase::started ? load_.load() : load_.load() - 1;
    step.is_last = type == types::post_stop;
    step.handled = step.is_last ? nullptr : std::move(next_);
    step.starts_instance = !message;
    held.call.kind = kind_of_call(message, step.handled.get());
    failure_ = {};
    drop_reason_ = {};
    if (step.handled && !step.handled->schedule.empty()) {
        failure_ = repeat_reminder(step, wall_time(cell_.system()));
    }
    end_late_task(step);
    open_.swap(open);
}

// A step that has succeeded changes the state in memory at once, so that the next handler does not wait for the store.
// A step that has failed or was refused loses all its changes and messages.
void DurableActor::conclude(HeldStep &held) {
    Step &step = *held.step;
    MOTET_ASSERT(phase_ == Phase::started && !is_void(step.load));  // invariant 2
    if (failure_.ok()) {
        if (step.save) {
            state_ = *step.save;
            of_state_.origin = step.number;
            of_state_.is_checked = true;
            if (of_state_.kept && step.has_deleted()) {
                of_state_.kept = nullptr;
            }
        }
        if (step.rows) {
            for (const auto &[table, counter] : step.rows->counters) {
                of_state_.counters[table] = counter;
            }
        }
        apply_reminders(step, stored_);
    } else {
        note_dropped(open_);
        held.fail(cell_, failure_.code(), failure_.message());
        step.save.reset();
        step.rows.reset();
        step.posts.clear();
        step.reminders.clear();
        step.tasks.clear();
        step.reply.reset();
        if (step.starts_instance && !stored_.empty()) {  // otherwise it would start the actor again without end
            step.handled = std::make_unique<store::Message>(stored_.front());
        }
        if (step.handled) {
            fail_stored(held, failure_, *partition->layout, wall_time(cell_.system()));
        }
        if (step.error) {
            posts_.set_paused(!step.parks);
            stored_.clear();  // they must not overtake it, so the writer reads them again after a pause
        } else if (step.handled && step.starts_instance) {
            stored_.pop_front();
        }
    }
    held.bytes += step.bytes;
    turns_.has_cleared = step.rows && step.rows->has_long_clear;
    if (!step.changes_store()) {
        held.step = nullptr;
    }
}

// Moves the open step behind the earlier ones, and gives it to the writer if it changes the store. A step that only
// reads still waits in the output, because its reply can show what an unconfirmed step has saved. If the claim was lost
// while the handler ran, the step builds on a state that no longer counts, so it is lost and the actor restarts.
void DurableActor::end(Code code, std::string_view text) {
    if (code != Code::OK) {
        abort(code, text);
        turns_.has_failed = turns_.has_failed || !is_declined(code);
    }
    HeldSteps lost;
    std::shared_ptr<const Step> step;
    std::string unreported;
    const int64_t mail = count_mail(cell_);
    const Nanos now = cell_.system().clock().mono();
    {
        const std::lock_guard lock(mutex_);
        history_.end();
        if (turns_.last_step_limit) {
            cell_.system().timers().cancel(*turns_.last_step_limit);
        }
        if (open_.empty()) {
            return;
        }
        open_.front().call.duration = now - open_.front().call.begun_at;
        if (is_void(open_.front().step->load)) {
            note_dropped(open_);
            lost.swap(open_);
        } else {
            // A failure of the handler would say more. But a refusal can be the mere consequence of such an error.
            if ((failure_.ok() || failure_.code() == Code::REFUSAL) && !drop_reason_.ok()) {
                failure_ = std::move(drop_reason_);
                unreported = is_reported(open_.front()) ? "" : std::string(failure_.message());
            }
            conclude(open_.front());
            step = open_.front().step;
            turns_.is_mailbox_next =
                step && step->handled && turns_.mail.is_due(posts_, mail, !stored_.empty(), cell_.system().clock());
            if (partition->layout->passivates && !is_stopping.load(std::memory_order_relaxed)) {
                queue_.residents().use(residence, id.key.size() + (state_ ? state_->data.size() : 0));
            }
            output_.append(open_);
        }
    }
    if (!unreported.empty()) {
        warn_of_dropped_step(cell_, unreported);
    }
    if (!lost.empty()) {
        const std::string why = cell_.public_path() + " lost its claim while the handler ran";
        lost.front().lose(cell_, Code::NOT_STORED, why);
        restart(cell_, Code::NOT_STORED, why);  // an instance that was starting has ignored that of lose()
    } else if (step) {
        queue_.push({Request::Kind::step, Ptr<Cell>(&cell_), std::move(step)});
    } else {
        output_.flush();
    }
}

// Removes the open step as if its handler had never run. The store still has the message of that step, and the writer
// will not read it again, so it returns to the front of the stored messages. After a lost claim, the writer reads all
// of them anew.
HeldSteps DurableActor::drop_open_step() {
    const std::lock_guard lock(mutex_);
    if (Step *step = open_.empty() ? nullptr : open_.front().step.get();
        step && step->handled && !is_void(step->load)) {
        stored_.push_front(*step->handled);
    }
    history_.end();
    note_dropped(open_);
    return std::exchange(open_, {});
}

// REQUIRES: the list begins with a step that is open or unconfirmed, unless it is empty.
void DurableActor::note_dropped(const HeldSteps &steps) {
    if (!steps.empty()) {
        history_.drop_since(steps.front().step->number);
    }
}

// The limit does not begin with the step, because that can wait long for a thread while many entities stop at once.
StepNumber DurableActor::last_step() {
    const std::lock_guard lock(mutex_);
    if (cell_.polled() && !open_.empty() && open_.front().step->is_last && !turns_.last_step_limit) {
        turns_.last_step_limit = std::make_unique<Timer>();
        cell_.system().timers().schedule(*turns_.last_step_limit, kLastStepTime,
                                         {abandon_last_step, Ptr<RefCounted>(&cell_)});
    }
    return history_.last();
}

bool DurableActor::owns_message() const {
    const std::lock_guard lock(mutex_);
    return !open_.empty() && open_.front().step->handled;
}

void DurableActor::withdraw() { (void)drop_open_step(); }

// The handler may still be running on another thread, and knows changes that will perhaps never be stored. So the
// instance becomes stale, and nothing that it sends afterwards leaves.
void DurableActor::cut_off() {
    if (const std::lock_guard lock(mutex_); !open_.empty() || !output_.is_empty()) {
        is_cut_off_ = true;
    }
    abandon(cell_, drop_open_step());
}

// An actor normally stops only after its steps are stored. Some are unconfirmed here only if the close of the system
// has run out of time. Their commit may still succeed, so their askers are told that the outcome is unknown.
void DurableActor::close() {
    is_stopping.store(true);
    cut_off();
    posts_.close();
    HeldSteps lost;
    {
        const std::lock_guard lock(mutex_);
        queue_.residents().remove(residence);
        lost = output_.take_unconfirmed();
        note_dropped(lost);
        if (!lost.empty()) {  // the first of these may not be the first in the store
            stored_.clear();
        }
    }
    output_.flush();  // the messages of stored steps that have waited for a long clear
    for (HeldStep &held : lost) {
        held.lose(cell_, Code::OUTCOME_UNKNOWN,
                  cell_.public_path() + " has ended before the store had confirmed its step");
    }
    if (turns_.has_asked_for_load) {
        queue_.push({Request::Kind::close, Ptr<Cell>(&cell_)});
    }
}

// The first reason counts, because later failures are usually its consequences. A decline is the exception: it does not
// notify the asker, so a real failure replaces it. A handler that its node has canceled says nothing about its message.
void DurableActor::abort(Code code, std::string_view text) {
    Status failure(code, std::string(text.empty() ? code_text(code) : text));
    const bool is_interrupted = !allows_handlers() || cell_.system().guardians().closing();
    const std::lock_guard lock(mutex_);
    if (is_interrupted && !open_.empty()) {
        open_.front().step->is_excused = true;
    }
    if (failure_.ok() || is_declined(failure_.code())) {
        failure_ = std::move(failure);
    }
}

// An open step admits no other message, so the tick that continues its handler must overtake the mailbox.
bool DurableActor::intercept(Envelope *message) {
    if (message->type() != types::continuation) {
        return message->type() == types::post && posts_.add(message);
    }
    {
        const std::lock_guard lock(mutex_);
        ticks_.push_back(message);
    }
    cell_.wake();
    return true;
}

// An actor that has never loaded its state from a failing store may wait for ever, and must not delay a close.
bool DurableActor::opens_soon() const {
    if (!allows_handlers()) {
        return false;
    }
    const bool is_failing = !queue_.report().error.empty();
    const std::lock_guard lock(mutex_);
    return !is_failing || phase_ != Phase::loading;
}

std::string DurableActor::describe_wait(bool in_detail) const {
    if (!allows_handlers()) {
        return outer_gate_->describe_wait(in_detail);
    }
    const StoreReport report = queue_.report();
    const bool is_held_up = queue_.is_full() || ((!posts_.is_empty() || posts_.is_expected()) && !report.error.empty());
    const std::lock_guard lock(mutex_);
    if (phase_ != Phase::loading && output_.is_empty() && !is_held_up) {
        return {};
    }
    if (!in_detail) {
        return "waits for the database";
    }
    const Nanos now = cell_.system().clock().mono();
    const bool is_locked_out = output_.is_locked_out(now) && !report.locked.name.empty();
    const std::string why = !report.error.empty()                  ? report.error
                            : is_locked_out                        ? report.locked.describe(now)
                            : report.tables.actor.group == id.path ? report.tables.text
                                                                   : "";
    return "waits for the store " + report.name +
           (phase_ == Phase::loading ? " to load its state" : " to confirm steps, which can still be stored") +
           (why.empty() ? "" : ": " + why);
}

void DurableActor::loaded(std::shared_ptr<const store::State> state, std::unique_ptr<store::Counter[]> counters) {
    {
        const std::lock_guard lock(mutex_);
        MOTET_ASSERT(phase_ == Phase::loading && output_.unconfirmed().empty());  // invariant 1
        phase_ = Phase::loaded;
        state_ = std::move(state);
        of_state_ = {};
        of_state_.counters = std::move(counters);
    }
    cell_.wake();
}

// Another writer may have changed the state since the claim was lost. So the state, the unconfirmed steps and the
// stored messages in memory are all dropped, and the new value of load_ makes each step void that is still open or
// queued. The actor restarts, because its own fields can reflect the lost steps too.
std::shared_ptr<const Step> DurableActor::lose(Code code, const std::string &why, const Status &rejection) {
    const std::string text = cell_.public_path() + ": " + why;
    HeldSteps lost;
    bool has_started = false;
    std::shared_ptr<Step> failed;
    bool is_unreported = false;
    {
        const std::lock_guard lock(mutex_);
        has_started = std::exchange(phase_, Phase::loading) != Phase::loading;
        ++load_;
        stored_.clear();
        lost = output_.take_unconfirmed();
        note_dropped(lost);
        if (!rejection.ok() && !lost.empty()) {
            HeldSteps first;
            first.splice(first.end(), lost, lost.begin());
            failed = reject(cell_, first.front(), rejection, *partition->layout);
            failed->load = load_.load();
            is_unreported = !is_reported(first.front());
            output_.append(first);
        }
    }
    for (HeldStep &held : lost) {
        held.lose(cell_, code, text);
    }
    output_.flush();  // an actor that stops has waited for these steps, or for its posts
    cell_.wake();
    if (is_unreported) {
        warn_of_dropped_step(cell_, rejection.message());
    }
    if (failed && failed->starts_instance) {  // each restart would fail in the same way
        cell_.deliver_system(new SystemMessage{.kind = SystemKind::stop, .subject = {}, .code = code, .text = why});
    } else if (has_started) {
        restart(cell_, code, why);
    }
    return failed;
}

// The store has not seen the unconfirmed steps yet, so their changes of reminders are applied to what was read.
void DurableActor::offer(std::list<store::Message> messages) {
    MOTET_ASSERT(!has_stored());
    {
        const std::lock_guard lock(mutex_);
        for (const std::shared_ptr<const Step> &step : output_.unconfirmed()) {
            apply_reminders(*step, messages);
        }
        stored_.swap(messages);
        turns_.mail.on_offer(posts_);
        posts_.set_paused(false);
    }
    cell_.wake();
}

bool DurableActor::has_stored() const {
    const std::lock_guard lock(mutex_);
    const Step *open = open_.empty() ? nullptr : open_.front().step.get();
    return !stored_.empty() || next_ || (open && open->handled && !is_void(open->load)) || output_.has_handled();
}

std::optional<store::Message> DurableActor::first_stored() const {
    const std::lock_guard lock(mutex_);
    return next_ ? std::optional(*next_) : stored_.empty() ? std::nullopt : std::optional(stored_.front());
}

DurableActor::Wait DurableActor::wait() const {
    const std::lock_guard lock(mutex_);
    if (!open_.empty() || stored_.empty()) {
        return open_.empty() ? Wait::commit : Wait::handler;
    }
    return phase_ == Phase::started ? Wait::turn : Wait::start;
}

// ---- The messages that a handler sends

// Stands for the target of an ask while earlier steps are unconfirmed. An ask cannot wait for its own step, whose
// handler waits for the reply. But it must not reveal an earlier step that can still be lost, so it queues behind
// those.
class DurableActor::AskTarget final : public ActorRef {
  public:
    AskTarget(Cell &asker, ActorRef &target) : asker_(&asker), target_(&target) {}

    Code deliver(Envelope *envelope) override {
        OwnedEnvelope message(envelope);
        const Code code = DurableActor::of(asker_.get())->send_outside(target_.get(), message);
        return code == Code::OK ? code : system().dead_letters().take(message.release(), code, *target_);
    }
    void deliver_system(SystemMessage *message) override { target_->deliver_system(message); }
    System &system() const override { return target_->system(); }
    std::string path() const override { return target_->path(); }
    std::string lasting_path() const override { return target_->lasting_path(); }
    uint64_t incarnation() const override { return target_->incarnation(); }

  private:
    const Ptr<Cell> asker_;
    const Ref target_;
};

Ref DurableActor::ask_target(ActorRef &target) {
    return is_settled() ? Ref(&target) : Ref::adopt(new AskTarget(cell_, target));
}

// A message that belongs to no open step becomes an entry of its own in the output. So it keeps its order with the
// steps that have ended, and does not share the fate of one that is open. A stale instance knows lost steps, so its
// message must not leave.
Code DurableActor::send_outside(const ActorRef *target, OwnedEnvelope &message) {
    if (output_.bytes() >= Output::kMaxBytes) {
        return Code::QUEUE_FULL;
    }
    HeldSteps held(1);
    held.front().add(target, std::move(message));
    if (const std::lock_guard lock(mutex_); !is_stale()) {
        output_.append(held);
    }
    if (!held.empty()) {
        held.front().lose(cell_, Code::OUTCOME_UNKNOWN,
                          cell_.public_path() + " has lost the steps before this message");
    }
    output_.flush();
    return Code::OK;
}

// A message joins the open step only if it comes from the handler of that step. A late one, from a handler that has
// ended, waits behind the steps that have ended. If its own step was dropped it is refused, because it would report
// something that has not happened. end() moves the step under the same lock, so no message overtakes its own step.
Code DurableActor::send_in(StepNumber step, const ActorRef *target, Envelope *envelope) {
    OwnedEnvelope message(envelope);
    if (!message) {
        return Code::NO_MEMORY;
    }
    if (const std::lock_guard lock(mutex_); !history_.is_current(step)) {
        if (history_.is_dropped(step)) {
            return Code::NOT_STORED;
        }
    } else if (!open_.empty()) {
        HeldStep &held = open_.front();
        if (held.bytes >= Output::kMaxBytes && !held.sends.empty()) {
            return Code::QUEUE_FULL;
        }
        if (held.cause && target == held.cause->sender() && failure_.ok()) {
            failure_ = refusal_in(message->type(), message->payload());
        }
        held.add(target, std::move(message));
        return Code::OK;
    }
    return send_outside(target, message);
}

}  // namespace motet::durable
