// PartitionHost keeps the partitions of this node: it creates their proxies, and records which ones run here or have
// messages waiting here, so that a handover or a leave can wait for them. A singleton is a single partition.
// If the node has lost its quorum lease, and other nodes may be taking over, this class cancels the handlers that still
// run for them. While it only misses the database, they run to their end.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string_view>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/extensions.h"
#include "core/sharding/partition/entity_route.h"
#include "core/sharding/partition/report.h"
#include "core/sharding/placement/allocator.h"
#include "core/sharding/placement/ended_paths.h"
#include "core/sharding/placement/families.h"

namespace motet {

class PartitionHost final : public Extension {
  public:
    // on_lingering: see note_lingering(). Errors: those of System::spawn().
    static Result<Ptr<PartitionHost>> create(Ptr<System> system, Ptr<Cluster> cluster,
                                             std::function<void()> on_lingering);

    // Creates the proxies of this node for some partitions, or for a singleton if their count is 0. route: of entities.
    // Errors: those of Families::check() and Spawner::create().
    Result<Ptr<Cell>> spawn(const PartitionSettings &layout, Cell &parent, const Props &props, ActorName name,
                            Ptr<EntityRoute> route = nullptr);

    // Returns nullptr after the close.
    Ptr<Cluster> cluster();

    // While this object exists, a singleton or partition runs here, or this node has other work for it.
    class Hold {
      public:
        Hold(Ptr<PartitionHost> all, Ptr<LocalPartition> local, bool others_wait)
            : all_(std::move(all)), partition_(std::move(local)), others_wait_(others_wait) {}
        ~Hold() { all_->let_go(*this); }
        Hold(const Hold &) = delete;
        Hold &operator=(const Hold &) = delete;

        LocalPartition &partition() const { return *partition_; }
        uint64_t term = 0;  // of a running one; see Term

        // Returns whether no other node may start it while this object exists.
        bool others_wait() const { return others_wait_; }

      private:
        const Ptr<PartitionHost> all_;
        const Ptr<LocalPartition> partition_;
        const bool others_wait_;
    };

    // One starts here. Returns nullptr if this node leaves or recovers.
    std::unique_ptr<Hold> begin(Ptr<LocalPartition> local);

    // This node must not leave yet, usually because messages wait. others_wait: these are older than those that wait on
    // other nodes.
    std::unique_ptr<Hold> wait(Ptr<LocalPartition> local, bool others_wait);

    // This node leaves, so none starts from now on. now: the running ones end after their present message. Calls
    // none_left once, when no Hold is left.
    void leave(bool now, std::function<void()> none_left);

    // Calls done once, when the last one here has stopped. If leave() has not been called, it does so at once.
    void await_actors(std::function<void()> done);

    // A partition that should move still serves its keys here, so a leave must give it more time. Call it often.
    void note_lingering() const { on_lingering_(); }

    // What keeps this node from being empty after an operator has drained it.
    struct Remainder {
        size_t moving = 0;              // partitions and singletons
        std::set<std::string> staying;  // the paths that no other member can take
    };
    Remainder remainder();

    // Returns whether leave() was called with now = true.
    bool hurries() const { return hurries_.load(std::memory_order_relaxed); }

    // Returns whether messages wait on this node for one of these partitions to start, unless its owner is unreachable.
    bool has_backlog(const std::string &path);

    // Returns why this node has no share of some partitions; see Handover.
    std::string mismatch();

    // See partition_reports().
    std::vector<PartitionsReport> reports(Nanos now);

    // Returns why messages wait on this node for one partition; empty: none do.
    std::string explain_partition(const std::string &path, size_t number);

    std::string explain_wait(const std::string &path, bool in_detail) override;

    // Releases the system, which owns this object, and the cluster.
    void close(Nanos) override;

  private:
    PartitionHost(Ptr<System> system, Ptr<Cluster> cluster, std::function<void()> on_lingering)
        : on_lingering_(std::move(on_lingering)), system_(std::move(system)), cluster_(std::move(cluster)) {}

    struct Spawned {
        Ptr<Cell> actor;
        Ptr<Allocator> allocator;
        int64_t count = 0;
    };

    Status make_room(Cluster &cluster, const std::string &path);
    void remember(Spawned spawned);
    void let_go(const Hold &one);
    void watch_right() MOTET_REQUIRES(mutex_);
    std::optional<Handover::Kept> still_has(std::string_view path, std::string_view state);

    const std::function<void()> on_lingering_;
    std::atomic<bool> hurries_{false};
    Families families_;
    EndedPaths ended_;
    std::mutex mutex_;
    Ptr<System> system_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cluster> cluster_ MOTET_GUARDED_BY(mutex_);
    Ptr<Handover> handover_ MOTET_GUARDED_BY(mutex_);
    std::vector<Spawned> spawned_ MOTET_GUARDED_BY(mutex_);
    std::set<const Hold *> running_ MOTET_GUARDED_BY(mutex_);
    std::set<const Hold *> waiting_ MOTET_GUARDED_BY(mutex_);
    bool leaving_ MOTET_GUARDED_BY(mutex_) = false;
    std::vector<std::function<void()>> none_left_ MOTET_GUARDED_BY(mutex_);
    std::function<void()> none_runs_ MOTET_GUARDED_BY(mutex_);
    bool has_canceled_ MOTET_GUARDED_BY(mutex_) = false;  // at the last check of watch_right()
    Timer right_timer_ MOTET_GUARDED_BY(mutex_);          // while some run
};

}  // namespace motet
