// RemotingNode is the state that the parts of remoting share: the address and transport of this node, its log,
// counters, I/O tasks and peers.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "core/local/actor/system.h"
#include "core/remote/peer/forwarded_calls.h"
#include "core/remote/peer/full_reports.h"
#include "core/remote/peer/handshake.h"
#include "core/remote/peer/hidden_failures.h"
#include "core/remote/peer/hold_requests.h"
#include "core/remote/peer/hosted_actors.h"
#include "core/remote/peer/io_task_queue.h"
#include "core/remote/peer/peer_table.h"
#include "core/remote/peer/post_quota.h"
#include "core/remote/peer/remote_calls.h"
#include "core/remote/peer/remote_deployment.h"
#include "core/remote/peer/remote_watcher.h"
#include "core/remote/peer/remoting_events.h"
#include "core/remote/peer/trust.h"
#include "core/remote/transport/transport.h"

namespace motet {

// Any thread reads them. See Remoting::Counters.
struct RemotingCounters {
    std::atomic<uint64_t> frames_in{0};
    std::atomic<uint64_t> frames_out{0};
    std::atomic<uint64_t> envelopes_in{0};
    std::atomic<uint64_t> shared_in{0};
    std::atomic<uint64_t> malformed_frames{0};
    std::atomic<uint64_t> stale_frames{0};
    std::atomic<uint64_t> gaps{0};
    std::atomic<uint64_t> refused_hellos{0};
    std::atomic<uint64_t> refused_connections{0};
    std::atomic<uint64_t> untrusted{0};
};

struct RemotingNode {
    RemotingNode(System &its_system, std::unique_ptr<Transport> its_transport);

    // Binds, as the settings require. Errors: BAD_VALUE, BAD_ADDRESS, ADDRESS_IN_USE, TRANSPORT.
    Status listen();
    void publish_listening();

    UniqueAddress id() const { return {address, system.uid()}; }

    // Returns the path of an actor of this node as other nodes get it, "/user/a#17"; empty for other refs.
    std::string own_path(const ActorRef &actor) const;

    // Counts and logs a malformed frame. peer: the address of the sender; empty: unknown.
    void report_malformed(const std::string &peer, const std::string &problem);

    // Asks for a HELLO, because no frame is accepted on a connection without one. header: of the frame.
    void request_hello(const wire::FrameHeader &header, InboundId connection, const std::string &reason);

    System &system;  // which owns remoting
    const std::unique_ptr<Transport> transport;
    Address address;      // set before the transport starts
    std::string text;     // of the address
    Handshake handshake;  // set before the transport starts
    const Trust trust;
    RemotingLog log;
    HiddenFailures hidden_failures;
    RemoteCalls calls;
    ForwardedCalls forwarded;
    PostQuota post_quota;  // thread of the transport
    IoTaskQueue io_tasks;
    PeerTable peers;
    RemoteWatcher watcher;  // thread of the transport
    RemoteDeployment deployment;
    HostedActors hosted;
    HoldRequests holds;
    FullReports full_reports;
    RemotingCounters counters;
};

}  // namespace motet
