// PeerTable finds the peers of this node: by address, by the uid of the current instance, and by connection.
//
// Any thread gets peers by address. The rest belongs to the thread of the transport.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

#include "core/base/lock_check.h"
#include "core/remote/peer/peer_settings.h"
#include "core/remote/transport/transport.h"

namespace motet {

class Peer;
struct RemotingNode;

class PeerTable {
  public:
    explicit PeerTable(RemotingNode &node);
    ~PeerTable();

    // Any thread.

    // Returns the peer at an address, which is new if the address was not in use. Errors: CLOSED, QUEUE_FULL.
    Result<Ptr<Peer>> at(const Address &address);

    Ptr<Peer> find(const Address &address) const;  // none: the address is not in use
    std::vector<Ptr<Peer>> all() const;
    size_t size() const;
    const PeerSettings &settings() const { return settings_; }

    // Returns all peers for the last time, and refuses new ones. Returns nothing if it was closed before.
    std::optional<std::vector<Ptr<Peer>>> close();

    // See Peer::session_generation.
    uint64_t next_session_generation() { return ++last_session_generation_; }

    // Thread of the transport.

    // Returns the peer with this uid as its current instance; nullptr: none.
    Peer *with_uid(uint64_t uid) const;
    const std::unordered_map<uint64_t, Peer *> &by_uid() const { return by_uid_; }
    void set_uid(uint64_t uid, Peer &peer) { by_uid_[uid] = &peer; }
    void forget_uid(const Peer &peer);

    // A connection that this node opened.
    struct Connection {
        Peer *peer = nullptr;  // nullptr: it is closed
        wire::Lane lane = wire::Lane::control;
    };
    Connection connection(ConnectionId id) const;
    void add_connection(ConnectionId id, Peer &peer, wire::Lane lane) { by_connection_[id] = {&peer, lane}; }
    void remove_connection(ConnectionId id) { by_connection_.erase(id); }

    // Returns the sender's address in the first HELLO on a connection; nullptr: none, or it is closed.
    const Address *caller(InboundId connection) const;
    void set_caller(InboundId connection, const Address &address);

    // The memory for large messages of all peers is full. Drops those of the peer that has sent the most, so that no
    // peer can take the memory of the others. Clients come first. Returns false if there are none.
    bool drop_large_messages();

    // The memory for the names of clients is full. Drops those of the client that has the most. Returns false if none
    // has more bytes than this.
    bool drop_names_of_client(size_t above);

    // Forgets a peer if nothing refers to it but this table and the caller, with one reference.
    void remove_unreferenced(Peer &peer);

  private:
    static constexpr size_t kMaxPeers = 65'536;
    static constexpr size_t kFewCallers = 1'024;

    RemotingNode &node_;
    const PeerSettings settings_;

    mutable std::mutex mutex_;
    std::unordered_map<Address, Ptr<Peer>> peers_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::atomic<uint64_t> last_session_generation_{0};

    // Thread of the transport.
    std::unordered_map<uint64_t, Peer *> by_uid_;
    std::unordered_map<ConnectionId, Connection> by_connection_;
    std::unordered_map<InboundId, Address> callers_;
    size_t open_callers_ = 0;  // when the closed ones were last removed
};

}  // namespace motet
