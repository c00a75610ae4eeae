// TableLink carries the rounds of one node to the table of members, without blocking the caller. The simulator has its
// own.
#pragma once

#include <functional>
#include <memory>

#include "core/cluster/table/member_table.h"

namespace motet {

class TableLink {
  public:
    using Answer = std::function<void(Result<TableContent>)>;
    using KeyAnswer = std::function<void(Result<std::vector<KeyRow>>)>;

    virtual ~TableLink() = default;

    // Runs a round after the earlier ones. The answer comes later, on any thread, but not after close() has returned.
    virtual void run(TableRound round, Answer answer) = 0;
    virtual void read_keys(KeyRound round, KeyAnswer answer) = 0;

    // See MemberTable::exists().
    virtual bool exists() const = 0;

    // Gives the rounds that are left at most this time, and drops all later ones. Must not be called in an answer.
    virtual void close(Nanos within) = 0;
};

// Gives a table a thread of its own, so that a renewal waits for no other work. The thread starts with the first
// request.
std::shared_ptr<TableLink> link_by_thread(std::unique_ptr<MemberTable> table);

}  // namespace motet
