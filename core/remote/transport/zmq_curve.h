// ZmqCurve encrypts the sockets of a ZmqTransport, and admits only peers with an authorized key. It has the keys of
// this node, those of the peers, and the handler that ZeroMQ asks about each connection.
//
// The files are reloaded if one of them has changed, or on request. That can change the key of this node too.
//
// With a table of members, the keys in its rows count too. A new node can call before this one has read its row. So a
// connection with an unknown key waits for a moment, while the table is read again.
// Thread of the transport.
// Knows: keys, the options of ZeroMQ. Must never know: frames, connections.
#pragma once

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/remote/keys/authorized_keys.h"
#include "core/remote/transport/io_loop.h"
#include "core/remote/transport/zap_handler.h"
#include "core/remote/transport/zmq_settings.h"

namespace zmq {
class context_t;
class socket_t;
}  // namespace zmq

namespace motet {

class ZmqCurve {
  public:
    // How long a connection in either direction waits for a key to appear in the table.
    static constexpr Nanos kKeyWait = kSecond;

    // Reads the files. board: see ZmqTransportSettings. Errors: BAD_VALUE, IO, TRANSPORT, each with the setting.
    static Result<std::unique_ptr<ZmqCurve>> open(const CurveSettings &settings, Ptr<KeyBoard> board);
    ~ZmqCurve();

    // Creates the ZAP handler. It must be the first socket of the context.
    void bind(zmq::context_t &context);

    // Must be called before the socket binds or connects.
    void secure_listener(zmq::socket_t &socket) const;
    void secure_client(zmq::socket_t &socket) const;

    const CurveKey &own_key() const { return keys_.open; }

    // Returns the keys that the node at an address may have, the most likely first. identity: that it has proved
    // before; empty: none.
    std::vector<CurveKey> candidates(const Address &peer, const std::string &identity) const;

    // Returns whether callers with the right files can expect another key here at first.
    bool is_guessed() const { return board_ || authorized_.keys().has_alternative(keys_.open); }

    // Replies to the ZAP requests that wait. Returns a description of each connection that it refuses.
    std::vector<std::string> authenticate(Nanos now);

    // Returns whether the keys of the table have changed.
    bool follow_table(Nanos now);

    // A key is needed that the table may have by now. Returns false if there is no table.
    bool await_key(Nanos now);

    // Returns where the keys of peers are, for errors.
    std::string source() const;

    // Returns whether the board names another key for this node, at most once a second. See KeyRotation.
    bool needs_switch(Nanos now);

    // Takes that key. It reads no file, because one may be half written just now. use_key: see reload().
    // REQUIRES: needs_switch() has returned true.
    Status switch_key(const std::function<Status()> &use_key) { return switch_to(*posted_.own(), use_key); }

    // Returns whether a file has changed since it was read and has come to rest, or the list has expired.
    bool needs_reload(Nanos now);

    std::optional<std::string> take_expiry_warning(Nanos wall) { return authorized_.take_expiry_warning(wall); }

    // Returns when to call needs_reload() and follow_table().
    Nanos watch(IoLoop &loop);

    // Reads the files again. A valid list of authorized keys takes effect even if this node's own key causes an error.
    // Errors: those of open(), and INVALID_STATE if this node cannot use a new key of its own.
    // use_key: makes the sockets use a new key of this node. If it fails, the key stays, and the next check tries
    // again. With a table, the new key is only announced here, and switch_key() takes it when the peers know it.
    Status reload(const std::function<Status()> &use_key);

    // Returns the rights of a key as the node at an address; nothing: it may not be that node.
    std::optional<Rights> rights(const CurveKey &key, const Address &peer) const;

    bool was_removed(const CurveKey &key) const { return posted_.is_removed(key); }
    std::optional<std::string> login_of(const CurveKey &key) const {
        const bool has_login = posted_.is_client(key) && !authorized_.keys().contains(key);
        return has_login ? std::optional(posted_.login_of(key)) : std::nullopt;
    }

  private:
    // Identifies one version of a file.
    struct Stamp {
        uint64_t device = 0;
        uint64_t inode = 0;
        int64_t size = 0;
        int64_t changed = 0;
        bool operator==(const Stamp &) const = default;
    };
    using Stamps = std::array<Stamp, 3>;
    static Stamps stamps(const CurveSettings &settings);

    static Result<CurveKeyPair> read_keys(const CurveSettings &settings);

    // ZeroMQ asks whether to admit a connection.
    struct Request {
        ZapHandler::Request asked;
        CurveKey key = {};
        bool is_whole = false;
        Nanos until = 0;  // when an unknown key is refused
    };

    ZmqCurve(const CurveSettings &settings, Stamps read, const CurveKeyPair &keys, Ptr<KeyBoard> board);
    Status switch_to(const CurveKeyPair &keys, const std::function<Status()> &use_key);
    std::optional<Request> next_request();
    bool is_known(const CurveKey &key) const;
    void answer(const Request &request, std::vector<std::string> &refused);

    const CurveSettings settings_;
    Stamps read_;
    Stamps checked_;        // at the last check
    Nanos next_check_ = 0;  // of the files
    CurveKeyPair keys_;
    AuthorizedKeys authorized_;
    std::optional<ZapHandler> handler_;

    const Ptr<KeyBoard> board_;
    PostedKeys posted_;
    uint64_t seen_ = 0;         // identifies posted_
    std::deque<Request> held_;  // with unknown keys, the oldest first
    Nanos next_look_ = 0;       // at the board
    Nanos next_switch_ = 0;     // the earliest time to try another one
    Nanos awaited_until_ = 0;   // a connection may wait for a key until then
    Nanos next_refresh_ = 0;    // the earliest time to ask for another read of the table
    bool wants_refresh_ = false;
};

}  // namespace motet
