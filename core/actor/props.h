// Props describe an actor: how its behavior is made, who runs it, what happens when it fails.
// Knows: the description. Must never know: running actors.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/actor/name.h"
#include "core/actor/supervisor.h"
#include "core/base/block_pool.h"
#include "core/base/clock.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/message/address.h"
#include "core/message/message.h"

namespace motet {

class Cell;
class Context;
class PolledDispatcher;
struct Props;

// What an actor does with its messages. One instance serves one actor between two restarts.
class Behavior : public Pooled {
  public:
    virtual ~Behavior() = default;

    // OK: handled. UNHANDLED: not known here. Anything else: failed.
    virtual Code receive(Context &context, const Envelope &envelope) = 0;

    // Whether it handles a PoisonPill itself, because it stands for another actor.
    virtual bool takes_poison() const { return false; }
};

using BehaviorFactory = std::function<Result<std::unique_ptr<Behavior>>(Context &)>;

// Who follows what one instance of an actor does, wherever its handlers run. core/route implements it.
class Attendant : public Pooled {
  public:
    virtual ~Attendant() = default;

    // The instance is about to handle a message.
    virtual void begins(const Envelope &envelope) = 0;

    // It has handled it, with this outcome, which supervision has yet to look at.
    virtual void ended(const Envelope &envelope, Code code) = 0;
};

// Where messages to an actor go instead of its own mailbox; core/route implements it. Called on the senders' threads.
class Routing {
  public:
    virtual ~Routing() = default;

    // Whether messages of this type go there.
    virtual bool routes(TypeId type) const = 0;

    // Takes the envelope.
    virtual Code route(Envelope *envelope, Cell &router) = 0;

    // The actor has stopped: lets go of whom it sent to.
    virtual void close(Cell &router) = 0;
};

// How an actor comes to be that is more than one cell: a router with its routees. core/route implements it.
class Spawner {
  public:
    virtual ~Spawner() = default;

    // Creates the actor below parent, of props that have this spawner. Errors: those of System::spawn().
    virtual Result<Ptr<Cell>> spawn(Cell &parent, const Props &props, ActorName name) const = 0;
};

// An actor of which the cluster has a fixed number, spread over its members.
struct PartitionSettings {
    int count = 0;     // 0: it is none
    std::string key;   // the field of a message that tells which of them it is for
    std::string role;  // they are on members with this role; empty: on any
    bool entities = false;
    Nanos passivate_after = 0;  // after which the actor of a key ends; 0: never
};

struct Props final : RefCounted {
    Props();
    ~Props() override;

    // Actors keep the props they were made of; who goes on changing them does so in a copy.
    Ptr<Props> copy() const;

    // For an actor that makes others of these, as a router does, and what those are made of. What another language
    // keeps under the number of these is the maker's; what its children escalate restarts it, as often as they may be.
    Ptr<Props> for_maker() const;
    Ptr<Props> for_made() const;

    // In a cache line that stays the same while the references change.
    alignas(64) BehaviorFactory make_behavior;                         // none for an actor of a polled dispatcher
    std::function<std::unique_ptr<Attendant>(Cell &)> make_attendant;  // none: nobody follows it
    std::function<std::unique_ptr<Routing>()> make_routing;            // none: it handles its messages itself
    std::shared_ptr<const Spawner> spawner;                            // none: it is one cell
    std::string dispatcher = "default";
    std::string mailbox;           // a configured name; empty: the default
    int64_t mailbox_capacity = 0;  // above 0: instead of what is configured
    Supervision supervision;
    int64_t stash_capacity = 0;     // above 0: instead of what is configured
    std::function<bool()> may_act;  // asked before each message, which waits until it may; none: always

    std::string type;                                       // what it is called, where it is made by name
    std::shared_ptr<const std::vector<uint8_t>> arguments;  // what it is made with, MessagePack; none: nothing
    std::optional<Address> node;                            // where it is created; none: here

    bool singleton = false;      // its cluster has one, on the oldest member with the role below
    std::string singleton_role;  // empty: any
    PartitionSettings partitions;

    Ptr<PolledDispatcher> polled;  // who runs it, instead of `dispatcher`; or whose props a router was made of
    uint64_t polled_number = 0;    // what its messages are labelled with there; 0: given to each actor
    uint64_t polled_props = 0;     // of who was made by another actor: the number of that; 0: made by its type

    // Whether another language runs its handlers.
    bool run_elsewhere() const { return polled && !make_behavior; }

    // Whether another language makes any number of actors of these, by the name of their type or as routees.
    bool made_elsewhere() const { return polled && polled_number == 0; }
};

}  // namespace motet
