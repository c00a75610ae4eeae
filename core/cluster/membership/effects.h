// Effects are what the membership machine wants its driver to do, in their order.
#pragma once

#include <string>
#include <variant>

#include "core/base/log.h"
#include "core/cluster/state/codec.h"
#include "core/cluster/state/events.h"
#include "core/cluster/table/member_table.h"

namespace motet {

struct SendPacket {
    Address to;
    PacketBytes bytes;
};
struct EmitEvent {
    ClusterEvent event;
};
struct WriteLog {
    LogLevel level;
    std::string text;
};
// Ask the discovery. Its answer goes to Membership::discovered().
struct LookUp {};
// A member has been silent for a while. Ask the transport when it last received anything from that member. The answer
// goes to Membership::on_traffic().
struct AskForSigns {
    UniqueAddress member;
};
// Run a round on the table of members. Unless it is a leave, the answer goes to Membership::on_round().
struct RunRound {
    TableRound round;
};
// The node is Exiting. It stays a member until Membership::confirm_exit().
struct BeginExit {};
// The time allowed for joining has passed, or this node's configuration fits no cluster that it could join.
struct GiveUpJoining {
    bool incompatible;
};
// The node is no longer a member: it left, or it was declared down. The machine does nothing from now on.
struct EndMembership {
    bool downed;
};
// The reserved data of a member have changed. The modules that read them must look again.
struct NotifyModules {};
// The process of a member has certainly ended, and its actors with it.
struct ReportDeath {
    UniqueAddress member;
};
// An instance that has been another member before wants to join, or this one does. Remoting may have quarantined it.
struct Readmit {
    UniqueAddress member;
};

// A node with message types asks to join. Have them checked. The answer goes to Membership::on_vetted().
struct VetJoiner {
    Packet packet;  // with a Join
    Address from;
};
using Effect = std::variant<SendPacket, EmitEvent, WriteLog, LookUp, AskForSigns, BeginExit, GiveUpJoining,
                            EndMembership, NotifyModules, ReportDeath, VetJoiner, RunRound, Readmit>;

}  // namespace motet
