// UserGate lets only processes of this node's own user send frames to its TCP port.
//
// The kernel tells the user of a descriptor, and ZeroMQ tells the descriptor of a frame. But by the time a frame is
// read, its connection may have ended, and one of another user may have the same number. So the gate counts the
// connections that have ended, and gives each new one that count as its *stamp*, when ZeroMQ asks whether to admit it.
// Every frame has the stamp of its connection, and a descriptor with a stamp names exactly one connection. This relies
// on ZeroMQ reporting the end of a connection before it closes the descriptor.
// Thread of the transport.
// Knows: descriptors, users. Must never know: what a frame contains.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/remote/transport/socket_owners.h"

namespace motet {

class UserGate {
  public:
    using OwnerOf = std::function<Result<uid_t>(int file)>;  // see SocketOwners::of_caller()

    // read_events: calls opened() and closed() for all that ZeroMQ has reported so far.
    UserGate(OwnerOf owner_of, std::function<void()> read_events)
        : owner_of_(std::move(owner_of)), read_events_(std::move(read_events)) {}

    // The start of a connection can be reported after its first frame, or even after its end.
    void opened(int file) { unchecked_.insert(file); }
    void closed(int file);

    // ZeroMQ asks about a connection, without saying which. Returns its stamp; nothing if it is one of another user.
    std::optional<uint64_t> stamp();

    enum class Verdict { admit, drop, disconnect };
    Verdict on_frame(int file, uint64_t stamp);

    // Describes the connections that were refused since the last call.
    std::vector<std::string> take_refused() { return std::exchange(refused_, {}); }

  private:
    static constexpr uint64_t kStillOpen = UINT64_MAX;

    struct File {
        uint64_t closed_at = 0;  // the count at the end of its last connection
        bool is_checked = false;
        // The stamps of its latest unbroken series of connections of the own user, without the last number.
        uint64_t own_from = 0;
        uint64_t own_until = 0;

        bool is_own(uint64_t stamp) const { return stamp >= own_from && stamp < own_until; }
    };

    void check(int file);

    const OwnerOf owner_of_;
    const std::function<void()> read_events_;
    uint64_t ended_ = 0;
    std::unordered_map<int, File> files_;
    std::set<int> unchecked_;
    std::set<int> silent_;     // of the own user, and without a frame so far
    std::set<int> strangers_;  // that were not refused yet
    std::vector<std::string> refused_;
};

}  // namespace motet
