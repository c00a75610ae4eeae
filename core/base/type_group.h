// What a message of the engine is, and which nodes may send it. core/local/message/signals.def describes the values.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/rights.h"

namespace motet {

// The number of a message type; see TypeTable.
using TypeId = int32_t;

enum class TypeGroup : uint8_t { none, hook, signal, event, command, request, reply, protocol };

// The possible senders of a message from another node.
enum class Sender : uint8_t {
    any,   // also an actor of a third node, because messages are forwarded
    peer,  // only an actor of that node
};

enum class Wrapper : uint8_t { none, plain, for_gate };

struct EngineType {
    TypeId type = 0;
    const char *name = nullptr;
    TypeGroup group = TypeGroup::none;
    Rights needed = Rights::self;  // to send it to this node
    Sender sender = Sender::any;
    Wrapper wrapper = Wrapper::none;
};

// Types with consecutive numbers.
struct TypeRange {
    TypeId first;
    TypeId last;

    bool contains(TypeId type) const { return first <= type && type <= last; }
};

// A name under which an actor subscribes to several events. A name has one Topic for each range of its events.
struct Topic {
    std::string_view name;
    TypeRange events;
};

}  // namespace motet
