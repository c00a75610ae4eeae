// TaskReport turns the surveys of the tasks into what operators see.
// Knows: how the queue of each kind has changed. Must never know: the store.
#pragma once

#include <map>
#include <span>

#include "core/durable/report/store_report.h"
#include "core/store/store.h"

namespace motet::durable {

// Tasks are there to wait for a free place, and can take long. So they are a problem only if no node takes them, if
// they keep failing or are parked, or if their queue keeps growing.
class TaskReport {
  public:
    // It adds to StoreReport::waiting, and so follows WaitingMessages::write_to().
    void add(std::span<const store::TasksOfKind> kinds, store::Millis now, StoreReport &report);

  private:
    struct Queue {
        store::Millis counted_at = 0;
        int64_t count = 0;
        int rises = 0;                  // periods in a row in which it has grown
        store::Millis first_due = 0;    // of its oldest task
        store::Millis first_since = 0;  // that task has been the first since then
        store::Millis idle_since = 0;   // the same, and no survey has seen one run
    };

    static Queue advance(Queue queue, const store::TasksOfKind &kind, store::Millis now);
    static std::optional<Problem> judge(const Queue &queue, const store::TasksOfKind &kind, store::Millis now);

    std::map<std::string, Queue> queues_;  // by kind
};

}  // namespace motet::durable
