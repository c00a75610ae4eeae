#include "core/actor/polled_dispatcher.h"

#include <algorithm>

#include "core/actor/actor_timers.h"
#include "core/actor/ask.h"
#include "core/actor/cell.h"
#include "core/actor/lifecycle_driver.h"
#include "core/actor/polled_claim.h"
#include "core/actor/polled_turn.h"
#include "core/actor/process_span.h"
#include "core/actor/stash.h"
#include "core/actor/system.h"

namespace motet {

static constexpr size_t kClaim = 64;  // messages of one actor in one batch
static constexpr const char *kClosed = "its dispatcher is closed";

PolledDispatcher::PolledDispatcher(System &system) : system_(&system), queue_(system.driver(), system.uid()) {}

PolledDispatcher::~PolledDispatcher() {
    for (Reply &reply : replies_) {
        if (reply.envelope) {
            reply.envelope->destroy();
        }
    }
}

void PolledDispatcher::schedule(Runnable *runnable) {
    if (!queue_.offer(runnable)) {
        system_->dispatchers().internal().schedule(runnable);  // the actor only has to stop
    }
}

bool PolledDispatcher::shut_down(Nanos) {
    close();
    return true;
}

void PolledDispatcher::close() {
    std::unordered_map<uint64_t, OpenTurn> turns;
    std::vector<Ptr<Cell>> cells;
    std::unordered_map<uint64_t, Answered> requests;
    {
        std::lock_guard lock(mutex_);
        closed_ = true;
        turns.swap(turns_);
        requests.swap(requests_);
        for (auto &[number, cell] : cells_) {
            cells.push_back(cell);
        }
    }
    queue_.shut_down();
    for (auto &[number, turn] : turns) {
        complete_polled_turn(*turn.cell, INT64_MAX, Code::OK, {});
    }
    while (Runnable *left = queue_.take()) {
        if (left != &replies_ready_) {
            system_->dispatchers().internal().schedule(left);
        }
    }
    for (const Ptr<Cell> &cell : cells) {
        cell->deliver_system(new SystemMessage{SystemKind::stop, {}});
    }
    for (const auto &[number, answered] : requests) {
        answered(Status(Code::CLOSED, kClosed));
    }
}

std::vector<uint64_t> PolledDispatcher::occupations() const {
    std::vector<std::pair<Nanos, uint64_t>> claims;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[number, turn] : turns_) {
            const PolledClaim &claim = turn.cell->claim();
            claims.emplace_back(claim.begun_at(), occupation_of(*turn.cell, *claim.at(0)));
        }
    }
    std::sort(claims.rbegin(), claims.rend());
    std::vector<uint64_t> occupations;
    for (const auto &[since, what] : claims) {
        occupations.push_back(what);
    }
    return occupations;
}

Status PolledDispatcher::add(Cell &cell) {
    std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the dispatcher of the actor is closed");
    }
    if (!cells_.try_emplace(cell.props().polled_number, Ptr<Cell>(&cell)).second) {
        return Status(Code::INVALID, "actor number " + std::to_string(cell.props().polled_number) +
                                         " belongs to another living actor of the dispatcher");
    }
    return {};
}

void PolledDispatcher::remove(const Cell &cell) {
    const uint64_t number = cell.props().polled_number;
    Ptr<Cell> removed;  // freed after the lock is released
    {
        std::lock_guard lock(mutex_);
        auto found = cells_.find(number);
        if (found != cells_.end() && found->second.get() == &cell) {
            removed = std::move(found->second);
            cells_.erase(found);
        }
    }
    if (removed && !cell.props().run_elsewhere()) {
        patiently([&] { add_reply({DeliveryKind::message, number, {}, nullptr, removed}); });
    }
}

int64_t PolledDispatcher::poll(Batch &batch, int64_t max, Nanos timeout) {
    batch.clear();
    if (max <= 0) {
        return static_cast<int64_t>(Code::INVALID);
    }
    batch.dispatcher_ = Ptr<PolledDispatcher>(this);
    const size_t most = system_->driver() ? 1 : static_cast<size_t>(max);  // so that the seed chooses what comes next
    Nanos deadline = timeout > 0 ? system_->clock().now().mono + timeout : 0;
    for (;;) {
        if (queue_.closed()) {
            return static_cast<int64_t>(Code::CLOSED);
        }
        while (batch.records_.size() < most && batch.arena_.size() < Batch::kMostBytes) {
            Runnable *ready = queue_.take();
            if (!ready) {
                break;
            }
            if (ready == &replies_ready_) {
                add_replies(batch);
            } else {
                add_turn(batch, static_cast<Cell &>(*ready), std::min(kClaim, most - batch.records_.size()));
            }
        }
        if (!batch.records_.empty()) {
            return static_cast<int64_t>(batch.records_.size());
        }
        const Nanos left = timeout > 0 ? std::max<Nanos>(deadline - system_->clock().now().mono, 0) : timeout;
        if (queue_.wait(left) || left == 0) {
            return queue_.closed() ? static_cast<int64_t>(Code::CLOSED) : 0;
        }
    }
}

