// QuorumLease is one node's quorum lease: while it is valid, no other side of a split can have taken over the node's
// work.
//
// Every member regularly requests the lease from the first members, its grantors. Each request also acknowledges the
// grantor. A grantor that a quorum has acknowledged recently grants the rest of the duration. This is counted from the
// moment at which the last member of that quorum was known to reach it. Any side that continues after a split has a
// member of every such quorum. So when all members of that side know that a member is removed, its lease expires within
// the duration.
//
// Knows: clocks of this node, and when each member acknowledged it. Must never know: the work, and the node that
// continues it.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "core/base/clock.h"
#include "core/cluster/downing/downing.h"
#include "core/cluster/state/codec.h"
#include "core/cluster/state/convergence.h"

namespace motet {

struct QuorumLeaseSettings {
    Nanos duration = 6 * kSecond;
    Nanos margin = 500 * kMillisecond;  // the longest time of one action, once it was allowed

    // The time from a removal until the work may be taken over. It allows for clocks that run 5 % faster than others.
    Nanos wait() const { return duration + duration / 20 + margin; }
};

class QuorumLease {
  public:
    // max_age: the last confirmation by a quorum is kept younger than this, as it is kept younger than the duration.
    QuorumLease(const QuorumLeaseSettings &settings, const DowningSettings &downing, Nanos max_age = INT64_MAX)
        : settings_(settings), downing_(downing), max_age_(std::min(max_age, settings.duration)) {}

    // Returns the members to ask now. Call it often.
    struct Sending {
        uint64_t to;
        QuorumLeaseRequest body;
    };
    std::vector<Sending> renew(Nanos now, const View &view);

    // The grantor's answer to a request, and the member's handling of that answer.
    QuorumLeaseReply answer(uint64_t from, const QuorumLeaseRequest &request, Nanos now, const View &view);
    void answered(uint64_t from, const QuorumLeaseReply &reply, Nanos now);

    // Returns when the quorum lease of this node expires.
    Nanos valid_until() const { return valid_until_; }
    // Returns the epoch that a quorum knows. It grows with every removal, and determines the fencing token.
    uint64_t epoch() const { return epoch_; }

    // Takes a lease that the grantors or the table of members have given.
    void extend(Nanos until, uint64_t epoch);
    void close() { valid_until_ = 0; }

  private:
    // When a member last reached this node, and the epoch that it knew.
    struct Acknowledgement {
        Nanos at = 0;
        uint64_t epoch = 0;
    };

    void confirm(Nanos now, const View &view);

    QuorumLeaseSettings settings_;
    DowningSettings downing_;
    Nanos max_age_;
    Nanos valid_until_ = 0;
    uint64_t epoch_ = 0;
    Nanos next_round_ = 0;
    uint64_t sent_epoch_ = 0;           // the last one sent to the grantors
    Nanos next_confirmation_ = 0;       // a confirmation looks at all members
    std::map<uint64_t, Nanos> stamps_;  // the newest of each grantor, by its clock

    // The state of this node as a grantor.
    std::map<uint64_t, Acknowledgement> acknowledgements_;
    size_t quorum_ = 0;                            // how many acknowledgements the last quorum took
    Acknowledgement confirmed_{INT64_MIN / 2, 0};  // since when a quorum has reached this node, and its epoch
};

}  // namespace motet
