// ControlLink is one connection of an operator to a node on any machine. It never connects a second time.
// Knows: ZeroMQ, the form of a reply. Must never know: commands, or where the keys come from.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/node/manage/control_service.h"
#include "core/remote/keys/curve_key.h"

namespace motet {

class ControlLink {
  public:
    // endpoint: of ZeroMQ. expected: the key of the node; none: nothing is encrypted. Errors: BAD_ADDRESS, TRANSPORT.
    static Result<std::unique_ptr<ControlLink>> open(const std::string &endpoint, const CurveKeyPair &own,
                                                     const std::optional<CurveKey> &expected);
    ~ControlLink();

    void send(Bytes frame);

    // Errors, each without a message: TIMEOUT; and those that end the link: NOT_FOUND (no node listens there),
    // UNTRUSTED (it refuses the key), CLOSED.
    Result<ControlReply> receive(Nanos timeout);

  private:
    struct Sockets;
    ControlLink();

    const std::unique_ptr<Sockets> sockets_;
    Code ended_ = Code::OK;
};

}  // namespace motet