void PolledDispatcher::add_turn(Batch &batch, Cell &cell, size_t most) {
    Ptr<Cell> held(&cell);
    uint64_t number = cell.props().polled_number;
    const PolledClaim *claim = begin_polled_turn(cell, most);
    if (!claim) {
        return;
    }
    std::unique_ptr<Span> span;
    for (size_t i = 0; i < claim->messages().size(); ++i) {
        const Envelope &envelope = *claim->at(i);
        Delivery &delivery = batch.add(DeliveryKind::message, envelope.type(), envelope.payload());
        delivery.actor = number;
        delivery.sender = envelope.sender();
        delivery.self = &cell;
        delivery.index = static_cast<int32_t>(i);
        if (envelope.sender()) {
            batch.refs_.push_back(hold(envelope.sender()));
        }
        span = process_span(*system_, envelope, cell);
        (span ? span->context : envelope.trace()).to_bytes(delivery.trace);
    }
    batch.refs_.push_back(held);
    batch.actors_.push_back(number);
    std::lock_guard lock(mutex_);
    turns_[number] = {std::move(held), std::move(span)};
}

Code PolledDispatcher::complete(uint64_t actor, int64_t handled, Code code, std::string text) {
    OpenTurn turn;
    {
        std::lock_guard lock(mutex_);
        auto found = turns_.find(actor);
        if (found == turns_.end()) {
            return Code::NOT_FOUND;
        }
        turn = std::move(found->second);
        turns_.erase(found);
    }
    const size_t count = handled < 0 ? 0 : static_cast<size_t>(handled);
    const bool all = !turn.cell->claim().at(code == Code::OK ? count : count + 1);
    if (turn.span && all) {
        system_->recorder().finish(std::move(turn.span), system_->clock().now(), code, text);
    }
    complete_polled_turn(*turn.cell, count, code, text);
    return Code::OK;
}

ActorTimers *PolledDispatcher::timers_of(uint64_t actor) const {
    const auto found = turns_.find(actor);
    return found == turns_.end() ? nullptr : &found->second.cell->timers();
}

// Lifecycle hooks are not cancelled, because an actor that ends may still clean up.
void PolledDispatcher::cancel_unlawful() {
    std::vector<uint64_t> actors;
    {
        std::lock_guard lock(mutex_);
        for (auto &[number, turn] : turns_) {
            const Envelope *first = turn.cell->claim().at(0);
            if (!turn.cancelled && first && !is_lifecycle_signal(first->type()) && !turn.cell->may_act()) {
                turn.cancelled = true;
                actors.push_back(number);
            }
        }
    }
    for (const uint64_t number : actors) {
        add_reply({DeliveryKind::cancel, number, {}, nullptr, nullptr});
    }
}

// Returns false if another handler of the actor runs by now.
bool PolledDispatcher::is_cancelled(uint64_t actor) {
    const std::lock_guard lock(mutex_);
    const auto turn = turns_.find(actor);
    return turn != turns_.end() && turn->second.cancelled;
}

Code PolledDispatcher::unhandled(uint64_t actor, int32_t index, std::string_view why) {
    Ptr<Cell> cell;
    Envelope *letter = nullptr;
    {
        std::lock_guard lock(mutex_);
        auto found = turns_.find(actor);
        const Envelope *envelope =
            found == turns_.end() || index < 0 ? nullptr : found->second.cell->claim().at(static_cast<size_t>(index));
        if (!envelope) {
            return Code::NOT_FOUND;
        }
        if (is_signal(envelope->type()) && why.empty()) {
            return Code::OK;
        }
        cell = found->second.cell;
        letter = envelope->copy();
    }
    if (letter) {  // without the lock: the end of an ask comes back to this dispatcher
        system_->dead_letters().take(letter, Code::UNHANDLED, *cell, 0, why);
    } else {
        system_->dead_letters().count(Code::UNHANDLED, 1);
    }
    return Code::OK;
}

