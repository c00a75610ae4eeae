#include "core/local/actor/ask/call.h"

#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/system.h"
#include "core/local/message/signals.h"

namespace motet {

constinit thread_local const ActorRef *CurrentCall::current_ __attribute__((tls_model("initial-exec"))) = nullptr;

Code Call::status() const {
    const Code status = status_.load();
    return status == Code::OK && clock_.mono() >= deadline_ ? Code::TIMEOUT : status;
}

Nanos Call::time_left() const { return status_.load() == Code::OK ? std::max<Nanos>(deadline_ - clock_.mono(), 0) : 0; }

Code Call::result() const {
    if (const Code error = error_.load(); error != Code::OK) {
        return error;
    }
    const Code ended = status();
    return ended == kReplied ? Code::OK : ended;
}

void Call::note_error(Code code) {
    if (code != Code::OK && status_.load() == Code::OK) {
        error_.store(code);
    }
}

Credit Call::credit() const {
    if (!is_stream_) {
        return {};
    }
    const std::lock_guard lock(mutex_);
    return credit_;
}

void Call::wait(uint64_t key, Until until, Notify notify) {
    std::unique_lock lock(mutex_);
    const Code now = status();
    if (now == Code::OK && !(until == Until::writable && is_writable())) {
        waiters_.emplace(key, Waiter{until, std::move(notify)});
        return;
    }
    lock.unlock();
    notify(now);
}

void Call::forget(uint64_t key) {
    decltype(waiters_)::node_type removed;  // freed after the lock is released
    const std::lock_guard lock(mutex_);
    removed = waiters_.extract(key);
}

void Call::Due::notify() const {
    for (const Notify &waiter : waiters) {
        waiter(code);
    }
}

Call::Due Call::end(Code status) {
    Due due{.waiters = {}, .code = status};
    const std::lock_guard lock(mutex_);
    if (status_.load() != Code::OK) {
        return due;
    }
    status_.store(status);
    if (shedder_) {
        const Nanos now = clock_.mono();
        if (status == Code::TIMEOUT || deadline_ - now < kMillisecond) {  // or canceled by a timer
            shedder_->missed(attempt_, now);
        } else if (status == kReplied) {
            shedder_->answered(attempt_, now - start_ - attempt_.waited);
        }
    }
    for (auto &[key, waiter] : waiters_) {
        due.waiters.push_back(std::move(waiter.notify));
    }
    waiters_.clear();
    return due;
}

Call::Due Call::take_writable() {
    Due due;
    for (auto waiter = waiters_.begin(); is_writable() && waiter != waiters_.end();) {
        if (waiter->second.until == Until::writable) {
            due.waiters.push_back(std::move(waiter->second.notify));
            waiter = waiters_.erase(waiter);
        } else {
            ++waiter;
        }
    }
    return due;
}

Call::Due Call::grant(Credit credit) {
    const std::lock_guard lock(mutex_);
    credit_ = {std::max(credit_.items, credit.items), std::max(credit_.bytes, credit.bytes)};
    return take_writable();
}

void Call::clear_congestion() {
    std::unique_lock lock(mutex_);
    congested_ = false;
    const Due due = take_writable();
    lock.unlock();
    due.notify();
}

Code Call::check_stream() {
    const Code now = status();
    if (now == Code::OK && !is_stream_) {
        Ask::fail(&ref_, {}, Code::INVALID_STATE, "the receiver replies with a stream: use stream instead of ask",
                  nullptr);
        return Code::INVALID_STATE;
    }
    return now;
}

Code Call::send(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
    if (const Code refusal = check_stream(); refusal != Code::OK) {
        return refusal;
    }
    {
        const std::lock_guard lock(mutex_);
        if (!is_writable()) {
            return Code::QUEUE_FULL;
        }
        congested_ = true;  // before the question, because clear_congestion() can come at once
    }
    if (is_congested(payload.size())) {
        return Code::QUEUE_FULL;
    }
    Envelope *item = Envelope::make(type, payload, sender, trace);
    if (const std::lock_guard lock(mutex_); item) {
        sent_ = {sent_.items + 1, sent_.bytes + payload.size()};
        last_item_at_.store(clock_.mono(), std::memory_order_relaxed);
    }
    const Code code = item ? deliver_item(item) : Code::NO_MEMORY;
    clear_congestion();
    if (code != Code::OK && status() == Code::OK) {
        Ask::fail(&ref_, trace, code_retriable(code) ? Code::TRANSPORT : code,  // the handler has begun
                  std::string("an item of the stream was lost: ") + code_text(code), sender);
    }
    return code == Code::QUEUE_FULL ? Code::TRANSPORT : code;  // it must not be sent again
}

Envelope *Call::make_end(uint64_t more) const {
    std::unique_lock lock(mutex_);
    const uint64_t items = sent_.items + more;
    lock.unlock();
    return Envelope::make(types::stream_end, encode_stream_end(items), nullptr, {});
}

Code Call::finish() {
    if (const Code refusal = check_stream(); refusal != Code::OK) {
        return refusal;
    }
    Envelope *end = make_end(0);
    if (!end) {
        return Code::NO_MEMORY;
    }
    (void)ref_.deliver(end);
    return Code::OK;
}

Code Call::begin(uint64_t what) {
    if (const Code ended = status_.load(); ended != Code::OK) {
        return is_given_up(ended) ? ended : Code::OK;
    }
    const Nanos now = clock_.mono();
    const LoadShedder::Attempt attempt{what, now - start_, deadline_ - now};
    if (attempt.is_fresh()) [[likely]] {
        return Code::OK;
    }
    LoadShedder &shedder = ref_.system().asks().shedder(what);
    const bool begins = attempt.left > 0 && shedder.admits(attempt, now);
    {
        const std::lock_guard lock(mutex_);
        shedder_ = begins ? &shedder : nullptr;
        attempt_ = attempt;
    }
    if (!begins) {
        end(Code::TIMEOUT).notify();
    }
    return begins ? Code::OK : Code::TIMEOUT;
}

}  // namespace motet
