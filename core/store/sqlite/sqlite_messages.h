// SqliteMessages runs the statements in sql/messages.sql, about posts, reminders, their backlogs and their receipts.
// store.h describes what they do. The caller begins and ends the transaction.
// Knows: the tables messages, backlogs and receipts. Must never know: states, nodes.
#pragma once

#include "core/store/sqlite/sqlite_file.h"
#include "core/store/store.h"

namespace motet::store {

// A queue is a backlog, or the rest of a partition. This moves the path, partition and backlog of its argument to the
// next queue that has messages, and returns false after the last one.
bool to_next_queue(SqliteFile &file, MessageId &queue);

class SqliteMessages {
  public:
    explicit SqliteMessages(SqliteFile &file) : file_(file) {}

    // Returns the number of partitions of a path; 0 if it has no claims.
    int32_t count_of(const std::string &path);

    // Ends the backlogs of a path, so that its messages can move to other partitions.
    void end_backlogs(const std::string &path);

    // What a read may still return, in bytes.
    struct Budget {
        int64_t outside = 0;
        int64_t of_backlogs = 0;
    };
    Due read(const Read::Partition &partition, Millis now, Budget &budget);
    Result<bool> write(const Batch &batch);  // returns whether it has left out a post
    ListedIds list_ids(const ActorId &actor, const std::string &after, int32_t most);
    bool has_id(const ActorId &actor, const std::string &once);
    std::vector<Recalled> recall(const Recall &recall);
    bool is_idle(Millis now);  // returns whether no message is due, and no backlog exists
    Survey survey(std::span<const Claim> claims, Millis now);

    // Returns the row of the stored message with the actor and the name of this one; its id is 0 if there is none.
    MessageId find_named(const Message &message);
    void erase(int64_t id, Millis due);
    void erase_named(const ActorId &actor);

  private:
    bool has_backlog(const std::string &path, int64_t backlog);
    int64_t backlog_for(const std::string &path, const SqliteFile::Rows &message);
    SqliteFile::Rows rows_of(const std::string &path, int32_t partition, int64_t backlog, Millis first, Millis last);
    void read_backlog(const Read::Partition &partition, int64_t backlog, Millis backlog_due, Due &due, int64_t &budget);
    void note_oldest(const Claim &claim, int64_t backlog, Millis now, Waiting &waiting);
    bool renew(const Message &message);
    bool insert(const Batch &batch);
    void gather(const Gather &gather, Millis now);

    SqliteFile &file_;
};

}  // namespace motet::store
