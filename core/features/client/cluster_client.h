// A cluster client is a node that uses a cluster without being a member. Its actor /user/$cluster-client asks members
// for the list of members. It uses the first one that answers, as long as that one answers. It passes the list to the
// routers of this node, which find their routees with it, and to the subscribers of cluster events.
#pragma once

#include <functional>
#include <vector>

#include "core/local/actor/system.h"

namespace motet {

// How a client tells remoting about the instances of members.
struct ClientHooks {
    // Prepares the exchange of messages with these. Then calls the function, on any thread, in order.
    std::function<void(std::vector<UniqueAddress>, std::function<void()> then)> expect;
    std::function<void(const UniqueAddress &)> removed;  // it is no longer a member
};

// Gives a client the addresses of the members in the table of cluster.url, on any thread.
using SetContacts = std::function<void(std::vector<Address>)>;

// Begins to look for the cluster. Errors: BAD_VALUE, if the node is also configured as a member or has no remoting;
// those of System::spawn().
Result<SetContacts> open_cluster_client(System &system, ClientHooks hooks);

}  // namespace motet
