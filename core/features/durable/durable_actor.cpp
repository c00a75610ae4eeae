#include "core/features/durable/durable_actor.h"

#include <algorithm>

#include "core/base/patience.h"
#include "core/base/text.h"
#include "core/features/durable/schedule.h"
#include "core/features/durable/stored_message.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/next_message.h"

namespace motet::durable {

namespace {

// A reminder that was read before a step has changed it must not arrive afterwards.
void apply_reminders(const Step &step, std::list<store::Message> &messages) {
    for (const store::Reminder &change : step.reminders) {
        messages.remove_if([&](store::Message &each) {
            return each.name == change.message.name && !patiently([&] { return renew(each, change); });
        });
    }
}

// Adds the next time of the reminder that a step handles. Its handler can still change that.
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

void abandon(Cell &actor, HeldList open) {
    for (Held &held : open) {
        held.fail(actor, Code::NOT_STORED, "the actor was stopped or restarted before its handler had ended");
        held.release(actor.system());
    }
}

void restart(Cell &actor, Code code, const std::string &why) {
    actor.deliver_system(patiently(
        [&] { return new SystemMessage{.kind = SystemKind::restart, .subject = {}, .code = code, .text = why}; }));
}

}  // namespace

DurableActor::DurableActor(Cell &cell, WriterQueue &queue, std::shared_ptr<Partition> of, std::string key)
    : partition(std::move(of)), id{partition->id.first, std::move(key)}, cell_(cell), queue_(queue),
      output_(cell, queue) {}

DurableActor::~DurableActor() {
    while (Envelope *tick = ticks_.pop_front()) {
        tick->destroy();
    }
}

bool DurableActor::is_open() {
    using Signal = ActorLifecycle::Signal;
    const ActorLifecycle &lifecycle = cell_.state().lifecycle();
    const Signal signal = lifecycle.signal();
    if (lifecycle.is_ending()) {
        return output_.await_empty();
    }
    if (!std::exchange(has_asked_for_load_, true)) {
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
    }
    if (queue_.is_full()) {
        const bool has_work = cell_.backlog()->waiting() > 0 || !cell_.inbox().set_aside().empty() || has_message();
        if (has_work && output_.await_empty()) {
            nudge_later(cell_);
        }
        return false;
    }
    return has_stream_ ? output_.await_empty() : output_.await_capacity();
}

bool DurableActor::has_message() const {
    const std::lock_guard lock(mutex_);
    return !ticks_.empty() || (!stored_.empty() && !next_);
}

Envelope *DurableActor::take(bool mailbox_has_one) {
    Envelope *message = nullptr;
    {
        const std::lock_guard lock(mutex_);
        if (!ticks_.empty()) {
            return ticks_.pop_front();
        }
        was_stored_last_ = !stored_.empty() && !next_ && !(mailbox_has_one && (was_stored_last_ || has_stream_));
        if (!was_stored_last_) {
            return nullptr;
        }
        store::Message &first = stored_.front();
        message = patiently([&] { return make_envelope(first); });
        next_ = patiently([&] { return std::make_unique<store::Message>(std::move(first)); });
        stored_.pop_front();
    }
    taken_.fetch_add(1, std::memory_order_relaxed);
    if (message->type() != 0) {
        return message;
    }
    begin(OwnedEnvelope(message).get());
    end(Code::UNHANDLED, "this process cannot use the name of its type");
    return nullptr;
}

// The items of a stream leave at once, so they must not show a step that can still be lost.
bool DurableActor::admits(const Envelope &message) {
    has_stream_ = is_stream(message.sender()) && !is_settled();
    return !has_stream_;
}

bool DurableActor::is_settled() const {
    const std::lock_guard lock(mutex_);
    return !is_stale() && output_.is_empty();
}

void DurableActor::begin(const Envelope *message) {
    if (message && is_lifecycle_signal(message->type())) {
        if (message->type() == types::pre_restart || message->type() == types::post_stop) {
            abandon(cell_, drop_open_step());  // it has waited for a continuation
        }
        return;
    }
    HeldList open = patiently([] { return HeldList(1); });
    Held &held = open.front();
    held.step = patiently([] { return std::allocate_shared<Step>(PoolAllocator<Step>()); });
    held.bytes = sizeof(Held) + sizeof(Step) + (message ? message->payload().size() : 0);
    const std::lock_guard lock(mutex_);
    if (!message && phase_ != Phase::loading) {
        phase_ = Phase::started;
        was_read_ = was_read_ && rejection_.ok();
        rejection_ = {};
    }
    if (message && !next_ && !is_signal(message->type())) {
        held.cause.reset(patiently([&] {
            Envelope *copy = message->copy();
            return copy ? copy : throw std::bad_alloc();
        }));
    }
    Step &step = *held.step;
    step.load = phase_ == Phase::started ? load_.load() : load_.load() - 1;
    step.handled = std::move(next_);
    step.starts_instance = !message;
    failure_ = {};
    if (step.handled && !step.handled->schedule.empty()) {
        failure_ = patiently([&] { return repeat_reminder(step, wall_time(cell_.system())); });
    }
    open_.swap(open);
}

// Applies a step that has succeeded. Of one that has failed, only the attempt of its stored message is left.
void DurableActor::conclude(Held &held) {
    constexpr size_t kMaxError = 1000;
    Step &step = *held.step;
    if (failure_.ok()) {
        state_ = step.save.value_or(state_);
        is_checked_ = is_checked_ || step.save;
        apply_reminders(step, stored_);
    } else {
        const std::string_view text = failure_.message();
        held.fail(cell_, failure_.code(), text);
        step.save.reset();
        step.posts.clear();
        step.reminders.clear();
        if (step.starts_instance && !stored_.empty()) {  // otherwise it would start the actor again without end
            const store::Message &first = stored_.front();
            step.handled = patiently([&] { return std::make_unique<store::Message>(first); });
        }
        if (step.handled) {
            step.error = patiently([&] { return printable(text.substr(0, kMaxError)); });
            step.parks = step.handled->attempts + 1 >= partition->layout->settings.attempts;
            if (step.parks && !step.handled->schedule.empty()) {  // only this time is given up
                (void)patiently([&] { return repeat_reminder(step, wall_time(cell_.system())); });
            }
            stored_.clear();  // the writer reads them again after a pause
        }
    }
    held.bytes += step.bytes;
    if (!step.changes_store()) {
        held.step = nullptr;
    }
}

void DurableActor::end(Code code, std::string_view text) {
    if (code != Code::OK) {
        abort(code, text);
    }
    HeldList lost;
    std::shared_ptr<const Step> step;
    {
        const std::lock_guard lock(mutex_);
        if (open_.empty()) {
            return;
        }
        if (is_void(*open_.front().step)) {
            lost.swap(open_);
        } else {
            conclude(open_.front());
            step = open_.front().step;
            output_.append(open_);
        }
    }
    if (!lost.empty()) {
        const std::string why = patiently([&] { return cell_.path() + " lost its claim while the handler ran"; });
        lost.front().lose(cell_, Code::NOT_STORED, why);
        restart(cell_, Code::NOT_STORED, why);  // an instance that was starting has ignored that of lose()
    } else if (step) {
        queue_.push({Request::Kind::step, Ptr<Cell>(&cell_), std::move(step)});
    } else {
        output_.flush();
    }
}

// Its stored message comes next again.
HeldList DurableActor::drop_open_step() {
    const std::lock_guard lock(mutex_);
    if (Step *step = open_.empty() ? nullptr : open_.front().step.get(); step && step->handled && !is_void(*step)) {
        patiently([&]() MOTET_REQUIRES(mutex_) { stored_.push_front(*step->handled); });
    }
    return std::exchange(open_, {});
}

void DurableActor::withdraw() { (void)drop_open_step(); }

void DurableActor::cut_off() {
    if (const std::lock_guard lock(mutex_); !open_.empty() || !output_.is_empty()) {
        is_cut_off_ = true;
    }
    abandon(cell_, drop_open_step());
}

// Steps are unconfirmed here only if the close of the system has run out of time.
void DurableActor::close() {
    cut_off();
    for (Held &held : output_.take_unconfirmed()) {
        held.lose(cell_, Code::OUTCOME_UNKNOWN,
                  patiently([&] { return cell_.path() + " has ended before the store had confirmed its step"; }));
    }
    if (has_asked_for_load_) {
        queue_.push({Request::Kind::close, Ptr<Cell>(&cell_)});
    }
}

// The first reason counts, but a failure replaces a mere decline.
void DurableActor::abort(Code code, std::string_view text) {
    Status failure = patiently([&] { return Status(code, std::string(text.empty() ? code_text(code) : text)); });
    const std::lock_guard lock(mutex_);
    if (failure_.ok() || is_declined(failure_.code())) {
        failure_ = std::move(failure);
    }
}

void DurableActor::resume(Envelope *tick) {
    {
        const std::lock_guard lock(mutex_);
        ticks_.push_back(tick);
    }
    cell_.nudge();
}

bool DurableActor::is_stuck() const {
    const bool is_failing = !patiently([&] { return queue_.report(); }).error.empty();
    const std::lock_guard lock(mutex_);
    return is_failing && phase_ == Phase::loading;
}

std::string DurableActor::describe_wait() const {
    const StoreReport report = queue_.report();
    const std::lock_guard lock(mutex_);
    if (phase_ != Phase::loading && output_.is_empty() && !queue_.is_full()) {
        return {};
    }
    return "waits for the store " + report.name +
           (phase_ == Phase::loading ? " to load its state" : " to confirm steps, which can still be stored") +
           (report.error.empty() ? "" : ": " + report.error);
}

void DurableActor::loaded(std::shared_ptr<const store::State> state) {
    {
        const std::lock_guard lock(mutex_);
        phase_ = Phase::loaded;
        state_ = std::move(state);
        was_read_ = false;
        is_checked_ = false;
    }
    cell_.nudge();
}

void DurableActor::lose(Code code, const std::string &why) {
    const std::string text = patiently([&] { return cell_.path() + ": " + why; });
    HeldList lost;
    bool has_started = false;
    {
        const std::lock_guard lock(mutex_);
        has_started = std::exchange(phase_, Phase::loading) != Phase::loading;
        ++load_;
        stored_.clear();
        lost = output_.take_unconfirmed();
    }
    for (Held &held : lost) {
        held.lose(cell_, code, text);
    }
    output_.flush();  // an actor that stops has waited for these steps
    if (has_started) {
        restart(cell_, code, why);
    }
}

void DurableActor::offer(std::list<store::Message> messages) {
    {
        const std::lock_guard lock(mutex_);
        for (const std::shared_ptr<const Step> &step : output_.unconfirmed()) {
            apply_reminders(*step, messages);
        }
        stored_.swap(messages);
    }
    cell_.nudge();
}

bool DurableActor::has_stored() const {
    const std::lock_guard lock(mutex_);
    return !stored_.empty() || next_ || (!open_.empty() && open_.front().step->handled) ||
           std::ranges::any_of(output_.unconfirmed(), [](const auto &step) { return step->handled != nullptr; });
}

}  // namespace motet::durable
