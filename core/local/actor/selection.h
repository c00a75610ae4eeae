// Selection is the ref of a path, and not of an actor: each message goes to the actors that match it at that time. An
// exact path keeps its actor until that stops, so it needs no search for each message.
// Knows: the elements of a path. Must never know: other nodes, which look up their own actors.
#pragma once

#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/path.h"

namespace motet {

class Selection final : public ActorRef {
  public:
    Selection(System &system, std::vector<std::string> elements, uint64_t incarnation);
    ~Selection() override;

    // Returns nullptr unless the ref is that of an exact path.
    static const Selection *of_exact_path(const ActorRef *ref);

    // System::resolve() returns the present actor of a path. Returns the ref that a program gets instead, which follows
    // a path without an incarnation to its later actors.
    static Ref follow(Ref resolved, const ActorPath &path);

    // Return the actor of this node that a ref stands for; none if there is none. For an exact path, that is its
    // present actor, or else the last one that it has seen. The second function does not search for a new one.
    static Ptr<Cell> actor_of(ActorRef &ref);
    static Ptr<Cell> last_actor_of(ActorRef &ref);

    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    Code check_room(Room &room) MOTET_OUTWARD override;
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override;
    System &system() const override { return *system_; }
    std::string path() const override;
    uint64_t incarnation() const override { return incarnation_; }

    // Return the actors of this node that match now.
    std::vector<Ref> receivers() const;
    static std::vector<Ref> lookup(System &system, const std::vector<std::string> &elements);

  private:
    Ptr<Cell> last_actor() const;
    Ptr<Cell> present_actor() const;  // REQUIRES: the path is exact

    Ptr<System> system_;
    const std::vector<std::string> elements_;
    const uint64_t incarnation_;  // 0: any
    const Ptr<const Hop> hop_;    // none for an exact path, which has only the intended receiver
    mutable SpinLock lock_;
    mutable Ptr<Cell> actor_ MOTET_GUARDED_BY(lock_);
};

}  // namespace motet
