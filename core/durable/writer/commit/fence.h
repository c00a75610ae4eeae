// Fence has what the requests of a node present to the store: the claims of its partitions, and the number of its last
// commit. If the store has another owner or number, it finds out what that means. A claim that an operator has
// suspended is resumed, and any other is lost. docs/internals/store.md explains why that is safe.
// Knows: the last commit, and why a claim ends. Must never know: batches, which partitions to claim.
#pragma once

#include "core/durable/writer/hosted/partitions.h"
#include "core/durable/writer/upkeep/table_upkeep.h"

namespace motet::durable {

class Fence {
  public:
    Fence(System &system, store::StoreCommits &store, StoreReport &report, Partitions &partitions, TableUpkeep &upkeep);

    // Returns the name of this node in claims and heartbeats.
    const std::string &node() const { return node_; }

    const store::LastCommit &last() const { return last_; }

    // Notes that the store has the next commit.
    void advance(Nanos now);

    // Notes that a seal has given the writer this name.
    void rename(int64_t writer);

    // Counts the seals, and the claims that were resumed. Either outdates the jobs that are under way.
    const uint64_t &repairs() const { return repairs_; }

    // Writes these claims, which are sorted. The caller gives them to their partitions.
    Status claim(std::span<const store::Claim> claims, Nanos now);

    // Follows a query that has found another owner for one of these claims, or another last commit.
    Status recheck(std::span<const store::Claim> claims, Nanos now);

    // Resumes or loses each claim for which a check has found another owner. REQUIRES: no batch is open.
    Status meet_owners(std::span<const store::Claim> own, std::span<const store::Claim> stored, Nanos now);

    // Gives up all claims, because the store has gone back. lost: what it lacks, for the operator. code: for the
    // callers of the unconfirmed steps.
    void lose_all(const std::string &lost, Code code, Nanos now);

    // Returns that text after a check that has found another last commit.
    std::string describe_lost_commits(const store::Checked &found, Nanos now) const;

    // Gives up all claims and the last commit, because the outcome of a request cannot be found out. The new claims
    // fence that request, if it is still on its way.
    void begin_anew(const std::string &why);

  private:
    Result<bool> resume(PartitionWriter &hosted, Nanos now);
    void lose(PartitionWriter &hosted, const store::Claim &found, Nanos now);

    System &system_;
    store::StoreCommits &store_;
    StoreReport &report_;
    Partitions &partitions_;
    TableUpkeep &upkeep_;
    const std::string node_;
    store::LastCommit last_;
    Nanos last_at_ = 0;
    uint64_t repairs_ = 0;
};

}  // namespace motet::durable
