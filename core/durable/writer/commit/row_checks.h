// RowChecks holds back a step that has replaced rows without reading them, until it is known that these had no value in
// a field that this release lacks; see RowsRef::put(). The later steps of its actor wait behind it.
#pragma once

#include <functional>
#include <map>

#include "core/durable/step/writer_queue.h"

namespace motet::durable {

class RowChecks {
  public:
    // Returns true if it has taken the step.
    bool take(Request &step);

    bool is_empty() const { return held_.empty(); }

    // Passes on the steps that may be stored. give_up gets one that may not, once it is the oldest of its actor.
    void review(const std::function<void(Request)> &pass, const std::function<void(Request, const Status &)> &give_up);

  private:
    std::map<const Cell *, std::deque<Request>> held_;
    std::vector<const Cell *> order_;  // of their arrival, since that of addresses would differ in each simulation
};

}  // namespace motet::durable
