// ClusterControl is the operator's side of OperatorSessions: it finds the members in their table, and sends commands to
// them. It is not a node, so it has no address, and the cluster does not notice it. One thread at a time may use it.
//
// Each member gets another key. So a program that has taken the port of a dead member learns none that opens a living
// one.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/config/config.h"
#include "core/cluster/table/member_table.h"
#include "core/local/message/address.h"
#include "core/node/manage/control_link.h"

namespace motet {

class ClusterControl {
  public:
    // Reads the table. Errors: BAD_VALUE, NOT_FOUND (no node runs), UNTRUSTED, and those of the database.
    static Result<std::unique_ptr<ClusterControl>> open(const Config &config, Nanos timeout);

    // Returns the addresses at the last read, the oldest first.
    std::vector<std::string> members() const;

    // member: its address; empty: any, and the same one as long as it answers. A command is never sent twice. Errors:
    // NOT_FOUND (no member has got the command), TIMEOUT, OUTCOME_UNKNOWN (the connection has ended).
    Result<ControlReply> call(const std::string &member, std::string_view command, Nanos timeout);

  private:
    struct Member {
        Address address;
        std::string key;
    };
    struct Connection {
        CurveKeyPair own;
        Nanos written_at = 0;  // of its row
        std::unique_ptr<ControlLink> link;
    };

    Status read_members();
    Result<ControlReply> gather_types(std::string_view line, Nanos timeout);
    Result<Connection> begin_greeting(const Member &member);
    Result<std::string> connect(const std::string &wanted, Nanos deadline);

    const SystemClock clock_{};
    std::unique_ptr<MemberTable> table_;
    std::string url_;     // for errors
    std::string system_;  // empty: not known yet
    std::string ipc_directory_;
    std::vector<Member> members_;
    Nanos read_at_ = 0;
    std::map<std::string, Connection> connections_;  // that were admitted, by the address
    std::string any_;                                // the member for commands that name none
};

}  // namespace motet
