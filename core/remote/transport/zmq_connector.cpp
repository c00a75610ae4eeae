#include "core/remote/transport/zmq_connector.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <zmq.hpp>

#include "core/base/host.h"
#include "core/remote/transport/ipc_place.h"
#include "core/remote/transport/socket_info.h"

namespace motet {

ConnectionId ZmqConnector::connect(const Address &peer, wire::Lane lane, const std::string &identity) {
    const ConnectionId id = ++last_connection_;
    Connection &connection = connections_.emplace(id, Connection{lane, peer, identity}).first->second;
    if (const std::string &host = peer.host; is_numeric_host(host) || peer.protocol == kIpcProtocol) {
        connection.hosts = {host};
        attach(id, connection);
    } else {
        resolver_.request(id, host);
    }
    return id;
}

void ZmqConnector::disconnect(ConnectionId id) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) {
        return;
    }
    Connection &connection = found->second;
    if (connection.hosts.empty()) {
        resolver_.cancel(id);
    } else if (connection.hosts.size() > 1 && connection.has_sent && !connection.has_received) {
        // The sink replaces a connection that stays silent. The new one must not try the same address again.
        resolver_.prefer(connection.peer.host, connection.hosts[1]);
    }
    detach(id, connection);
    keyless_.erase(id);
    connections_.erase(found);
}

Transport::Sent ZmqConnector::send(ConnectionId id, const Ptr<SharedBytes> &frame) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) {
        return Transport::Sent::gone;
    }
    Connection &connection = found->second;
    if (connection.link == nullptr) {
        return Transport::Sent::full;  // its host or key is not known yet, or the connection has failed
    }
    connection.has_sent = true;
    return links(connection)->send(*connection.link, frame, losses_);
}

bool ZmqConnector::is_local(ConnectionId id) const {
    const auto found = connections_.find(id);
    const ZmqLinks::Link *link = found == connections_.end() ? nullptr : found->second.link;
    return link != nullptr && link->local &&
           (link->local->state() == UnixLink::State::admitted || link->local->state() == UnixLink::State::moved);
}

bool ZmqConnector::is_lossless(ConnectionId id) const {
    const auto found = connections_.find(id);
    return found != connections_.end() && found->second.hosts.size() == 1 && found->second.link != nullptr &&
           is_tcp_lossless(found->second.link->file);
}

void ZmqConnector::expect_small_frames(ConnectionId id) {
    if (const auto found = connections_.find(id); found != connections_.end() && found->second.link != nullptr) {
        found->second.link->has_small_frames = true;
    }
}

std::optional<CurveKey> ZmqConnector::expected_key(const Address &peer, const std::string &identity) const {
    const std::vector<CurveKey> keys = curve_ != nullptr ? curve_->candidates(peer, identity) : std::vector<CurveKey>();
    const auto guess = guesses_.find(peer);
    if (guess != guesses_.end() && guess->second.identity == identity &&
        std::ranges::count(keys, guess->second.key) > 0) {
        return guess->second.key;
    }
    return keys.empty() ? std::nullopt : std::optional(keys.front());
}

// Returns whether to try it at once. Each key gets several attempts, because the peer also closes connections when it
// changes its key, and ZeroMQ may report the end of an earlier link.
bool ZmqConnector::guess_next_key(Now now, const Connection &connection) {
    constexpr size_t kMaxGuesses = 4096;
    constexpr Nanos kCountedFor = 5 * kSecond;
    const std::vector<CurveKey> keys = curve_->candidates(connection.peer, connection.identity);
    if (keys.size() < 2) {
        return false;
    }
    if (guesses_.size() >= kMaxGuesses) {
        guesses_.clear();
    }
    Guess &guess = guesses_[connection.peer];
    if (now.mono >= guess.counted_until) {
        guess.attempts = 0;
        guess.counted_until = now.mono + kCountedFor;
    }
    const auto failed = std::ranges::find(keys, *connection.link->destination.key);
    guess.key = keys.end() - failed > 1 ? failed[1] : keys.front();
    guess.identity = connection.identity;
    return ++guess.attempts < 4 * keys.size();
}

// A reply proves that the peer has the key of the link.
void ZmqConnector::remember_key(Connection &connection) {
    if (connection.link == nullptr || !connection.link->destination.is_guess) {
        return;
    }
    const CurveKey &key = *connection.link->destination.key;
    if (const auto guess = guesses_.find(connection.peer); guess != guesses_.end()) {
        guess->second = {key, connection.identity};
    }
    connection.identity = key_text(key);
}

