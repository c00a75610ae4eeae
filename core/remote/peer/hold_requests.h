// HoldRequests asks peers to hold back heavy messages to local actors with nearly full mailboxes. So the queues of the
// senders fill up instead, and no message is lost here.
//
// Thread of the transport.
// Knows: mailboxes, peers as receivers. Must never know: connections, frames.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "core/base/clock.h"
#include "core/base/ref_counted.h"

namespace motet {

class Cell;
class Peer;

class HoldRequests {
  public:
    HoldRequests();
    ~HoldRequests();

    // Whether the mailbox of an actor is so full that its senders must be held back.
    static bool is_needed(const Cell &actor);

    // Asks a peer that has sent a heavy message to an actor. path: of the actor.
    void add(Peer &peer, Cell &actor, std::string_view path, Nanos now);

    // Ends the requests for mailboxes that have drained, and repeats the others. A request may get lost, and ends by
    // itself.
    void renew(Now now);

    void forget(Peer &peer);
    void clear();

    // Returns when to call renew().
    Nanos deadline() const { return requests_.empty() ? INT64_MAX : next_check_; }

  private:
    struct Request {
        Ptr<Cell> actor;
        Nanos sent_at;
    };

    std::map<Peer *, std::unordered_map<std::string, Request>> requests_;  // by path without incarnation
    Nanos next_check_ = 0;
};

}  // namespace motet
