#include "core/remote/transport/connection_watch.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace motet {

void ConnectionWatch::opened(Now now, int file, bool inbound) {
    connections_.insert_or_assign(file, Connection{inbound, now.mono, now.mono + settings_.hello_timeout, now.mono});
    last_file_ = -1;
    on_activity(now);
}

// A socket returns the frames of its connections in turn. So after as many frames as there are connections, each had
// its turn.
void ConnectionWatch::on_frame(int file) {
    if (file != last_file_) {  // in a stream of frames, the first is enough
        last_file_ = file;
        if (const auto found = connections_.find(file); found != connections_.end()) {
            found->second.has_frame = true;
        }
    }
    if (++frames_ > connections_.size()) {
        frames_ = 0;
        on_drained();
    }
}

// Returns the time between two checks. Few bytes can arrive in it, and the checks take at most 1 % of the time.
Nanos ConnectionWatch::pause() const {
    constexpr Nanos kShortest = 10 * kMillisecond;
    constexpr Nanos kOfOne = 100 * kMicrosecond;
    return std::max(kShortest, static_cast<Nanos>(connections_.size()) * settings_.watches * kOfOne);
}

void ConnectionWatch::on_activity(Now now) {
    quiet_ = false;
    next_check_ = std::min(next_check_, now.mono + pause());
}

std::optional<std::string> ConnectionWatch::find_violation(Now now, int file, Connection &connection,
                                                           const Queries &queries) {
    if (connection.inbound && now.mono >= connection.deadline) {
        connection.has_hello = queries.has_hello(file);
        connection.deadline = now.mono + settings_.hello_timeout;
        if (!connection.has_hello) {
            return "no HELLO has arrived within " + std::to_string(settings_.hello_timeout / kMillisecond) +
                   " ms, or its session has ended";
        }
    }
    if (!connection.is_active && !connection.has_frame && connection.suspect == 0) {
        return std::nullopt;
    }
    const uint64_t received = queries.received(file).value_or(connection.received);
    connection.is_active = std::exchange(connection.received, received) != received;
    quiet_ = quiet_ && !connection.is_active;
    if (std::exchange(connection.has_frame, false)) {
        connection.whole = received;
        connection.whole_at = now.mono;
        connection.suspect = 0;
        return std::nullopt;
    }
    // The heartbeats of ZeroMQ add a few bytes in a minute, which belong to no frame.
    constexpr uint64_t kHeartbeats = 2;  // bytes in a second
    const auto idle = static_cast<uint64_t>((now.mono - connection.whole_at) / kSecond);
    const uint64_t most = connection.whole + kHeartbeats * idle;
    if (received <= most + kMaxBeforeHello) {
        return std::nullopt;
    }
    connection.has_hello = connection.has_hello || !connection.inbound || queries.has_hello(file);
    if (connection.has_hello && received <= most + 2 * settings_.max_frame) {
        return std::nullopt;
    }
    if (connection.suspect == 0) {
        connection.suspect = round_;  // a frame may have arrived that was not read yet
        connection.suspected_at = now.mono;
        return std::nullopt;
    }
    constexpr Nanos kReadDelay = 500 * kMillisecond;
    const bool may_be_late =
        !connection.has_hello && received <= most + kMuchBeforeHello && now.mono - connection.suspected_at < kReadDelay;
    quiet_ = false;  // so check() is called again soon
    return may_be_late || connection.suspect == round_
               ? std::nullopt
               : std::optional<std::string>("it sends a message that does not end");
}

// To count the bytes of a connection takes two system calls, and in a large cluster most connections are idle. So most
// checks count only those that show signs of activity. The faster a peer sends, the sooner its bytes are seen waiting.
std::vector<ConnectionWatch::Violation> ConnectionWatch::check(Now now, const Queries &queries) {
    constexpr Nanos kAtLeast = 1 * kSecond;
    constexpr size_t kFew = 16;
    std::vector<Violation> violations;
    quiet_ = true;
    last_file_ = -1;
    const bool counts_all = now.mono >= next_count_of_all_;
    next_count_of_all_ = counts_all ? now.mono + 100 * pause() : next_count_of_all_;
    for (const int file : queries.readable) {
        if (const auto found = connections_.find(file); found != connections_.end()) {
            found->second.is_active = true;
        }
    }
    for (auto each = connections_.begin(); each != connections_.end();) {
        each->second.is_active = each->second.is_active || counts_all || connections_.size() <= kFew;
        if (std::optional<std::string> reason = find_violation(now, each->first, each->second, queries)) {
            violations.push_back({each->first, std::move(*reason)});
            each = connections_.erase(each);
        } else {
            ++each;
        }
    }
    next_check_ = now.mono + (quiet_ ? kAtLeast : pause());
    return violations;
}

std::vector<int> ConnectionWatch::choose_excess(size_t count, size_t spared, const GroupOf &group_of) const {
    std::map<std::string, std::set<std::pair<Nanos, int>>> groups;  // each by the time of the last frame
    size_t with_hello = 0;
    for (const auto &[file, connection] : connections_) {
        if (const std::optional<std::string> group = connection.inbound ? group_of(file) : std::nullopt) {
            groups[*group].emplace(connection.whole_at, file);
            with_hello += group->empty() ? 0 : 1;
        }
    }
    std::vector<int> chosen;
    while (chosen.size() < count) {
        std::erase_if(groups, [&](const auto &group) {
            return group.second.empty() || (!group.first.empty() && with_hello <= spared);
        });
        const auto largest = std::ranges::max_element(
            groups, {}, [](const auto &group) { return std::pair(group.second.size(), -group.second.begin()->first); });
        if (largest == groups.end()) {
            break;
        }
        chosen.push_back(largest->second.extract(largest->second.begin()).value().second);
        with_hello -= largest->first.empty() ? 0 : 1;
    }
    return chosen;
}

}  // namespace motet
