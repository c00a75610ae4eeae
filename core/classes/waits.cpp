#include "core/classes/waits.h"

namespace motet::classes {

static Status is_over() { return {Code::CANCELED, "the call of the method has been abandoned"}; }

// An error ends the call at once, also one on a thread of the program.
std::shared_ptr<Waits> Waits::make(Cell &actor, const ActorRef *caller, const std::shared_ptr<FirstError> &errors) {
    const auto made = std::make_shared<Waits>(actor, caller, errors);
    errors->on_error([weak = std::weak_ptr(made)] {
        if (const std::shared_ptr<Waits> self = weak.lock()) {
            std::unique_lock lock(self->mutex_);
            self->wake(lock);
        }
    });
    return made;
}

MOTET_UNANALYZED void Waits::wake(std::unique_lock<std::mutex> &lock) {
    has_news_ = true;
    const Ptr<Future> change = std::exchange(change_, nullptr);
    lock.unlock();
    if (change) {
        change->resolve();
    }
}

// The request is noted only when it is sent, because abandon() can run on another thread meanwhile.
Status Waits::call(const Ptr<Request> &request, const Sender &sender, bool is_alone, Request::Deliver then) {
    std::unique_lock lock(mutex_);
    if (is_abandoned_) {
        return is_over();
    }
    const uint64_t number = ++last_;
    lock.unlock();
    request->report_to(errors_);
    const Code code = request->await(sender, [self = shared_from_this(), number] {
        std::unique_lock own(self->mutex_);
        self->ready_.push_back(number);
        self->wake(own);
    });
    if (code != Code::OK) {
        return {code, "a function already waits for this request"};
    }
    if (is_alone && request->depends_on(*actor_)) {
        request->abort({Code::INVALID_STATE, "a method cannot wait for a call of its own entity; call the C function"});
    }
    lock.lock();
    if (is_abandoned_) {
        return is_over();
    }
    awaited_.emplace(number, Awaited{request, std::move(then)});
    wake(lock);
    return {};
}

Status Waits::yield(TypeId type, std::string item, const TraceContext &trace, Resume then) {
    std::unique_lock lock(mutex_);
    if (is_abandoned_ || item_) {
        return is_abandoned_
                   ? is_over()
                   : Status(Code::INVALID_STATE, "the last item is not sent yet; yield again in its function");
    }
    item_ = {type, std::move(item), trace, std::move(then)};
    wake(lock);
    return {};
}

Status Waits::defer(Resume abandoned) {
    std::unique_lock lock(mutex_);
    if (is_abandoned_ || is_deferred_) {
        return is_abandoned_ ? is_over() : Status(Code::INVALID_STATE, "the call is deferred already");
    }
    is_deferred_ = true;
    on_abandon_ = std::move(abandoned);
    wake(lock);
    return {};
}

bool Waits::finish() {
    Resume unused;  // freed after the lock is released
    std::unique_lock lock(mutex_);
    const bool was_deferred = std::exchange(is_deferred_, false);
    unused.swap(on_abandon_);
    wake(lock);
    return was_deferred;
}

bool Waits::is_empty() const {
    const std::lock_guard lock(mutex_);
    return awaited_.empty() && !item_ && !is_deferred_;
}

uint64_t Waits::oldest_ask() const {
    const std::lock_guard lock(mutex_);
    return awaited_.empty() ? 0 : awaited_.begin()->second.request->ask_number();
}

bool Waits::run_next() {
    {
        const std::lock_guard lock(mutex_);
        has_news_ = false;
    }
    watch_caller();
    return errors_->ok() && (deliver_result() || send_item());
}

bool Waits::deliver_result() {
    std::unique_lock lock(mutex_);
    const auto next =
        std::ranges::find_if(ready_, [this](uint64_t number) MOTET_UNANALYZED { return awaited_.contains(number); });
    if (next == ready_.end()) {
        return false;
    }
    const Awaited awaited = std::move(awaited_.extract(*next).mapped());
    ready_.erase(next);
    lock.unlock();
    awaited.request->deliver([&](Result<Value *> result) {
        Status failure = result.status();
        awaited.then(std::move(result));
        errors_->note(awaited.request->is_caught() ? Status() : std::move(failure));
    });
    return true;
}

// No other thread changes an item that waits.
MOTET_UNANALYZED bool Waits::send_item() {
    std::unique_lock lock(mutex_);
    if (!item_ || (writable_ && !writable_->done())) {
        return false;
    }
    lock.unlock();
    const Ptr<Future> waited = std::exchange(writable_, nullptr);
    const Code sent =
        waited && !waited->status().ok()
            ? waited->status().code()
            : Call::of(caller_.get())->send(item_->type, bytes_in(item_->payload), actor_.get(), item_->trace);
    if (sent != Code::OK) {
        sent == Code::QUEUE_FULL ? watch(writable_, Call::Until::writable) : void(errors_->note(Status(sent)));
        return false;
    }
    lock.lock();
    const Resume then = std::move(item_->then);
    item_.reset();
    lock.unlock();
    then ? then(Code::OK) : void();
    return true;
}

void Waits::watch(Ptr<Future> &future, Call::Until until) {
    Result<Ptr<Future>> begun = Future::change_of(*caller_, until);
    if (errors_->note(std::move(begun.status())) == Code::OK) {
        future = std::move(begun.value());
        future->then([self = shared_from_this()](Future &) {
            std::unique_lock lock(self->mutex_);
            self->wake(lock);
        });
    }
}

// A method is interrupted only if it asks for that.
void Waits::watch_caller() {
    if (const std::lock_guard lock(mutex_); !on_abandon_ || !Call::of(caller_.get())) {
        return;
    }
    if (!caller_left_) {
        watch(caller_left_, Call::Until::ended);
    }
    if (caller_left_ && caller_left_->done()) {
        errors_->note(Status(caller_left_->status().code()));
    }
}

Ptr<Future> Waits::next_change() {
    const Ptr<Future> change = Future::pending(actor_->system());
    std::unique_lock lock(mutex_);
    change_ = change;
    if (has_news_ || !ready_.empty() || (item_ && !writable_)) {
        wake(lock);
    }
    return change;
}

// A call that is deferred stays so, and keeps its argument, because the program must still finish it.
void Waits::abandon(const Status &why) {
    std::unique_lock lock(mutex_);
    if (std::exchange(is_abandoned_, true)) {
        return;
    }
    change_ = nullptr;
    const std::map<uint64_t, Awaited> awaited = std::exchange(awaited_, {});
    const std::optional<Item> item = std::exchange(item_, std::nullopt);
    lock.unlock();
    for (const Ptr<Future> &future : {std::exchange(writable_, nullptr), std::exchange(caller_left_, nullptr)}) {
        future ? future->cancel() : void();
    }
    for (const auto &[number, each] : awaited) {
        each.request->abort(why);
        each.request->deliver(each.then);
    }
    if (item && item->then) {
        item->then(why.code());
    }
    lock.lock();
    const Resume on_abandon = on_abandon_;  // the functions above may have finished the call
    lock.unlock();
    on_abandon ? on_abandon(why.code()) : void();
}

}  // namespace motet::classes
