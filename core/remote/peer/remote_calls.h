// RemoteCalls has the asks of other nodes that this node holds, so that a cancel, credit or question finds them.
//
// Such records pass only between the asking node and a node that holds its ask, also after forwards. So no node can
// affect the asks of another one.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <tuple>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/pool_allocator.h"
#include "core/base/recent_set.h"
#include "core/base/status.h"
#include "core/local/actor/ask/call_place.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/wire.h"
#include "core/remote/peer/trust.h"

namespace motet {

class Call;
class Peer;
struct OpenCall;

class RemoteCalls {
  public:
    // max_streams: of one client.
    explicit RemoteCalls(size_t max_streams) : max_streams_(max_streams) {}

    // Any thread. Notes that a call goes on to another node. The stream of a client counts there from now on, because
    // this node will not see its end. Returns client_of() the call.
    static ClientId pass_on(Call &call);

    // Returns the client that has made a call; 0: none.
    static ClientId client_of(const Call &call);

    // Any thread. Asks the caller to report the end of a call, if that is on another node.
    static void watch(Call &call) MOTET_OUTWARD;

    // Any thread. Adds the open calls, except those that have gone on to another node: this one will not see their end.
    void list(std::vector<OpenCall> &open);

    // Any thread. See RemoteProvider::cancel_calls().
    void cancel(const std::function<bool(const Call &)> &chosen) MOTET_OUTWARD;

    // Thread of the transport.

    // Returns the sender of an ask that has arrived. caller: the node of the ask. from: the node that has sent it.
    Ref open(Peer &caller, const Peer &from, uint64_t ask, const wire::CallTerms &terms) MOTET_OUTWARD;

    // A follow is a stream only on the node of its reader. Other nodes see one ask for each page.
    enum class Page { none, first, further };

    // Counts a stream or a follow of a client as open, unless that client has too many. Other calls always pass.
    // Errors: QUEUE_FULL.
    Status admit(Call &call, Page page) MOTET_OUTWARD;

    void on_update(Peer &peer, const wire::CallUpdate &update) MOTET_OUTWARD;

    // Take the bodies of these records.
    wire::Problem on_place(Peer &peer, Bytes body) MOTET_OUTWARD;
    wire::Problem on_trail(Peer &peer, Bytes body) MOTET_OUTWARD;

    // Cancels the asks of a node.
    void node_lost(const Peer &peer) MOTET_OUTWARD;

  private:
    class RemoteCall;

    // The node, the incarnation, and the order of arrival: an ask can come more than once.
    using Key = std::tuple<uintptr_t, uint64_t, uint64_t>;
    using Table = std::map<Key, RemoteCall *, std::less<>, PoolAllocator<std::pair<const Key, RemoteCall *>>>;

    template <typename Change> bool change(const Peer &peer, uint64_t first, uint64_t last, const Change &change);

    // Limits the work for one kind of record, and the answers on the control lane.
    struct Budget {
        static constexpr int kInSecond = 2000;
        Nanos until = 0;
        int used = 0;
    };

    // Returns no actor if the peer has no such open ask here, or if the budget is used up.
    CallPlace::Seen find_place(const Peer &peer, uint64_t ask, Budget &budget);

    const size_t max_streams_;
    std::mutex mutex_;
    Table calls_ MOTET_GUARDED_BY(mutex_);  // each removes itself with its reply, or when it is destroyed
    uint64_t arrivals_ = 0;

    // The admitted streams of each client. A stream can stay here after its end, until admit() needs its place.
    std::map<ClientId, std::set<RemoteCall *>> streams_ MOTET_GUARDED_BY(mutex_);

    // Until when the followers that have just got a page keep their places, so that new ones cannot displace them.
    std::map<ClientId, std::deque<Nanos>> between_pages_ MOTET_GUARDED_BY(mutex_);

    // Cancels that may have overtaken their asks. Clients have their own set, so that they cannot crowd out members.
    std::array<RecentSet<std::pair<uintptr_t, uint64_t>>, 2> early_;
    std::array<Budget, 2> places_;  // for members, and for clients
    Budget trails_;
};

}  // namespace motet