// A peer that closes a link before its first reply may have another key.
void ZmqConnector::check_expected_key(Now now, ZmqLinks::Loss &loss) {
    std::optional<CurveKey> failed;
    bool has_next_key = false;
    for (const ConnectionId id : loss.users) {
        const auto found = connections_.find(id);
        if (found != connections_.end() && found->second.link != nullptr && !found->second.has_received) {
            failed = found->second.link->destination.key;
            has_next_key = guess_next_key(now, found->second) || has_next_key;
        }
    }
    if (failed) {
        loss.cause = has_next_key ? ZmqLinks::Loss::Cause::outdated : ZmqLinks::Loss::Cause::mistrusted;
        loss.reason +=
            " before a reply; the node there may not have the key " + key_text(*failed) + " from " + curve_->source();
    }
}

void ZmqConnector::change_own_key() {
    ZmqLinks::Loss all{{}, "", ZmqLinks::Loss::Cause::outdated};
    for (const auto &[id, connection] : connections_) {
        all.users.push_back(id);
    }
    losses_.insert(losses_.begin(), std::move(all));
}

// ZeroMQ gets one numeric address at a time: zmq_connect() of libzmq 4.3.5 tries only the first address of a name.
void ZmqConnector::attach(ConnectionId id, Connection &connection) {
    const Address &peer = connection.peer;
    const std::string &host = connection.hosts.front();
    const ZmqLinks::Destination destination{
        peer,
        peer.protocol == kIpcProtocol ? IpcPlace::endpoint(settings_.ipc_directory, host)
                                      : tcp_endpoint(host, peer.port),
        is_ipv6(host), expected_key(peer, connection.identity),
        curve_ != nullptr && curve_->candidates(peer, connection.identity).size() > 1};
    if (curve_ != nullptr && !destination.key) {
        keyless_.try_emplace(id);
        return;
    }
    try {
        if (!links(connection)) {
            links(connection)
                .emplace(contexts_.for_lane(connection.lane), connection.lane, settings_, curve_, loop_, processes_);
        }
    } catch (const zmq::error_t &error) {
        const char *hint = error.num() == EMFILE ? "; raise the limit of the process (ulimit -n)" : "";
        return fail(id, std::string("cannot create a socket for connections: ") + error.what() + hint);
    }
    const Result<ZmqLinks::Link *> link = links(connection)->attach(id, destination);
    if (!link.ok()) {
        return fail(id, link.status().message());
    }
    connection.link = link.value();
}

void ZmqConnector::detach(ConnectionId id, Connection &connection) {
    if (ZmqLinks::Link *link = std::exchange(connection.link, nullptr)) {
        links(connection)->detach(id, *link);
    }
}

void ZmqConnector::fail(ConnectionId id, const std::string &reason) {
    losses_.push_back({{id}, reason, ZmqLinks::Loss::Cause::broken});
}

void ZmqConnector::try_next_host(ConnectionId id, Connection &connection) {
    if (connection.hosts.size() > 1) {
        detach(id, connection);
        std::rotate(connection.hosts.begin(), connection.hosts.begin() + 1, connection.hosts.end());
        resolver_.prefer(connection.peer.host, connection.hosts.front());
        connection.has_sent = connection.has_received = false;
        attach(id, connection);
    }
}

// All users of a link leave it before the first one returns, or the link would keep its key.
void ZmqConnector::check_keys() {
    std::vector<ConnectionId> changed;
    for (auto &[id, connection] : connections_) {
        if (connection.link != nullptr && std::ranges::count(curve_->candidates(connection.peer, connection.identity),
                                                             *connection.link->destination.key) == 0) {
            losses_.push_back({{id},
                               "its key " + key_text(*connection.link->destination.key) +
                                   " was changed or removed in " + curve_->source(),
                               ZmqLinks::Loss::Cause::mistrusted});
            detach(id, connection);  // otherwise ZeroMQ connects again with the previous key
            changed.push_back(id);
        }
    }
    for (const ConnectionId id : changed) {
        attach(id, connections_.at(id));
    }
}

// Gossip or a reference can name a node before this one has read its row.
void ZmqConnector::attach_keyless(Now now) {
    for (auto each = keyless_.begin(); each != keyless_.end();) {
        auto &[id, until] = *each;
        Connection &connection = connections_.at(id);
        if (expected_key(connection.peer, connection.identity)) {
            detach(id, connection);  // it may have tried its next host since
            attach(id, connection);
        } else if (until ? now.mono < *until : curve_->await_key(now.mono)) {
            until = until.value_or(now.mono + ZmqCurve::kKeyWait);
            ++each;
            continue;
        } else {
            fail(id, "there is no key for " + connection.peer.text() + " in " + curve_->source());
        }
        each = keyless_.erase(each);
    }
}

