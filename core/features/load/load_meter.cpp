#include "core/features/load/load_meter.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "core/base/machine.h"
#include "core/local/actor/cell.h"

namespace motet {

static int64_t percent_of(uint64_t part, uint64_t whole) {
    return whole == 0 ? 0 : static_cast<int64_t>(std::min(part, whole) * 100 / whole);
}

static int64_t count_waiting(System &system) {
    int64_t waiting = 0;
    for (std::vector<Ptr<Cell>> left = {system.user_guardian()}; !left.empty();) {
        const Ptr<Cell> actor = std::move(left.back());
        left.pop_back();
        if (actor) {
            waiting += system.monitor().top_actors().waiting(*actor);
            for (Ptr<Cell> &child : actor->children().all()) {
                left.push_back(std::move(child));
            }
        }
    }
    return waiting;
}

// Returns the larger of two shares: of the machine that is used, and of the limit of the process that it uses.
static int64_t measure_memory() {
    uint64_t total = 0;
    uint64_t available = 0;
    std::ifstream machine("/proc/meminfo");
    std::string name;
    for (uint64_t value = 0; available == 0 && machine >> name >> value; machine.ignore(8, '\n')) {
        total = name == "MemTotal:" ? value : total;
        available = name == "MemAvailable:" ? value : available;
    }
    uint64_t mapped = 0;
    uint64_t resident = 0;
    std::ifstream("/proc/self/statm") >> mapped >> resident;
    return std::max(percent_of(total - std::min(available, total), total),
                    percent_of(resident * static_cast<uint64_t>(sysconf(_SC_PAGESIZE)), memory_limit()));
}

LoadMetrics LoadMeter::measure(System &system) {
    LoadMetrics metrics = {{"waiting", count_waiting(system)}};
    if (system.driver()) {
        return metrics;
    }
    metrics["memory"] = measure_memory();
    uint64_t busy = 0;
    uint64_t all = 0;
    std::ifstream times("/proc/stat");  // "cpu user nice system idle iowait irq softirq steal"
    times.ignore(3);
    uint64_t ticks = 0;
    for (int column = 0; column < 8 && times >> ticks; ++column) {
        all += ticks;
        busy += column == 3 || column == 4 ? 0 : ticks;
    }
    if (all > all_ticks_) {
        metrics["cpu"] = percent_of(busy - std::min(busy, busy_ticks_), all - all_ticks_);
        busy_ticks_ = busy;
        all_ticks_ = all;
    }
    return metrics;
}

}  // namespace motet
