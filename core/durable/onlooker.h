// Onlooker looks at the store when the writer of its node cannot. If the writer waits, it finds out which session
// blocks it. If the node has no writer, because it hosts nothing durable, it surveys the store in its place. Only the
// first member does that. The looks run in the pool, since the thread of the writer is blocked or missing.
// Knows: when a look is worth a connection. Must never know: the kind of store, claims.
#pragma once

#include <mutex>

#include "core/durable/writer/upkeep/surveyor.h"

namespace motet::durable {

class Onlooker {
  public:
    // pool: nullptr if it never looks. That must be closed before this object ends.
    Onlooker(System &system, WriterQueue &queue, Pool *pool) : system_(system), pool_(pool), surveyor_(system, queue) {}

    // Takes the report of the writer, which has no name if there is none, and adds its problems with what the last look
    // has found. Begins the next look if that is due. It does not block.
    void tick(const StoreReport &of_writer, std::vector<Problem> &problems);

  private:
    bool is_first_member() const;
    void find_blockers(store::Store &store);
    void survey(store::Store &store);

    System &system_;
    Pool *const pool_;
    UnderWay looks_;
    Surveyor surveyor_;  // only for the look that runs
    const Nanos started_at_ = system_.clock().mono();

    std::mutex mutex_;
    Nanos blockers_at_ MOTET_GUARDED_BY(mutex_) = 0;  // this and the next: of the next look
    Nanos survey_at_ MOTET_GUARDED_BY(mutex_) = 0;
    std::vector<store::Holder> blockers_ MOTET_GUARDED_BY(mutex_);
    Nanos blockers_seen_at_ MOTET_GUARDED_BY(mutex_) = 0;
    StoreReport surveyed_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
