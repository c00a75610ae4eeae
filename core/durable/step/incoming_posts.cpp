#include "core/durable/step/incoming_posts.h"

#include "core/call/deferral.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/system.h"

namespace motet::durable {

// While the store is away, the posts whose callers have given up must not fill the memory, and crowd out new ones.
void IncomingPosts::drop_ended() {
    for (;;) {
        std::unique_lock lock(mutex_);
        if (state_ != State::open || waiting_.empty() || !is_ended_ask(*waiting_.front())) {
            return;
        }
        Envelope *const post = waiting_.pop_front();
        queue_.add_incoming(-size_of(*post));
        lock.unlock();
        skip_ask(actor_, post, Call::of(post->sender())->status());
    }
}

bool IncomingPosts::add(Envelope *post) {
    constexpr int64_t kMaxOfNode = int64_t{256} << 20;
    drop_ended();
    std::unique_lock lock(mutex_);
    if (state_ != State::open) {
        return false;
    }
    if (queue_.add_incoming(size_of(*post)) > kMaxOfNode) {
        queue_.add_incoming(-size_of(*post));
        lock.unlock();
        actor_.system().dead_letters().take(post, Code::QUEUE_FULL, actor_, 0,
                                            "256 MiB of posts already wait for the store of its node; repeat it later");
        return true;
    }
    waiting_.push_back(post);
    const bool is_first = !std::exchange(is_announced_, true);
    lock.unlock();
    if (is_first) {
        queue_.push({Request::Kind::posts, Ptr<Cell>(&actor_)});
    }
    return true;
}

bool IncomingPosts::finish(bool can_be_stored) {
    const std::lock_guard lock(mutex_);
    const bool may_end = taken_ == 0 && (waiting_.empty() || !can_be_stored);
    state_ = std::max(state_, may_end ? State::finished : State::finishing);
    return state_ >= State::finished;
}

void IncomingPosts::close() {
    EnvelopeList reversed;
    {
        const std::lock_guard lock(mutex_);
        state_ = State::closed;
        while (Envelope *post = waiting_.pop_front()) {
            queue_.add_incoming(-size_of(*post));
            reversed.push_front(post);
        }
    }
    while (Envelope *post = reversed.pop_front()) {
        actor_.inbox().put_back(post);
    }
}

bool IncomingPosts::is_empty() const {
    const std::lock_guard lock(mutex_);
    return taken_ == 0 && waiting_.empty();
}

void IncomingPosts::set_expected(bool is_expected) {
    if (is_expected) {
        ++confirmed_;
    } else if (const uint32_t all = confirmed_.load(); arrived_.exchange(all) != all) {
        actor_.wake();
    }
}

int64_t IncomingPosts::count_in(int64_t line) const {
    const std::lock_guard lock(mutex_);
    const auto found = lines_.find(line);
    return found == lines_.end() ? 0 : found->second;
}

bool IncomingPosts::await_empty(int64_t line) {
    const std::lock_guard lock(mutex_);
    const bool is_empty = !lines_.contains(line);
    awaits_line_ = awaits_line_ || !is_empty;
    return is_empty;
}

void IncomingPosts::set_count(int64_t line, int64_t count) {
    std::unique_lock lock(mutex_);
    count > 0 ? void(lines_[line] = count) : void(lines_.erase(line));
    has_lines_.store(!lines_.empty());
    const bool wakes = count == 0 && std::exchange(awaits_line_, false);
    lock.unlock();
    if (wakes) {
        actor_.wake();
    }
}

void IncomingPosts::set_counts(std::map<int64_t, int64_t> by_line) {
    std::unique_lock lock(mutex_);
    lines_ = std::move(by_line);
    lock.unlock();
    set_count(0, 0);  // no line has this number
}

bool IncomingPosts::has_more() {
    const std::lock_guard lock(mutex_);
    is_announced_ = !waiting_.empty();
    return is_announced_;
}

OwnedEnvelope IncomingPosts::take() {
    const std::lock_guard lock(mutex_);
    OwnedEnvelope post(state_ < State::finished ? waiting_.pop_front() : nullptr);
    is_announced_ = post != nullptr;
    taken_ += post ? 1 : 0;
    return post;
}

void IncomingPosts::end_taken(int64_t size) {
    queue_.add_incoming(-size);
    std::unique_lock lock(mutex_);
    const bool is_awaited = --taken_ == 0 && state_ == State::finishing;
    lock.unlock();
    if (is_awaited) {
        actor_.wake();
    }
}

void IncomingPosts::confirm(OwnedEnvelope post) {
    constexpr uint8_t kNoFields[] = {0x80};
    if (post->sender()) {
        hold(post->sender())->deliver(Envelope::certain(types::posted, kNoFields, &actor_, post->trace()));
    }
    release(std::move(post));
}

void IncomingPosts::release(OwnedEnvelope post) { end_taken(size_of(*post)); }

// A dead letter says that the post has no effect, so a caller must not get one for a post that may be stored.
void IncomingPosts::refuse(OwnedEnvelope post, Code code, std::string_view why) {
    const int64_t size = size_of(*post);
    if (code != Code::OUTCOME_UNKNOWN) {
        actor_.system().dead_letters().take(post.release(), code, actor_, 0, why);
    } else if (!Ask::fail(post->sender(), post->trace(), code, std::string(why), &actor_)) {
        actor_.system().dead_letters().take(post.release(), Code::STOPPED, actor_, 0, why);
    }
    end_taken(size);
}

void IncomingPosts::refuse(OwnedEnvelope post, const Status &why) {
    is_deferral(why) && defer_call(*post, why, actor_) ? release(std::move(post))
                                                       : refuse(std::move(post), why.code(), why.message());
}

void IncomingPosts::put_back(OwnedEnvelope post) {
    std::unique_lock lock(mutex_);
    if (state_ == State::closed) {
        lock.unlock();
        return refuse(std::move(post), Code::STOPPED, {});
    }
    waiting_.push_front(post.release());
    const bool is_first = !std::exchange(is_announced_, true);
    lock.unlock();
    if (is_first) {
        queue_.push({Request::Kind::posts, Ptr<Cell>(&actor_)});
    }
    end_taken(0);
}

}  // namespace motet::durable
