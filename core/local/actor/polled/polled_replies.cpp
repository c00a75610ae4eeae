#include "core/local/actor/polled/polled_replies.h"

#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/system.h"

namespace motet {

static constexpr const char *kDispatcherClosed = "its dispatcher is closed";

static bool ends_ask(const PolledReply &reply) {
    return reply.kind == DeliveryKind::reply || reply.kind == DeliveryKind::failure;
}

PolledReplies::~PolledReplies() {
    for (PolledReply &reply : replies_) {
        if (reply.envelope) {
            reply.envelope->destroy();
        }
    }
}

std::function<void(Status, Envelope *)> PolledReplies::reply_to(uint64_t correlation) {
    {
        const std::lock_guard lock(mutex_);
        open_asks_.try_emplace(correlation);
    }
    return PooledFunction([this, owner = Ptr<RefCounted>(&owner_), correlation](Status status, Envelope *envelope) {
        const bool is_reply = envelope || status.ok();
        add({is_reply ? DeliveryKind::reply : DeliveryKind::failure, correlation, std::move(status), envelope});
    });
}

Code PolledReplies::ask(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, const AskOptions &options,
                        const TraceContext &trace) {
    return note_sent(correlation, Ask::send(system_, target, type, payload, options, trace, reply_to(correlation)));
}

Code PolledReplies::stream(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, AskOptions options,
                           const TraceContext &trace) {
    options.on_item = [this, owner = Ptr<RefCounted>(&owner_), correlation](Envelope *item) {
        add({DeliveryKind::item, correlation, {}, item});
    };
    return ask(target, correlation, type, payload, options, trace);
}

Code PolledReplies::wait(const ActorRef &call, uint64_t correlation, Call::Until until) {
    return note_sent(correlation, Ask::wait_for(call, until, reply_to(correlation)));
}

Code PolledReplies::wait_for_room(ActorRef &target, uint64_t correlation, const Room &room, Nanos timeout) {
    return note_sent(correlation, Ask::wait_for_room(target, room, timeout, reply_to(correlation)));
}

void PolledReplies::read(uint64_t correlation, uint64_t count) {
    if (const Ptr<Ask> ask = find(correlation)) {
        ask->read(count);
    }
}

void PolledReplies::cancel(uint64_t correlation) {
    if (const Ptr<Ask> ask = find(correlation)) {
        ask->cancel();
    }
}

Result<Ref> PolledReplies::adopt(ActorRef &target, uint64_t correlation, TypeId type, const AskOptions &options,
                                 Nanos elapsed) {
    Result<Ptr<Ask>> made = Ask::adopt(system_, target, type, options, elapsed, reply_to(correlation));
    return note_sent(correlation, made) == Code::OK ? Result<Ref>(made.value()) : std::move(made.status());
}

Code PolledReplies::late_reply(const ActorRef *sender, TypeId type, Bytes payload) {
    if (type == types::stopped) {
        return Code::OK;  // a late notice of an end is not a lost message
    }
    Envelope *reply = Envelope::make(type, payload, sender, {});
    if (!reply) {
        return Code::NO_MEMORY;
    }
    system_.dead_letters().take(reply, Code::STOPPED, system_.address().text() + "/temp");
    return Code::OK;
}

Status PolledReplies::graceful_stop(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, Nanos timeout,
                                    const TraceContext &trace) {
    Result<Ptr<Ask>> sent = Ask::stop(system_, target, type, payload, timeout, trace, reply_to(correlation));
    return note_sent(correlation, sent) == Code::OK ? Status() : std::move(sent.status());
}

void PolledReplies::request(DeliveryKind kind, uint64_t number, Answered answered) {
    {
        std::lock_guard lock(mutex_);
        requests_.emplace(number, std::move(answered));
    }
    Envelope *envelope = Envelope::certain(0, {}, nullptr, {});
    if (!add({kind, number, {}, envelope})) {
        answer(number, Code::CLOSED, kDispatcherClosed);
    }
}

Code PolledReplies::answer(uint64_t number, Code code, std::string text) {
    decltype(requests_)::node_type request;
    {
        std::lock_guard lock(mutex_);
        request = requests_.extract(number);
    }
    if (!request) {
        return Code::NOT_FOUND;
    }
    request.mapped()(code == Code::OK ? Result<std::string>(std::move(text)) : Status(code, std::move(text)));
    return Code::OK;
}

// The ask can have ended already.
Code PolledReplies::note_sent(uint64_t correlation, const Result<Ptr<Ask>> &sent) {
    const std::lock_guard lock(mutex_);
    const auto open = open_asks_.find(correlation);
    if (open != open_asks_.end() && !sent.ok()) {
        open_asks_.erase(open);
    } else if (open != open_asks_.end() && !closed_) {
        open->second.ask = sent.value();
    }
    return sent.status().code();
}

Ptr<Ask> PolledReplies::find(uint64_t correlation) {
    const std::lock_guard lock(mutex_);
    const auto open = open_asks_.find(correlation);
    return Ptr<Ask>(open == open_asks_.end() ? nullptr : Ask::from(open->second.ask.get()));
}

bool PolledReplies::give_to_waiter(PolledReply &reply) {
    const auto ask = open_asks_.extract(reply.number);
    if (!ask || !ask.mapped().waiter) {
        return false;
    }
    ask.mapped().waiter->reply = std::move(reply);
    ask.mapped().waiter->notify();
    return true;
}

bool PolledReplies::add(PolledReply reply) {
    std::unique_lock lock(mutex_);
    if (closed_) {
        lock.unlock();
        if (reply.envelope) {
            reply.envelope->destroy();
        }
        return false;
    }
    if (ends_ask(reply) && give_to_waiter(reply)) {
        return true;
    }
    replies_.push_back(std::move(reply));
    const bool was_queued = std::exchange(is_queued_, true);
    lock.unlock();
    if (!was_queued) {
        queue_.offer(this);
    }
    return true;
}

std::vector<PolledReply> PolledReplies::take_all() {
    const std::lock_guard lock(mutex_);
    is_queued_ = false;
    return std::exchange(replies_, {});
}

std::optional<PolledReply> PolledReplies::take(uint64_t ask) {
    const auto found = std::find_if(replies_.begin(), replies_.end(),
                                    [ask](const PolledReply &reply) { return ends_ask(reply) && reply.number == ask; });
    if (found == replies_.end()) {
        return std::nullopt;
    }
    PolledReply reply = std::move(*found);
    replies_.erase(found);
    return reply;
}

std::optional<PolledReply> PolledReplies::await(uint64_t ask, Nanos timeout) {
    const Ptr<Ask> sent = find(ask);
    const Ptr<SharedIo> input = sent ? sent->input() : nullptr;
    std::unique_lock lock(mutex_);
    auto open = open_asks_.find(ask);
    if (open == open_asks_.end() || open->second.waiter) {
        return take(ask);
    }
    Waiter waiter;
    open->second.waiter = &waiter;
    const auto ended = [&]() MOTET_REQUIRES(mutex_) { return waiter.reply || closed_; };
    system_.await(lock, waiter.changed, waiter.reader.read_until(lock, input, timeout, ended), ended);
    open = open_asks_.find(ask);
    if (open != open_asks_.end() && open->second.waiter == &waiter) {
        open->second.waiter = nullptr;
    }
    return std::move(waiter.reply);
}

void PolledReplies::close() {
    std::unordered_map<uint64_t, Answered> requests;
    std::vector<Ref> asks;
    {
        const std::lock_guard lock(mutex_);
        closed_ = true;
        requests.swap(requests_);
        for (auto &[ask, open] : open_asks_) {
            if (open.ask) {
                asks.push_back(std::move(open.ask));
            }
            if (open.waiter) {
                open.waiter->notify();
            }
        }
    }
    for (const Ref &ask : asks) {
        Ask::from(ask.get())->cancel();
    }
    for (const auto &[number, answered] : requests) {
        answered(Status(Code::CLOSED, kDispatcherClosed));
    }
}

}  // namespace motet
