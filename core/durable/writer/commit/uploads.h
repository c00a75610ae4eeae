// Uploads sends large states to the store as jobs, before their steps enter a batch. Writing megabytes takes far longer
// than a commit, and all other actors of the node would wait for that. The commit then only names the upload. So steps
// are still committed one batch at a time, and an upload that fails costs nothing but time.
// Knows: which actors wait for it. Must never know: claims, batches.
#pragma once

#include <unordered_map>

#include "core/durable/writer/hosted/round.h"

namespace motet::durable {

class Uploads {
  public:
    // on_ready gets the steps back, in their order.
    Uploads(const store::Store &store, std::function<void(Request)> on_ready)
        : is_possible_(store.takes_uploads()), on_ready_(std::move(on_ready)) {}

    // Takes a step with a large state, and each later one of the same actor, to keep their order. Returns false if it
    // leaves the step to the caller.
    bool take(Request &step);

    // Adds the next job, unless one is under way.
    void send(Round &round);

  private:
    const bool is_possible_;
    const std::function<void(Request)> on_ready_;
    std::deque<Request> steps_;
    std::unordered_map<const Cell *, int32_t> away_;  // how many of them each actor has
    UnderWay job_;
    Nanos clean_at_ = INT64_MAX;
};

}  // namespace motet::durable
