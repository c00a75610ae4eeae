// Cell is one local actor, as a ref to which any thread can send. It stays a valid ref after the actor has stopped.
//
// It holds the parts of the actor: Inbox, TreeNode, Watches and ActorState. The dispatcher gives it turns (turn.h), in
// which it takes messages (next_message.h), changes its state (lifecycle_driver.h), and finally ends (terminate.h).
//
// Invariants:
//  1. At most one thread has a turn of a cell at a time. Only that thread uses its ActorState.
//  2. The mailbox decides which thread must schedule the cell. A thread that has made it idle must no longer touch it.
//  3. System messages are processed before the next message of a user.
//  4. The family of its parent holds a cell until it has terminated. So a scheduled cell is alive.
//
// Knows: its parts, and where a message goes. Must never know: nodes, the wire, languages.
#pragma once

#include <string>
#include <typeinfo>

#include "core/base/ref_bank.h"
#include "core/local/actor/actor_state.h"
#include "core/local/actor/lifecycle/tree_node.h"
#include "core/local/actor/lifecycle/watches.h"
#include "core/local/actor/mailbox/inbox.h"
#include "core/local/actor/polled/polled_actor.h"
#include "core/local/actor/props.h"
#include "core/local/dispatch/dispatcher.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Cell final : public ActorRef, public Runnable, public Pooled {
  public:
    // The caller adds the cell to the family of its parent, and then calls start(). If another language runs the actor,
    // dispatcher is its PolledActor, which the cell then owns.
    Cell(System &system, Cell *parent, ActorName name, const Props &props, Dispatcher &dispatcher,
         const MailboxSettings &mailbox);
    ~Cell() override;

    // Returns the cell if the ref is an actor of this process, and nullptr otherwise.
    static Cell *from(ActorRef *ref) {
        return ref && typeid(*ref) == typeid(Cell) ? static_cast<Cell *>(ref) : nullptr;  // faster than a dynamic_cast
    }

    // Schedules the first turn. The factory and pre-start belong to the CurrentTrace of the caller.
    void start();

    // ---- From any thread

    // ActorRef
    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    Code tell(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) MOTET_OUTWARD override;
    Code check_room(Room &room) MOTET_OUTWARD override;
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override;
    std::string path() const override;
    std::string lasting_path() const override;
    uint64_t incarnation() const override { return incarnation_; }
    System &system() const override { return system_; }

    // Takes a message that a full mailbox must not refuse, such as the tick of a timer. It is dropped if the actor has
    // stopped.
    void deliver_unbounded(Envelope *envelope);

    // Call it after a message has left one of the queues of the actor. It tells the senders that wait for room.
    void report_room() {
        if (state_.is_awaited()) [[unlikely]] {
            wake_senders();
        }
    }

    // Makes sure that the actor gets a turn, after work was put beside its mailbox.
    void wake();

    // Starts or ends a death watch by this actor.
    void watch(ActorRef &target);
    void unwatch(ActorRef &target);

    Cell *parent() const { return tree_.parent(); }
    std::string name() const { return tree_.name().text(); }
    const Family &children() const { return tree_.children(); }
    TreeNode &tree() { return tree_; }
    const TreeNode &tree() const { return tree_; }
    Inbox &inbox() { return inbox_; }
    const Inbox &inbox() const { return inbox_; }
    LazyWatches &watches() { return watches_; }
    Dispatcher &dispatcher() const { return dispatcher_; }
    const Props &props() const { return *props_; }  // until it has terminated

    // Returns nullptr unless another language runs its handlers.
    PolledActor *polled() const { return inbox_.is_polled() ? static_cast<PolledActor *>(&dispatcher_) : nullptr; }

    // Where messages go instead of the mailbox; mostly nullptr.
    Routing *routing() const { return inbox_.is_diverted() ? state_.cold_if_any()->routing.get() : nullptr; }
    LockedMailbox *locked_mailbox() const {
        return inbox_.is_diverted() ? state_.cold_if_any()->locked_mailbox.get() : nullptr;
    }

    // Returns nullptr unless it is an actor of the engine that passes messages on.
    Forwarding *forwarding() const { return inbox_.is_diverted() ? state_.cold_if_any()->forwarding.get() : nullptr; }

    // Each is mostly nullptr; see gates.h. An entity with a plain mailbox obeys the input gate of its parent.
    InputGate *input_gate() const {
        const Cell *holder = inbox_.is_diverted() ? this : inbox_.is_entity() ? parent() : nullptr;
        return holder ? holder->state_.cold_if_any()->gates.input.get() : nullptr;
    }
    OutputGate *output_gate() const {
        return inbox_.is_diverted() ? state_.cold_if_any()->gates.output.get() : nullptr;
    }
    bool allows_handlers() const { return !input_gate() || input_gate()->allows_handlers(); }

    bool is_proxy() const { return inbox_.is_diverted() && state_.cold_if_any()->is_proxy; }

    // Returns nullptr unless it is the instance of an entity.
    EntityGroup *entity_group() const {
        return inbox_.is_entity() ? parent()->state_.cold_if_any()->entities.get() : nullptr;
    }

    bool stopped() const { return inbox_.mailbox().closed(); }

    // ---- In a turn of the actor. After stopped(), any thread can read its state

    // Runnable
    bool run(int throughput) noexcept override;

    ActorState &state() { return state_; }
    const ActorState &state() const { return state_; }

    // These are created at their first use.
    ActorTimers &timers();
    Continuations &continuations();
    Stash &stash();
    const Ptr<const Hop> &hop();  // the actor as a hop of the messages that it forwards

    // Props can hold refs to this cell, so a terminated actor must not keep them.
    void release_props() { props_.reset(); }

  private:
    void wake_senders();

    // The first cache line ends in the middle of the mailbox, and has all that senders use. The second has what a turn
    // writes. The third rarely changes.
    Dispatcher &dispatcher_;
    Inbox inbox_;
    System &system_;
    ActorState state_;
    TreeNode tree_;
    const uint64_t incarnation_;
    BankedPtr<const Props> props_;
    LazyWatches watches_;
};

static_assert(sizeof(Cell) <= 192, "an idle actor is small: three cache lines");

// Returns nullptr unless the children of the actor are entities.
inline EntityGroup *entities_below(const Cell &cell) {
    return cell.inbox().is_diverted() ? cell.state().cold_if_any()->entities.get() : nullptr;
}

// Returns whether an actor is a descendant of another one. actor can be nullptr.
bool is_below(const Cell &ancestor, const Cell *actor);

// For the parent of an entity. Cell::deliver() sends the messages of a program through the lasting reference of the
// entity, because this instance may be about to end. This puts a message into the mailbox of the instance.
Code deliver_to_instance(Cell &instance, Envelope *envelope) MOTET_OUTWARD;

// Returns how many messages an actor can stash.
int64_t stash_capacity_of(const Cell &cell);

// Describes the failure that has stopped an actor; empty if there was none. REQUIRES: stopped(), or a turn.
std::string_view end_reason_of(const Cell &cell);

// Returns whether an actor, or the one with its path on another node, is among the known hops of a message.
bool is_among_hops(const Cell &cell, const Envelope &message);

}  // namespace motet
