// InboxMover turns the rows that applications insert into the inbox into posts. The node that has partition 0 of a
// class does that for the class, if any release opens it to SQL. docs/internals/store.md explains why no fence is
// needed. Knows: when to look for rows. Must never know: what a row says, the kind of store.
#pragma once

#include "core/durable/writer/hosted/round.h"
#include "core/store/inbox.h"

namespace motet::durable {

class InboxMover {
  public:
    // wake is called for each partition that has got posts.
    InboxMover(System &system, WriterQueue &queue, StoreReport &report, std::function<void(PartitionId)> wake)
        : system_(system), queue_(queue), report_(report), wake_(std::move(wake)) {}

    // Adds a job if one is due.
    void move(Round &round);

    // A node that has no such class is never woken for it.
    Nanos next_time() const { return has_classes_ && !moves_.any() ? due_ : INT64_MAX; }

  private:
    bool is_open(const Layout &layout) const;
    void take(const store::InboxMove &asked, std::span<const store::Moved> all, Nanos begin);

    System &system_;
    WriterQueue &queue_;
    StoreReport &report_;
    const std::function<void(PartitionId)> wake_;
    UnderWay moves_;
    bool has_classes_ = false;
    Nanos due_ = 0;
    std::map<std::string, std::vector<store::Portion>> background_;  // of each class, while their posts may wait
};

}  // namespace motet::durable
