// LoadMeter measures the metrics of the engine: cpu, memory and waiting.
// Knows: the files of the operating system, the actors of this node. Must never know: other nodes.
#pragma once

#include "core/features/load/load_protocol.h"
#include "core/local/actor/system.h"

namespace motet {

class LoadMeter {
  public:
    static bool measures(std::string_view metric) {
        return metric == "cpu" || metric == "memory" || metric == "waiting";
    }

    // Returns the present metrics. cpu is for the time since the last call. A simulated node has only waiting, because
    // the machine is not part of the simulation.
    LoadMetrics measure(System &system);

  private:
    uint64_t busy_ticks_ = 0;
    uint64_t all_ticks_ = 0;
};

}  // namespace motet
