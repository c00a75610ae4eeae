// The bytes of the path over a Unix socket: the notices with which two transports agree on it, and the stream of frames
// on it. docs/wire-protocol.md describes both.
// Pure.
// Knows: sizes of frames. Must never know: sockets, what a frame contains.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "core/base/byte_buffer.h"

namespace motet {

// A message between two transports, on a connection of ZeroMQ. It is shorter than every frame.
struct UnixNotice {
    enum class Kind : uint8_t {
        request = 1,  // from the node that has opened the connection
        offer = 2,    // the reply
        moved = 3,    // all further frames follow on the Unix socket
    };

    Kind kind = Kind::request;
    uint64_t uid = 0;     // offer: of the listening instance; it names the socket
    uint64_t ticket = 0;  // offer: a secret number that admits one connection

    // Returns nothing if the bytes are not a notice.
    static std::optional<UnixNotice> read(Bytes bytes);
    ByteBuffer write() const;
};

// FrameSplitter cuts a stream into its frames. Each follows its size, which has 4 bytes.
class FrameSplitter {
  public:
    using Size = uint32_t;

    explicit FrameSplitter(size_t max_frame) : max_frame_(max_frame) {}

    // Calls each for the frames that these bytes complete, and keeps the rest. Returns false at a frame that is larger
    // than max_frame; the stream then ends.
    bool feed(Bytes bytes, const std::function<void(Bytes frame)> &each);

    size_t buffered() const { return rest_.size(); }

  private:
    const size_t max_frame_;
    ByteBuffer rest_;  // the beginning of a frame, with its size; takes no memory between frames
};

}  // namespace motet
