// Readers answers the questions that need rows or states from the store: the reads of steps, and the asks of followers.
// Like a load, each request presents its claims and the last commit.
// Knows: what can be read now, and how much at once. Must never know: how steps are committed.
#pragma once

#include "core/durable/writer/hosted/round.h"

namespace motet::durable {

class Readers {
  public:
    void take(Request &request, Hosted &hosted, Nanos now);
    void confirmed(PartitionWriter &hosted, const std::string &key, const Step &step, store::LastCommit commit);
    void tick(PartitionWriter &hosted, Nanos now);

    // Answers what needs no request, and adds jobs for the rest.
    void serve(Round &round);

    // Returns when serve() can do what it has left, unless an answer comes before.
    Nanos next_time() const;

    void add_waits(std::vector<StoreReport::TableWait> &waits) const;

  private:
    struct Work;

    // A table that another session has locked. Each attempt takes a connection for a moment, so its reads pause.
    struct Locked {
        store::ActorId actor;
        Nanos since = 0;
        Nanos until = 0;
    };

    bool is_locked(const store::Table &table, Nanos now) const;
    void add_reads(Round &round, Work &work, size_t most);
    void add_followers(Round &round, Work &work, size_t most);
    void scan(Round &round, const std::shared_ptr<Work> &work);
    void take_rows(Round &round, Work &work, const store::Scan &request, std::span<store::FoundRows> found);
    void load_states(Round &round, const std::shared_ptr<Work> &work);

    UnderWay jobs_;
    std::map<std::string, Locked> locked_;  // by name
    Nanos served_at_ = 0;
    std::list<Request> reads_;
    std::set<PartitionId> followed_;  // whose followers have work
    uint64_t turn_ = 0;
    bool has_more_ = false;
};

}  // namespace motet::durable
