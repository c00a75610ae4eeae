// Selection is the ref of a path with patterns, or of an exact path without an actor. It looks up its receivers for
// each message. Knows: the elements of a path. Must never know: other nodes, which look up their own actors.
#pragma once

#include <string>
#include <vector>

#include "core/local/message/actor_ref.h"

namespace motet {

class Cell;
class System;

class Selection final : public ActorRef {
  public:
    Selection(System &system, std::vector<std::string> elements, uint64_t incarnation);

    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override;
    System &system() const override { return *system_; }
    std::string path() const override;
    uint64_t incarnation() const override { return incarnation_; }

    // Return the actors of this node that match now.
    std::vector<Ref> receivers() const;
    static std::vector<Ref> lookup(System &system, const std::vector<std::string> &elements);

  private:
    Ptr<System> system_;
    const std::vector<std::string> elements_;
    const uint64_t incarnation_;  // 0: any
    const Ptr<const Hop> hop_;    // none for an exact path, which has only the intended receiver
};

}  // namespace motet
