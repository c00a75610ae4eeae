#include "core/call/post_repeater.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/call/post.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"
#include "core/local/message/decode.h"

namespace motet {

// A full queue is backpressure, which the caller should see. But it would take that error to mean that the post has had
// no effect, which is certain only at the first try.
bool PostRepeater::can_pass(Code code, bool is_first_try) {
    switch (code) {
    case Code::STOPPED:
    case Code::CLOSED:
    case Code::GATED:
    case Code::TRANSPORT:
    case Code::UNREACHABLE:
    case Code::QUARANTINED:
    case Code::MAILBOX_FULL:
    case Code::NOT_STORED:
    case Code::OUTCOME_UNKNOWN:
        return true;
    default:
        return code == Code::QUEUE_FULL && !is_first_try;
    }
}

Ptr<PostRepeater> PostRepeater::of(ActorRef &target, const Envelope &question, Nanos timeout) {
    const std::optional<PostFields> post = decode<PostFields>(question.payload());
    if (!post || !post->wants_reply || post->id.empty()) {
        return nullptr;
    }
    return make_counted<PostRepeater>(target, question, timeout);
}

PostRepeater::PostRepeater(ActorRef &target, const Envelope &question, Nanos timeout)
    : target_(&target), start_(target.system().clock().mono()),
      patience_(std::clamp<Nanos>(timeout / 5, kSecond, 5 * kSecond)), trace_(question.trace()),
      post_(question.payload().begin(), question.payload().end()) {}

void PostRepeater::start(Ref ask, std::function<bool()> has_left_node) {
    const std::lock_guard lock(mutex_);
    if (!is_stopped_) {
        ask_ = std::move(ask);
        has_left_node_ = std::move(has_left_node);
        expect_answer();
    }
}

void PostRepeater::stop() {
    Ref ask;  // it is released after the lock
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
    target_->system().timers().cancel(timer_);
    ask = std::move(ask_);
}

bool PostRepeater::overcomes(const Status &error) {
    System &system = target_->system();
    const Cell *cell = Cell::from(target_.get());
    const bool is_hopeless = system.guardians().closing() || (cell && cell->stopped());
    const std::lock_guard lock(mutex_);
    if (!ask_ || is_hopeless || !can_pass(error.code(), repetitions_ == 0)) {
        return false;
    }
    if (!std::exchange(has_failed_, true)) {
        last_error_ = error.message();
        schedule(std::min(20 * kMillisecond << std::min(repetitions_, 6), kSecond));
    }
    return true;
}

bool PostRepeater::awaits_later_copy(const Status &failure, int64_t repetition) {
    const std::lock_guard lock(mutex_);
    last_error_ = failure.message();
    is_stopped_ = is_stopped_ || repetition >= repetitions_;
    return !is_stopped_;
}

bool PostRepeater::postpone(const Status &error, Nanos pause) {
    const std::lock_guard lock(mutex_);
    if (ask_) {
        has_failed_ = true;
        last_error_ = error.message();
        schedule(pause);
    }
    return static_cast<bool>(ask_);
}

std::string PostRepeater::type() const { return printable(decode<PostFields>(post_).value().type); }

std::string PostRepeater::explain() const {
    const std::lock_guard lock(mutex_);
    return "; the call may still take effect, so repeat it with the same idempotency key" +
           (last_error_.empty() ? "" : ". Its last error was: " + last_error_);
}

void PostRepeater::schedule(Nanos delay) {
    const auto due = [](RefCounted &object, int64_t, uint64_t) { static_cast<PostRepeater &>(object).on_timer(); };
    Timers &timers = target_->system().timers();
    timers.cancel(timer_);
    timers.schedule(timer_, delay, {due, Ptr<RefCounted>(this)});
}

// A post or its reply can be lost without an error, for example with a node that was about to forward it. So silence
// causes a repetition too. It can also mean that the handler is slow, and therefore the intervals grow.
void PostRepeater::expect_answer() { schedule(std::max(patience_, (target_->system().clock().mono() - start_) / 2)); }

void PostRepeater::on_timer() {
    std::unique_lock lock(mutex_);
    const Ref ask = ask_;
    if (!ask) {
        return;
    }
    const bool has_failed = std::exchange(has_failed_, false);
    expect_answer();
    lock.unlock();
    if (!has_failed && !has_left_node_()) {
        return;
    }
    PostFields post = decode<PostFields>(post_).value();
    lock.lock();
    if (is_stopped_) {
        return;
    }
    post.repetition = ++repetitions_;
    lock.unlock();
    (void)target_->deliver(Envelope::certain(types::post, encode_post(post), ask.get(), trace_));
}

}  // namespace motet
