#include "core/local/actor/ask/continuations.h"

#include <cstring>
#include <mutex>
#include <set>

#include "core/base/assertion.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/context.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/run_span.h"

namespace motet {

// The timer for the time limit of a method. It has a lock, because it also sets itself again; see Overruns::review().
class Continuations::Limit final : public RefCounted {
  public:
    explicit Limit(System &system) : system_(system) {}

    // Begins the time of a method. Without an actor, it ends that.
    void set(Cell *actor, TypeId type) {
        Ptr<Cell> former;
        const std::lock_guard lock(mutex_);
        former = std::exchange(actor_, Ptr<Cell>(actor));
        since_ = system_.clock().mono();
        schedule(type, system_.monitor().overruns().limit / 2);
    }

  private:
    void schedule(int64_t type, Nanos delay) MOTET_REQUIRES(mutex_) {
        system_.timers().cancel(timer_);
        ++round_;
        if (actor_) {
            system_.timers().schedule(timer_, delay, {fire, Ptr<RefCounted>(this), type, round_});
        }
    }

    static void fire(RefCounted &object, int64_t type, uint64_t round) {
        auto &self = static_cast<Limit &>(object);
        Ptr<Cell> actor;
        if (const std::lock_guard lock(self.mutex_); self.round_ == round) {
            actor = self.actor_;
        }
        Overruns &overruns = self.system_.monitor().overruns();
        if (actor && self.is_overdue(type, round, Overruns::waits_for_store(*actor))) {
            overruns.cancel(*actor, static_cast<TypeId>(type), true);
        }
    }

    // Sets the timer for the next look, unless it returns true.
    bool is_overdue(int64_t type, uint64_t round, bool is_excused) {
        const std::lock_guard lock(mutex_);
        if (round_ != round) {
            return false;
        }
        const Nanos now = system_.clock().mono();
        since_ = is_excused ? now : since_;
        const Nanos left = system_.monitor().overruns().limit - (now - since_);
        if (left > 0) {
            schedule(type, std::min(left, kSecond));
        }
        return left <= 0;
    }

    System &system_;
    std::mutex mutex_;
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> actor_ MOTET_GUARDED_BY(mutex_);
    Nanos since_ MOTET_GUARDED_BY(mutex_) = 0;
    uint64_t round_ MOTET_GUARDED_BY(mutex_) = 0;
};

Continuations::Continuations(Cell &owner) : owner_(owner) {}
Continuations::~Continuations() = default;

namespace {

// Notifies an actor that a future is complete. It is created in advance, so that a lack of memory cannot prevent this.
struct Waker final : RefCounted {
    Waker(Cell &of, Envelope *with) : owner(&of), tick(with) {}
    ~Waker() override {
        if (tick) {
            tick->destroy();
        }
    }

