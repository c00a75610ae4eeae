// SqliteMessages has the statements of the SQLite store about posts, reminders and their backlogs. store.h describes
// what they do. The caller begins and ends the transaction.
// Knows: the tables messages, backlogs and once. Must never know: states, nodes.
#pragma once

#include "core/store/sqlite/sqlite_file.h"
#include "core/store/store.h"

namespace motet::store {

class SqliteMessages {
  public:
    explicit SqliteMessages(SqliteFile &file) : file_(file) {}

    void create_tables();

    // Returns the number of partitions of a path; 0 if it has no claims.
    int32_t count_of(const std::string &path);

    // Ends the backlogs of a path, so that its messages can move to other partitions or to another path.
    void end_backlogs(const std::string &path);
    void note_claim(const Claim &claim);

    // What a read may still return, in bytes.
    struct Budget {
        int64_t outside = 0;
        int64_t of_backlogs = 0;
    };
    Due read(const Read::Partition &partition, Millis now, Budget &budget);
    bool write(const Batch &batch);  // returns whether it has left out a post
    std::vector<Recalled> recall(const Recall &recall);
    bool is_idle(Millis now);  // returns whether no message is due, and no backlog exists
    void erase_reminders(const ActorId &actor);

    std::vector<StoredMessage> list(const MessageQuery &query);
    int64_t retry(const Selection &selection);
    int64_t discard(const Selection &selection);
    void discard_row(int64_t id);         // leaves the claim alone
    void move_senders(const Move &move);  // follows the move of the states
    Message find(int64_t id);
    int64_t pause_all();  // returns their number
    Survey survey(std::span<const Claim> claims, Millis now);

  private:
    void revoke_claim_of(int64_t id);
    bool has_backlogs(const Claim &claim);
    bool has_backlog(const std::string &path, int64_t backlog);
    SqliteFile::Rows rows_of(const std::string &path, int32_t partition, int64_t backlog, Millis first, Millis last);
    void read_backlog(const Read::Partition &partition, int64_t backlog, Millis backlog_due, Due &due, int64_t &budget);
    void note_oldest(const Claim &claim, int64_t backlog, Millis now, Waiting &waiting);
    void erase(int64_t id, Millis due);
    bool renew(const Message &message);
    bool insert(const Batch &batch);
    void gather(const Gather &gather, Millis now);
    std::vector<int64_t> select(const Selection &selection);

    SqliteFile &file_;
};

}  // namespace motet::store
