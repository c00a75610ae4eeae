// KitControl executes the commands with which Motet's own tests reach the store of a simulation.
// motet_testkit_control() lists them.
#pragma once

#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/node/simulate/simulation.h"
#include "core/store/memory/memory_store.h"

namespace motet {

class KitControl {
  public:
    explicit KitControl(Simulation &simulation) : simulation_(simulation), database_(*simulation.database) {}

    // has_started: the simulation has had a node.
    Result<std::string> answer(std::string_view line, bool has_started);

  private:
    Result<std::string> run_state(std::string_view line, store::Store &store);
    Status restore();
    Status delay_commits(std::string_view milliseconds);
    Status set_limit(std::string_view words);
    static std::string list_limits();

    Simulation &simulation_;
    store::MemoryDatabase &database_;
    store::MemoryDatabase::Snapshot snapshot_;
    Random nonces_{1};  // so that a seed repeats with the same ids
};

}  // namespace motet