void ZmqConnector::receive(Now now, TransportSink &sink) {
    const std::function<void(ConnectionId, Bytes)> deliver = [this, &sink](ConnectionId id, Bytes frame) {
        if (const auto found = connections_.find(id);
            found != connections_.end() && !std::exchange(found->second.has_received, true)) {
            remember_key(found->second);
        }
        sink.received(frame, 0, id);
    };
    for (std::optional<ZmqLinks> &lane : lanes_) {
        if (lane) {
            lane->receive(now, deliver, losses_);
        }
    }
    if (resolver_.is_busy()) {
        take_answers();
    }
    attach_keyless(now);
    // A node that has restarted closes each connection that expects its old key.
    const auto was_closed = [](const ZmqLinks::Loss &loss) { return loss.cause != ZmqLinks::Loss::Cause::unreachable; };
    if (curve_ != nullptr && std::ranges::any_of(losses_, was_closed)) {
        curve_->await_key(now.mono);
    }
    report_losses(now, sink);
}

void ZmqConnector::take_answers() {
    for (auto &[id, addresses] : resolver_.poll()) {
        if (addresses.ok()) {
            Connection &connection = connections_.at(id);
            connection.hosts = std::move(addresses.value());
            attach(id, connection);
        } else {
            fail(id, addresses.status().message() + describe_lack_of_files());
        }
    }
}

// As in check_keys(), all users leave their link first.
void ZmqConnector::replace(const std::vector<ConnectionId> &outdated, TransportSink &sink) {
    for (const ConnectionId id : outdated) {
        if (const auto found = connections_.find(id); found != connections_.end()) {
            detach(id, found->second);
            found->second.has_sent = false;  // its host is not to blame
        }
    }
    for (const ConnectionId id : outdated) {
        if (connections_.contains(id)) {
            sink.link_outdated(id);
        }
    }
}

void ZmqConnector::report_losses(Now now, TransportSink &sink) {
    for (ZmqLinks::Loss &loss : std::exchange(losses_, {})) {
        const auto &[users, reason, cause] = loss;
        if (curve_ != nullptr && cause == ZmqLinks::Loss::Cause::closed && !reason.empty()) {
            check_expected_key(now, loss);
        }
        if (cause == ZmqLinks::Loss::Cause::outdated) {
            replace(users, sink);
            continue;
        }
        for (const ConnectionId id : users) {
            const auto found = connections_.find(id);
            if (found == connections_.end()) {
                continue;  // the sink has closed it
            }
            if (cause == ZmqLinks::Loss::Cause::unreachable) {
                try_next_host(id, found->second);
            }
            if (!reason.empty()) {
                const bool is_of_key = cause == ZmqLinks::Loss::Cause::unknown_key;
                const bool is_refused = is_of_key || cause == ZmqLinks::Loss::Cause::refused;
                if (is_refused) {
                    sink.link_refused(id, reason, is_of_key ? Reason::unknown_key : Reason::none);
                }
                if (cause == ZmqLinks::Loss::Cause::mistrusted || (is_refused && curve_ != nullptr)) {
                    sink.link_mistrusted(id, reason);
                } else {
                    sink.link_lost(id, reason);
                }
            }
        }
    }
}

bool ZmqConnector::has_frames() {
    return std::any_of(lanes_.begin(), lanes_.end(),
                       [](std::optional<ZmqLinks> &lane) { return lane && lane->has_frames(); });
}

Nanos ZmqConnector::watch(Now now) {
    constexpr Nanos kLookupPoll = 5 * kMillisecond;
    Nanos deadline = !losses_.empty() ? 0 : resolver_.is_busy() ? now.mono + kLookupPoll : INT64_MAX;
    for (const auto &[id, until] : keyless_) {
        deadline = std::min(deadline, until.value_or(0));
    }
    for (std::optional<ZmqLinks> &lane : lanes_) {
        if (lane) {
            deadline = std::min(deadline, lane->watch());
        }
    }
    return deadline;
}

void ZmqConnector::close() {
    connections_.clear();
    keyless_.clear();
    for (std::optional<ZmqLinks> &lane : lanes_) {
        lane.reset();
    }
    curve_ = nullptr;
}

}  // namespace motet
