// HostedPartition is one partition of this node, as the Writer sees it: its claim, its actors, and which of them have
// stored messages in memory. The store is never asked for the messages of such a key, so none is handled twice or out
// of order. Knows: when to read, and what. Must never know: the store, other partitions.
#pragma once

#include "core/features/durable/durable_actor.h"

namespace motet::durable {

class HostedPartition {
  public:
    explicit HostedPartition(std::shared_ptr<Partition> of) : partition(std::move(of)) {}

    const std::shared_ptr<Partition> partition;
    std::optional<store::Claim> claim;
    Nanos claim_at = 0;              // the earliest time for the next one
    Ptr<Cell> parent;                // see Request::Kind::host
    std::deque<Ptr<Cell>> unloaded;  // actors that wait for their states

    void open(const Ptr<Cell> &actor);
    void close(const Cell &actor, Nanos now);

    // Returns whether no actor of it runs, or will.
    bool is_over() const { return actors_.empty() && (!parent || parent->stopped()); }

    // Gives up the claim; see DurableActor::lose(). ends: the actors stop, and do not restart.
    void lose(Code code, const std::string &why, bool ends);

    // Stops the actors that must move to another node, but would first wait for their states.
    void release_unloaded();

    // Notes a step that is stored.
    void confirmed(Cell &actor, const Step &step, Now now);

    // Makes it read at this time, in addition to each second.
    void read_at(Nanos time) { reads_.insert(time); }
    Nanos next_read() const { return reads_.empty() || !claim ? INT64_MAX : *reads_.begin(); }

    // begin_read() returns the request, and deliver() takes its result. REQUIRES: it has a claim.
    store::Read::Partition begin_read(int32_t most, Nanos now);
    void deliver(std::vector<store::Message> messages, Nanos now);

    size_t bytes() const { return bytes_; }  // of the stored messages in memory

  private:
    struct Busy {
        std::list<store::Message> waiting;  // for the start of the actor
        size_t bytes = 0;
        Nanos until = 0;  // the end of that wait, or of the pause after a failure
    };

    DurableActor *find(const std::string &key) const;
    void pause(const std::string &key, Nanos until);

    std::unordered_map<std::string, Ptr<Cell>> actors_;
    std::map<std::string, Busy> busy_;
    size_t bytes_ = 0;
    std::set<Nanos> reads_;
};

}  // namespace motet::durable
