// The system messages about an actor that one node creates for a parent on another node: create, order (what the parent
// decides) and report (what has happened to the actor).
//
// Knows: their encoding. Must never know: actors, when a message is sent.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/byte_buffer.h"
#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/actor/lifecycle/supervisor.h"
#include "core/local/message/signals.h"
#include "core/local/message/system_message.h"
#include "core/local/message/wire.h"

namespace motet {

class Peer;

namespace deployment_message {

struct Creation {
    std::string type;
    Bytes arguments;
    std::string parent;  // its path on its own node
    Backoff backoff;
};

// An order or a report.
struct Notice {
    std::string name;  // such as "restart" or "failed"
    Code code = Code::OK;
    std::string error = {};
    FailedAt at = FailedAt::work;  // this and the next two: as in SystemMessage
    Nanos delay = 0;
    uint64_t number = 0;
    bool is_awaited = false;  // see RemoteParent::awaits_end

    static Notice of(std::string_view name, const SystemMessage &message);
    SystemMessage *to_local(SystemKind kind, const TraceContext &trace) const;
};

// The system messages that a proxy passes on to its actor. Both return nothing for the others.
std::optional<std::string_view> order_of(SystemKind kind);
std::optional<SystemKind> kind_of(std::string_view order);

ByteVector encode_creation(const Creation &creation);
ByteVector encode_order(const Notice &order);
ByteVector encode_report(const Notice &report);

// These return nothing if the content is malformed.
std::optional<Creation> decode_creation(Bytes content);
std::optional<Notice> decode_order(Bytes content);
std::optional<Notice> decode_report(Bytes content);

// What every message names: the actor and its proxy, each as a path on its own node, and the trace of the step.
struct Header {
    std::string_view actor;
    std::string_view proxy;
    TraceContext trace;
};

// Thread of the transport.
void send(Peer &peer, Now now, wire::SystemKind kind, const Header &header, Bytes content);

}  // namespace deployment_message

}  // namespace motet
