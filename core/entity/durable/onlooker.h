// Onlooker looks at the store when the writer of its node cannot. If the writer waits, it finds out which session
// blocks it. If the node has no writer, because it hosts nothing durable, it surveys the store in its place. Only the
// first member does that. Each look has a thread and a connection of its own, which end with it.
// Knows: when a look is worth a connection. Must never know: the kind of store, claims.
#pragma once

#include <functional>
#include <mutex>
#include <thread>

#include "core/entity/writer/surveyor.h"

namespace motet::durable {

class Onlooker {
  public:
    // Returns another connection to the store, which is not open yet.
    using Connect = std::function<std::unique_ptr<store::Store>()>;

    Onlooker(System &system, WriterQueue &queue, Connect connect)
        : system_(system), connect_(std::move(connect)), surveyor_(system, queue) {}
    ~Onlooker() { close(); }

    // Takes the report of the writer, which has no name if there is none, and adds its problems with what the last look
    // has found. Begins the next look if that is due. It does not block.
    void tick(const StoreReport &of_writer, std::vector<Problem> &problems);

    void close();

  private:
    bool is_first_member() const;
    void begin(void (Onlooker::*look)(store::Store &));
    void find_blockers(store::Store &store);
    void survey(store::Store &store);

    System &system_;
    const Connect connect_;
    Surveyor surveyor_;  // only for the look that runs
    const Nanos started_at_ = system_.clock().mono();

    std::mutex mutex_;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::thread thread_ MOTET_GUARDED_BY(mutex_);
    std::shared_ptr<store::Store> store_ MOTET_GUARDED_BY(mutex_);  // while a look runs
    Nanos blockers_at_ MOTET_GUARDED_BY(mutex_) = 0;                // this and the next: of the next look
    Nanos survey_at_ MOTET_GUARDED_BY(mutex_) = 0;
    std::vector<store::Holder> blockers_ MOTET_GUARDED_BY(mutex_);
    Nanos blockers_seen_at_ MOTET_GUARDED_BY(mutex_) = 0;
    StoreReport surveyed_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
