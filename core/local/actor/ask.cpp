#include "core/local/actor/ask.h"

#include <algorithm>

#include "core/local/actor/name.h"
#include "core/local/actor/path.h"
#include "core/local/message/signals.h"

namespace motet {

Ask::Ask(System &system, Kind kind, ActorRef &target, TypeId type, Nanos timeout, AskDone done)
    : system_(&system), incarnation_(system.secret_number()), name_(system.asks().next_name()), kind_(kind),
      target_(&target), type_(type), timeout_(timeout), done_(std::move(done)) {
    if (kind == Kind::question) {
        await_answer();
    }
}

Result<Ptr<Ask>> Ask::send(System &system, ActorRef &target, TypeId type, Bytes payload, Nanos timeout,
                           const TraceContext &trace, AskDone done) {
    auto ask = Ptr<Ask>::adopt(new Ask(system, Kind::question, target, type, timeout, std::move(done)));
    Envelope *question = Envelope::make(type, payload, ask.get(), trace);
    return begin(std::move(ask), question);
}

Result<Ptr<Ask>> Ask::send(System &system, ActorRef &target, Message &message, Nanos timeout, const TraceContext &trace,
                           AskDone done) {
    auto ask = Ptr<Ask>::adopt(new Ask(system, Kind::question, target, message.type(), timeout, std::move(done)));
    Envelope *question = Envelope::share(message, ask.get(), trace);
    return begin(std::move(ask), question);
}

Result<Ptr<Ask>> Ask::adopt(System &system, ActorRef &target, TypeId type, Nanos timeout, Nanos elapsed, AskDone done) {
    auto ask = Ptr<Ask>::adopt(new Ask(system, Kind::question, target, type, timeout, std::move(done)));
    ask->add_holder();
    if (Status refused = ask->open(elapsed); !refused.ok()) {
        return refused;
    }
    if (elapsed >= timeout) {  // a late reply must not overtake the timer
        ask->expire();
    }
    return ask;
}

Result<Ptr<Ask>> Ask::stop(System &system, ActorRef &target, TypeId type, Bytes payload, Nanos timeout,
                           const TraceContext &trace, AskDone done) {
    Result<ActorPath> path = ActorPath::parse(target.path());
    if (path.ok() && !path.value().exact()) {
        return Status(Code::INVALID, "path " + target.path() + " may mean several actors: name one to be stopped");
    }
    auto ask = Ptr<Ask>::adopt(new Ask(system, Kind::stop, target, type, timeout, std::move(done)));
    return begin(std::move(ask), Envelope::make(type, payload, nullptr, trace));
}

bool Ask::fail(const ActorRef *asker, const TraceContext &trace, Code code, std::string_view text, const ActorRef *by) {
    if (!asker || !asker->is_ask()) {
        return false;
    }
    if (Envelope *failure = Envelope::make(types::failure, encode_failure(code, text), by, trace)) {
        hold(asker)->deliver(failure);
    }
    return true;
}

// Makes the ask known to its system, and starts its timer.
Status Ask::open(Nanos elapsed) {
    if (timeout_ <= 0 || timeout_ > kMaxDelay) {
        return Status(Code::INVALID, "the timeout of an ask is above 0 and at most " + std::to_string(kMaxDelay) +
                                         " ns (146 years), not " + std::to_string(timeout_) + " ns");
    }
    if (Status refused = system_->asks().add(*this); !refused.ok()) {
        return refused;
    }
    std::lock_guard lock(mutex_);
    auto expire = [](RefCounted &object, int64_t, uint64_t) { static_cast<Ask &>(object).expire(); };
    system_->timers().schedule(timer_, std::max<Nanos>(timeout_ - elapsed, 1), {expire, Ptr<RefCounted>(this)});
    return {};
}

// Sends the message. It is nullptr if there was no memory for it.
Result<Ptr<Ask>> Ask::begin(Ptr<Ask> ask, Envelope *question) {
    if (!question) {
        return Status(Code::NO_MEMORY, "memory for an ask of " + ask->target_->path());
    }
    std::unique_ptr<Envelope, void (*)(Envelope *)> held(question, [](Envelope *left) { left->destroy(); });
    if (Status refused = ask->open(0); !refused.ok()) {
        return refused;
    }
    Ref target = ask->target_;
    if (ask->kind_ == Kind::stop) {
        ask->watch(SystemKind::watch, question->trace());
        if (ask->ended()) {  // it has stopped already
            return ask;
        }
    }
    Code sent = target->deliver(held.release());
    if (sent != Code::OK) {
        std::string text;
        (void)if_memory_allows([&] { text = "ask to " + target->path() + ": " + code_text(sent); });
        ask->end(Status(sent, std::move(text)), nullptr);
    }
    return ask;
}

bool Ask::ended() {
    std::lock_guard lock(mutex_);
    return !done_;
}

AskDone Ask::take_done() {
    AskDone done;
    {
        std::lock_guard lock(mutex_);
        done = std::exchange(done_, nullptr);
        system_->timers().cancel(timer_);
    }
    if (done && kind_ == Kind::question) {
        answered();
    }
    if (done) {
        system_->asks().remove(*this);
    }
    return done;
}

// Starts or ends the watch of the actor that must stop.
void Ask::watch(SystemKind change, const TraceContext &trace) {
    target_->deliver_system(SystemMessage::certain({.kind = change, .subject = hold(this), .trace = trace}));
}

void Ask::expire() {
    std::string text;
    (void)if_memory_allows([&] {
        const char *name = system_->types().name(type_);
        const std::string message = name ? name : "unknown";
        const std::string time = std::to_string(timeout_ / kMillisecond) + " ms";
        text = kind_ == Kind::stop ? target_->path() + " had not stopped " + time + " after it was sent " + message
                                   : "ask of " + message + " to " + target_->path() + ": no answer within " + time;
    });
    end(Status(Code::TIMEOUT, std::move(text)), nullptr);
}

void Ask::end(Status status, Envelope *envelope) {
    AskDone done = take_done();
    if (done) {
        if (kind_ == Kind::stop && !envelope) {
            watch(SystemKind::unwatch);
        }
        done(std::move(status), envelope);
    } else if (envelope && kind_ == Kind::stop) {
        envelope->destroy();  // a late notice of an end is not a lost message
    } else if (envelope) {
        system_->dead_letters().take(envelope, Code::STOPPED, *this);
    }
}

void Ask::sent_to(const RefCounted &node, uint64_t time, SharedIo *input) {
    std::lock_guard lock(mutex_);
    if (done_) {
        sent_.push_back({Ptr<const RefCounted>(&node), time, input});
    }
}

Ptr<SharedIo> Ask::input() {
    std::lock_guard lock(mutex_);
    return Ptr<SharedIo>(sent_.empty() ? nullptr : sent_.back().input);
}

void Ask::node_lost(const RefCounted &node, uint64_t time, const std::string &reason) {
    size_t lost;
    {
        std::lock_guard lock(mutex_);
        lost = std::erase_if(sent_, [&](const Sent &sent) { return sent.node.get() == &node && sent.time <= time; });
    }
    for (; lost > 0; --lost) {
        if (remove_holder() == 0) {
            std::string text;
            (void)if_memory_allows([&] { text = "ask to " + target_->path() + ": " + reason; });
            end(Status(Code::UNREACHABLE, std::move(text)), nullptr);
            return;
        }
    }
}

void Ask::cancel() {
    if (take_done() && kind_ == Kind::stop) {
        watch(SystemKind::unwatch);
    }
}

static Status closed() { return Status(Code::CLOSED, "the system was closed before an answer came"); }

Code Ask::deliver(Envelope *envelope) {
    AskDone done = kind_ == Kind::question ? take_done() : nullptr;
    if (!done) {
        return system_->dead_letters().take(envelope, Code::STOPPED, *this);
    }
    if (envelope->type() == types::failure) {
        Status failure = patiently([&] { return decode_failure(envelope->payload()); });
        if (failure.code() == Code::STOPPED && system_->guardians().closing()) {
            failure = patiently(closed);
        }
        envelope->destroy();
        done(std::move(failure), nullptr);
    } else {
        done({}, envelope);
    }
    return Code::OK;
}

void Ask::deliver_system(SystemMessage *message) {
    if (message->kind == SystemKind::stop) {  // the system closes
        end(patiently(closed), nullptr);
    } else if (message->kind == SystemKind::terminated && kind_ == Kind::stop) {
        Envelope *stopped = patiently([&] {
            return Envelope::certain(types::stopped,
                                     encode_terminated(message->existence_confirmed, message->address_terminated),
                                     message->subject.get(), message->trace);
        });
        end(Status(), stopped);
    } else if (message->kind == SystemKind::watch) {
        message->subject->deliver_system(SystemMessage::certain({SystemKind::terminated, hold(this)}));
    }
    delete message;
}

std::string Ask::local_path() const { return "/temp/" + generated_name(name_); }

std::string Ask::path() const { return system_->address().text() + local_path(); }

}  // namespace motet
