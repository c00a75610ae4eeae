// FullReports tell peers which of the receivers that they send to are full, so that they refuse further tells. Such a
// receiver can also be behind this node, as the routee of a router is. See docs/internals/backpressure.md.
//
// Thread of the transport.
// Knows: refs, peers as receivers. Must never know: which queue is full.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/base/clock.h"
#include "core/local/actor/flow/backpressure.h"

namespace motet {

class Peer;

class FullReports {
  public:
    // Reports the target of a message that is about to be delivered, if it is full. path: as the peer has named it.
    void check(Peer &peer, ActorRef &target, std::string_view path, const Envelope &message);

    // Repeats all reports, because one may get lost, and ends by itself.
    void renew(Now now);
    Nanos deadline() const { return reports_.empty() ? INT64_MAX : renew_at_; }

    void forget(Peer &peer);
    void clear();

  private:
    void end(Peer &peer, const std::string &name);

    using Reports = std::map<std::string, Ptr<Backpressure::Waiter>>;  // by the path in the record
    std::map<std::string, std::pair<Peer *, Reports>> reports_;        // by the address of the peer
    Nanos renew_at_ = 0;
};

}  // namespace motet
