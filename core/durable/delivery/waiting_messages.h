// WaitingMessages adds up the survey of a node's partitions, for the metrics and the console.
// Knows: when a backlog is a problem. Must never know: the store, how a problem is shown.
#pragma once

#include <map>

#include "core/durable/report/store_report.h"
#include "core/durable/step/layout.h"
#include "core/store/store.h"

namespace motet::durable {

// Returns a sentence about the messages of the group of `oldest`. about_path: follows the name of that group.
std::string describe_waiting(int64_t count, const ActorId &oldest, Nanos age, const char *about_path = "");

class WaitingMessages {
  public:
    void add(const Layout &layout, const store::Waiting &partition, store::Millis now);
    void write_to(StoreReport &report) const;

  private:
    struct OfPath {
        int64_t count = 0;
        int64_t size = 0;
        Nanos age = -1;  // this and the following: of the oldest message
        std::string key;
        std::string error;
        bool awaits_release = false;
    };

    std::map<std::string, OfPath> paths_;
};

}  // namespace motet::durable
