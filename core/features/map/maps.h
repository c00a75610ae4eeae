// Maps is the state that the replicated maps of a node share. It makes a close wait for them, and keeps what they lose.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/extensions.h"

namespace motet {

struct MapReport {
    uint64_t entries = 0;
    uint64_t size = 0;  // bytes
    uint64_t peers = 0;
    uint64_t unconfirmed = 0;  // puts whose caller waits for the other copies
};

// All functions can be called from any thread.
class Maps final : public Extension {
  public:
    // Surround each attempt to create a map. map: nullptr if the attempt has failed.
    void begin_spawn();
    void end_spawn(Cell *map);

    // Returns whether an actor is a map. Waits for spawns on other threads, which may have just created it.
    bool is_map(const Cell &actor);

    // When a shutdown waits for a map, the map gets a Check with a payload. It answers with release_hold().
    void release_hold(const Cell &map) MOTET_OUTWARD;
    void remove(const Cell &map) MOTET_OUTWARD;

    // Each map sets its report once a second. report() returns their sums by the group of the maps.
    void set_report(const Cell &map, MapReport latest);
    std::map<std::string, MapReport> report() const;

    // A shutdown also waits from each begin_sending() to its end_sending(). loss: the result of the close, unless it
    // has an error already.
    void begin_sending();
    void end_sending(Status loss) MOTET_OUTWARD;
    Status losses() const;

    // Extension
    Status start(System &system) override;
    void drain(std::shared_ptr<void> hold) override;
    void close(Nanos most) override;

  private:
    struct Running {
        Ptr<Cell> cell;
        std::optional<std::shared_ptr<void>> hold = {};
        MapReport latest = {};
    };
    using Table = std::map<uint64_t, Running>;  // by incarnation

    void add(Cell &map);

    System *system_ = nullptr;
    mutable std::mutex mutex_;
    std::condition_variable sent_;
    std::condition_variable spawned_;
    size_t spawning_ MOTET_GUARDED_BY(mutex_) = 0;
    Table running_ MOTET_GUARDED_BY(mutex_);
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    size_t sending_ MOTET_GUARDED_BY(mutex_) = 0;
    std::vector<std::shared_ptr<void>> holds_ MOTET_GUARDED_BY(mutex_);  // until nothing is sent
    Status loss_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
