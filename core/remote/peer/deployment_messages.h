// The system messages about an actor that one node creates for a parent on another node: create, order (what the parent
// decides) and report (what has happened to the actor).
//
// Thread of the transport.
// Knows: their encoding. Must never know: actors, when a message is sent.
#pragma once

#include <string_view>

#include "core/base/byte_buffer.h"
#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/system_message.h"
#include "core/local/message/wire.h"

namespace motet {

class Peer;

namespace deployment_message {

// The parent of all actors that other nodes create on a node. It is a child of /user.
constexpr std::string_view kGuardian = "$remote";

// What every message names: the actor and its proxy, each as a path on its own node, and the trace of the step.
struct Header {
    std::string_view actor;
    std::string_view proxy;
    TraceContext trace;
};

void send_create(Peer &peer, Now now, const Header &header, std::string_view type, Bytes arguments);

// order: "restart", "resume" or "stop".
void send_order(Peer &peer, Now now, const Header &header, std::string_view order, const Status &reason);

// event: "created", "refused" or "failed".
void send_report(Peer &peer, Now now, const Header &header, std::string_view event, const Status &reason);

// Returns the system message for a local actor that follows from a received order or report, with its reason and trace.
SystemMessage *to_local(SystemKind kind, const wire::System &message);

}  // namespace deployment_message

}  // namespace motet
