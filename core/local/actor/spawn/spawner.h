// Spawner creates the actors of a system. It completes their props from the registered types and the deployments, and
// passes them to their SpawnStrategy.
//
// Knows: props, cells. Must never know: the work of a strategy.
#pragma once

#include <string>

#include "core/local/actor/props.h"
#include "core/local/actor/spawn/actor_types.h"
#include "core/local/actor/spawn/deployment.h"
#include "core/local/actor/spawn/modules.h"

namespace motet {

class Dispatcher;

class Spawner {
  public:
    Spawner(System &system, Modules modules) : system_(system), modules_(modules) {}

    // Reads the deployments of the configuration, and rejects those that can never work. Errors: UNKNOWN_SETTING,
    // BAD_VALUE.
    Status read_deployments();

    ActorTypes &types() { return types_; }

    // Creates an actor below parent. Deployed properties replace those of the props. An actor that is not named gets a
    // generated name. Errors: those of its strategy, and of create().
    Result<Ptr<Cell>> spawn(Cell &parent, Ptr<const Props> props, const std::string &name, bool named);

    // Creates an actor of exactly these props, and ignores their strategies before a stage. Errors: the same.
    Result<Ptr<Cell>> spawn_from(SpawnStage first, Cell &parent, Ptr<const Props> props, ActorName name);

    // Creates one cell of exactly these props, and ignores all strategies. Errors: INVALID (no behavior), BAD_NAME,
    // ALREADY_EXISTS, BAD_VALUE (no such dispatcher or mailbox), STOPPED (the parent stops), CLOSED.
    // fields: for its first instance; see HandoverState.
    Result<Ptr<Cell>> create(Cell &parent, Ptr<const Props> props, ActorName name, std::string fields = {}) noexcept;

    // Releases the dispatcher of an actor that has terminated. cell is nullptr if the actor could not be created.
    void release(const Props &props, Dispatcher &dispatcher, const Cell *cell);

  private:
    Result<Ptr<const Props>> deployed(const Cell &parent, const std::string &name, Ptr<const Props> props) const;

    System &system_;
    const Modules modules_;
    ActorTypes types_;
    Deployments deployments_;
};

}  // namespace motet