    const Ptr<Cell> owner;
    Envelope *tick;
};

}  // namespace

Continuations::Entry::~Entry() {
    if (message) {
        message->destroy();
    }
    if (tick) {
        tick->destroy();
    }
}

Code Continuations::add(const Ptr<Future> &future, const Context &context, std::unique_ptr<Continuation> &continuation,
                        bool is_exclusive) {
    const Envelope *handled = context.envelope();
    if (!handled || (is_exclusive && exclusive_)) {
        return Code::INVALID_STATE;
    }
    if (entries_.size() >= kMax) {
        return Code::QUEUE_FULL;
    }
    const uint64_t number = ++last_;
    auto waker = make_counted<Waker>(
        owner_,
        Envelope::make(types::continuation, {reinterpret_cast<const uint8_t *>(&number), sizeof number}, nullptr, {}));
    auto entry = std::make_unique<Entry>();
    entry->message = Envelope::share(handled->message(), handled->sender(), context.trace());
    if (!waker->tick || !entry->message) {
        return Code::NO_MEMORY;
    }
    entry->tick = is_exclusive ? std::exchange(waker->tick, nullptr) : nullptr;
    Future::Use wake = [waker](Future &) {
        waker->tick ? waker->owner->deliver_unbounded(std::exchange(waker->tick, nullptr)) : waker->owner->wake();
    };
    entry->future = future;
    entry->span = span;
    Entry &waiting = *entries_.emplace(number, std::move(entry)).first->second;
    waiting.continuation = std::move(continuation);
    if (is_exclusive) {
        exclusive_ = &waiting;
        owner_.inbox().set_awaits(true);
    }
    if (owner_.output_gate() || (is_exclusive && owner_.props().class_type != 0)) {
        limit(*handled);
    }
    future->then(std::move(wake));
    show_wait();
    return Code::OK;
}

// The time counts from the first wait of a method, or from its last item. An attempt has a limit of its own.
void Continuations::limit(const Envelope &handled) {
    System &system = owner_.system();
    const Call *call = Call::of(handled.sender());
    const Nanos most = system.monitor().overruns().limit;
    if (most == 0 || (limited_at_ >= 0 && !(call && call->last_item_at() > limited_at_)) ||
        (!owner_.output_gate() && is_attempt(handled))) {
        return;
    }
    limited_at_ = system.clock().mono();
    limit_ = limit_ ? limit_ : make_counted<Limit>(system);
    limit_->set(&owner_, handled.type());
}

// Only a wait that keeps the actor from its next message counts as a running handler.
void Continuations::show_wait() {
    const Entry *holding = owner_.output_gate() && !entries_.empty() ? entries_.begin()->second.get() : exclusive_;
    if (holding && owner_.state().tag().is_metered) {
        slot_ = slot_ ? slot_ : make_counted<WaitingHandlers::Slot>();
        slot_->show(owner_, *holding->message, holding->continuation->awaited_ask(*holding->future));
    } else if (slot_) {
        slot_->clear();
    }
}

void Continuations::note_end() {
    show_wait();
    if (limited_at_ >= 0 && (owner_.output_gate() ? entries_.empty() : !exclusive_)) {
        limit_->set(nullptr, 0);
        limited_at_ = -1;
    }
}

Envelope *Continuations::take_exclusive_tick() {
    MOTET_ASSERT(has_exclusive());
    return exclusive_->future->done() ? std::exchange(std::exchange(exclusive_, nullptr)->tick, nullptr) : nullptr;
}

std::unique_ptr<Continuations::Entry> Continuations::take(Envelope *tick) {
    uint64_t number = 0;
    if (tick->payload().size() == sizeof number) {
        std::memcpy(&number, tick->payload().data(), sizeof number);
    }
    tick->destroy();
    auto found = entries_.find(number);
    if (found == entries_.end()) {
        return nullptr;
    }
    std::unique_ptr<Entry> entry = std::move(found->second);
    entries_.erase(found);
    return entry;
}

void Continuations::cancel_all() {
    if (std::exchange(exclusive_, nullptr)) {
        owner_.inbox().set_awaits(false);
    }
    const std::map<uint64_t, std::unique_ptr<Entry>> ended = std::exchange(entries_, {});
    note_end();
    std::set<const Message *> given_up;  // a message can have several continuations
    for (const auto &[number, entry] : ended) {
        entry->future->cancel();
        if (entry->span) {
            entry->span->note_outcome(Code::STOPPED, "its actor was stopped or restarted while it waited");
        }
        const Message *message = &entry->message->message();
        if (given_up.insert(message).second) {
            abandon_handling(owner_, *entry->message);
        }
        const Envelope *unseen = entry->future->done() ? entry->future->reply() : nullptr;
        if (unseen) {
            if (Envelope *reply = Envelope::share(unseen->message(), unseen->sender(), unseen->trace())) {
                owner_.system().dead_letters().take(reply, Code::STOPPED, owner_);
            }
        }
    }
}

}  // namespace motet
