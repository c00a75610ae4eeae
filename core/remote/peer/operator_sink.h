// The frames of an operator arrive at the port of the node, but not from a peer. So they need no handshake, and leave
// no trace among the peers. docs/wire-protocol.md describes them.
// Knows: their form. Must never know: commands, or which operator is allowed.
#pragma once

#include <optional>

#include "core/base/byte_buffer.h"
#include "core/base/ref_counted.h"
#include "core/remote/keys/curve_key.h"
#include "core/remote/transport/transport.h"

namespace motet {

struct OperatorFrame {
    enum class Kind : uint8_t {
        greeting = 1,  // the first frame, with the secret key of a row in the table of members
        piece = 2,     // of a command
        last_piece = 3,
    };
    static constexpr size_t kMaxBody = 4000;  // it fits the lowest remote.max-frame-size

    Kind kind = Kind::greeting;
    Bytes body;

    // Returns nothing if the bytes are not such a frame.
    static std::optional<OperatorFrame> read(Bytes bytes);
    ByteBuffer write() const;
};

// Thread of the transport.
class OperatorSink : public RefCounted {
  public:
    virtual void received(InboundId inbound, const OperatorFrame &frame) = 0;

    // Returns whether an operator has been admitted on a connection.
    virtual bool serves(InboundId inbound) const = 0;
};

}  // namespace motet