Code PolledDispatcher::stash(uint64_t actor, const ActorRef *sender, TypeId type, Bytes payload,
                             const TraceContext &trace) {
    std::lock_guard lock(mutex_);
    const auto found = turns_.find(actor);
    if (found == turns_.end()) {
        return Code::NOT_FOUND;
    }
    Cell &cell = *found->second.cell;
    Envelope *message = Envelope::make(type, payload, sender, trace);
    const Envelope *handled = cell.claim().at(1) ? nullptr : cell.claim().at(0);
    if (message && handled && handled->type() == type) {  // mostly it is the same message
        message->set_hops(handled->hops());
    }
    return cell.stash().push(message);
}

int64_t PolledDispatcher::unstash_all(uint64_t actor) {
    std::lock_guard lock(mutex_);
    const auto found = turns_.find(actor);
    return found == turns_.end() ? static_cast<int64_t>(Code::NOT_FOUND) : found->second.cell->stash().unstash_all();
}

std::function<void(Status, Envelope *)> PolledDispatcher::reply_to(uint64_t correlation) {
    return [self = Ptr<PolledDispatcher>(this), correlation](Status status, Envelope *envelope) {
        self->add_reply({envelope ? DeliveryKind::reply : DeliveryKind::failure, correlation, std::move(status),
                         envelope, nullptr});
    };
}

Code PolledDispatcher::ask(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, Nanos timeout,
                           const TraceContext &trace) {
    Result<Ptr<Ask>> sent = Ask::send(*system_, target, type, payload, timeout, trace, reply_to(correlation));
    return sent.ok() ? Code::OK : sent.status().code();
}

Code PolledDispatcher::late_reply(const ActorRef *sender, TypeId type, Bytes payload) {
    if (type == types::stopped) {
        return Code::OK;  // a late notice of an end is not a lost message
    }
    Envelope *reply = Envelope::make(type, payload, sender, {});
    if (!reply) {
        return Code::NO_MEMORY;
    }
    system_->dead_letters().take(reply, Code::STOPPED, system_->address().text() + "/temp");
    return Code::OK;
}

Status PolledDispatcher::graceful_stop(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload,
                                       Nanos timeout, const TraceContext &trace) {
    Result<Ptr<Ask>> sent = Ask::stop(*system_, target, type, payload, timeout, trace, reply_to(correlation));
    return sent.ok() ? Status() : std::move(sent.status());
}

void PolledDispatcher::request(DeliveryKind kind, TypeId type, Bytes payload, uint64_t number, Answered answered) {
    {
        std::lock_guard lock(mutex_);
        requests_.emplace(number, std::move(answered));
    }
    Envelope *envelope = patiently([&] { return Envelope::certain(type, payload, nullptr, {}); });
    if (!patiently([&] { return add_reply({kind, number, {}, envelope, nullptr}); })) {
        answer(number, Code::CLOSED, kClosed);
    }
}

Code PolledDispatcher::answer(uint64_t number, Code code, std::string text) {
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

// Returns false if the dispatcher is closed.
bool PolledDispatcher::add_reply(Reply reply) {
    bool closed;
    bool first = false;
    {
        std::lock_guard lock(mutex_);
        closed = closed_;
        if (!closed) {
            first = replies_.empty();
            replies_.push_back(std::move(reply));
        }
    }
    if (closed && reply.envelope) {
        reply.envelope->destroy();
    }
    if (first) {
        queue_.offer(&replies_ready_);
    }
    return !closed;
}

void PolledDispatcher::add_replies(Batch &batch) {
    std::vector<Reply> replies;
    {
        std::lock_guard lock(mutex_);
        replies.swap(replies_);
    }
    for (Reply &reply : replies) {
        if (reply.kind == DeliveryKind::cancel) {
            if (!is_cancelled(reply.number)) {
                continue;
            }
            batch.add(reply.kind, 0, {});
        } else if (reply.envelope) {
            Delivery &delivery = batch.add(reply.kind, reply.envelope->type(), reply.envelope->payload());
            delivery.sender = reply.envelope->sender();
            reply.envelope->trace().to_bytes(delivery.trace);
            if (reply.envelope->sender()) {
                batch.refs_.push_back(hold(reply.envelope->sender()));
            }
            reply.envelope->destroy();
        } else if (reply.router) {
            Delivery &delivery = batch.add(DeliveryKind::message, types::post_stop, {});
            delivery.actor = reply.number;
            delivery.self = reply.router.get();
            batch.refs_.push_back(std::move(reply.router));
            continue;
        } else {  // an ask has failed
            const std::string &text = reply.status.message();
            batch.add(reply.kind, static_cast<TypeId>(reply.status.code()),
                      {reinterpret_cast<const uint8_t *>(text.data()), text.size()});
        }
        batch.records_.back().correlation = reply.number;
    }
}

}  // namespace motet
