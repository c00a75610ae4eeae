#include "core/features/router/race.h"

#include "core/local/message/signals.h"

namespace motet {

Race::Race(Envelope *question, std::vector<Ref> routees, Nanos within, Nanos interval, Ref router)
    : router_(std::move(router)), system_(router_->system()), question_(question), routees_(std::move(routees)),
      interval_(interval), deadline_(system_.clock().now().mono + within), asked_(interval > 0 ? 0 : routees_.size()),
      waiting_(asked_) {}

Code Race::start(Envelope *question, std::vector<Ref> routees, Nanos within, Nanos interval, Ref router) {
    const auto race = Ptr<Race>::adopt(new Race(question, std::move(routees), within, interval, std::move(router)));
    if (interval > 0) {
        race->ask_next();
        return Code::OK;
    }
    for (const Ref &routee : race->routees_) {
        race->ask(routee);
    }
    return Code::OK;
}

// An ask that is known only by its path has no deadline to inherit.
Code Race::broadcast(Envelope *question, std::vector<Ref> routees, Ref router) {
    const Nanos within = Call::of(question->sender()) ? kMaxDelay : 600 * kSecond;
    const auto race = Ptr<Race>::adopt(new Race(question, std::move(routees), within, 0, std::move(router)));
    race->is_broadcast_ = true;
    for (const Ref &routee : race->routees_) {
        race->ask(routee);
    }
    return Code::OK;
}

void Race::fail(const Envelope &question, Code code, std::string_view text, const ActorRef &router) {
    if (!question.sender()) {
        return;
    }
    if (Envelope *failure = Envelope::make(types::failure, encode_failure(code, text), &router, question.trace())) {
        hold(question.sender())->deliver(failure);
    }
}

Nanos Race::left() const { return deadline_ - system_.clock().now().mono; }

void Race::ask(const Ref &routee) {
    Result<Ptr<Ask>> asked = Ask::send(
        system_, *routee, question_->message(),
        AskOptions(std::max<Nanos>(left(), 1), question_->sender()).without_caller(), question_->trace(),
        [race = Ptr<Race>(this)](Status status, Envelope *answer) { race->ended(std::move(status), answer); });
    if (!asked.ok()) {
        ended(std::move(asked.status()), nullptr);
    } else if (is_broadcast_) {
        std::unique_lock lock(mutex_);
        if (!over_) {
            asks_.push_back(asked.value());
            return;
        }
        lock.unlock();
        asked.value()->drop();
    }
}

// For tail-chopping: asks the next routee, and starts the timer for the one after it.
void Race::ask_next() {
    const Ref *routee;
    {
        std::lock_guard lock(mutex_);
        if (over_ || asked_ == routees_.size() || left() <= 0) {
            return;
        }
        routee = &routees_[asked_++];
        ++waiting_;
        if (asked_ < routees_.size()) {
            set_timer(interval_);
        }
    }
    ask(*routee);
}

void Race::set_timer(Nanos delay) {
    auto work = [](RefCounted &race, int64_t, uint64_t) { static_cast<Race &>(race).ask_next(); };
    system_.timers().schedule(timer_, delay, {work, Ptr<RefCounted>(this)});
}

// A routee has replied, or will not reply. The caller may retry only if no routee has begun the message, so a retriable
// failure never replaces another kind.
void Race::ended(Status status, Envelope *answer) {
    bool first = false;
    bool failed = false;
    std::vector<Ptr<Ask>> others;
    {
        std::lock_guard lock(mutex_);
        --waiting_;
        const bool last = waiting_ == 0 && (asked_ == routees_.size() || left() <= 0);
        first = !over_ && answer;
        failed = !over_ && !answer && last;
        over_ = over_ || first || failed;
        if (!answer && (failure_ == Code::OK || code_retriable(failure_) || !code_retriable(status.code()))) {
            failure_ = status.code();
            failure_text_ = status.message();
        }
        if (failed) {
            status = Status(failure_, failure_text_);
        }
        if (over_) {
            others.swap(asks_);
        }
        bool pending = (over_ || (!answer && asked_ < routees_.size())) && system_.timers().cancel(timer_);
        if (!over_ && pending) {
            set_timer(0);  // not directly, because many failures at once would need a deep stack
        }
    }
    for (const Ptr<Ask> &other : others) {
        other->drop();
    }
    if (first) {
        if (question_->sender()) {
            hold(question_->sender())->deliver(answer);
        } else {
            system_.dead_letters().take(answer, Code::STOPPED, "no receiver");
        }
    } else if (answer) {
        answer->destroy();
    } else if (failed && is_broadcast_) {
        fail(*question_, status.code(), status.message(), *router_);
    } else if (failed) {
        fail(*question_, status.code(),
             router_->public_path() + ": none of its " + std::to_string(routees_.size()) +
                 " routees has answered; the last: " + status.message(),
             *router_);
    }
}

}  // namespace motet
