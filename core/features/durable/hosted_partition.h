// HostedPartition is one partition of this node, as the Writer sees it: its claim, its actors, the posts that they get
// from outside, and the Deliveries of their stored messages.
// Knows: what the partition adds to a batch beside the steps. Must never know: the store, other partitions.
#pragma once

#include "core/features/durable/deliveries.h"

namespace motet::durable {

class HostedPartition {
  public:
    explicit HostedPartition(std::shared_ptr<Partition> of) : partition(std::move(of)) {}
    HostedPartition(const HostedPartition &) = delete;

    const std::shared_ptr<Partition> partition;
    std::optional<store::Claim> claim;
    std::optional<Deliveries> deliveries;  // while it has the claim
    Nanos claim_at = 0;                    // the earliest time for the next one
    Ptr<Cell> parent;                      // see Request::Kind::host
    std::deque<Ptr<Cell>> unloaded;        // actors that wait for their states
    std::deque<Ptr<Cell>> posting;         // actors with IncomingPosts
    int64_t queue_size = 0;                // of a work queue: its last survey, and the changes that are known since

    void open(const Ptr<Cell> &actor);
    void close(const Cell &actor);

    // Returns whether no actor of it runs, or will.
    bool is_over() const;

    void claimed(System &system, store::Claim stored);

    // Gives up the claim; see DurableActor::lose(). ends: the actors stop, and do not restart.
    void lose(Code code, const std::string &why, bool ends);

    // Stops the actors that must move to another node, but would first wait for their states.
    void release_unloaded();

    // Makes it read at once, if it has a claim.
    void wake();

    // ---- Its part of a batch

    bool has_changes() const { return deliveries && (!posting.empty() || deliveries->has_changes()); }

    // Adds its changes, with posts of about this size. Returns false if there were none after all. The batch then ends
    // with confirm_changes(), with lose(), or with undo_changes() if it is not stored.
    bool add_changes(System &system, store::Batch &batch, int64_t bytes);
    void confirm_changes();
    void undo_changes();

    // Answers the posts that have found their receiver full. One that repeats a stored post must still succeed, or its
    // caller would take that for refused. remembers: as Store::remembers() for its path.
    bool has_refused() const { return !refused_.empty(); }
    Status answer_refused(const std::function<Result<std::vector<bool>>(std::span<const std::string>)> &remembers);

    // Notes a step that is stored.
    void confirmed(Cell &actor, const Step &step, Now now);

  private:
    int64_t add_post(System &system, const Ptr<Cell> &cell, OwnedEnvelope &post, store::Batch &batch);

    Deliveries::Actors actors_;
    std::vector<store::Attempt> unrecorded_;  // from the loss of a claim until the next one

    struct Taken {
        Ptr<Cell> actor;
        OwnedEnvelope post;
        std::string once;  // of one that is refused
    };
    std::list<Taken> posts_;  // of the open batch
    std::list<Taken> refused_;
};

}  // namespace motet::durable
