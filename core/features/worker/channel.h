// Channel is one end of the socket pair between a node and its worker process. It has no address, so no other process
// can connect. A packet is a list of words. The first word is its kind:
//
//   to the worker  settings   the address of the parent, the stop timeout, and pairs of a key and a value
//   to the parent  listening  the address of the worker
//   to the worker  create     the type and the arguments of the actor
//   to the parent  ready      the path of the actor, when it has started
//   to the parent  stopped    the failure that has stopped the actor; empty: none
//   to the parent  closing    the program closes its system
//
// The end of the stream to the worker asks it to exit. The messages of the actor use remoting, not this channel.
//
// Knows: packets. Must never know: their effect.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/descriptor.h"
#include "core/base/status.h"

namespace motet {

class Channel {
  public:
    using Packet = std::vector<std::string>;

    static constexpr size_t kMaxPacket = 64 * 1024;  // bytes

    // In the environment of a worker. Its value identifies the socket, because the children of the worker inherit the
    // variable without the socket.
    static constexpr const char *kVariable = "WORKER_OF_MOTET";

    explicit Channel(Descriptor socket = Descriptor()) : socket_(std::move(socket)) {}

    // Creates both ends, for the parent and the worker. Errors: IO.
    static Status open(Channel &parent, Channel &worker);

    // Returns the value of kVariable for a descriptor; empty if it is not a socket.
    static std::string identify(int descriptor);

    int descriptor() const { return socket_.get(); }

    // Never blocks. Returns false if the packet is too large, or the other end is closed.
    bool send(const Packet &packet) const;

    // Never blocks. Returns an empty packet if none waits or it is malformed, and nothing at the end of the stream.
    std::optional<Packet> receive() const;

    void end_stream() const;

  private:
    Descriptor socket_;
};

// Returns whether a packet has this kind, and this number of words after it.
inline bool is_packet(const Channel::Packet &packet, const char *kind, size_t words) {
    return packet.size() == words + 1 && packet[0] == kind;
}

}  // namespace motet
