// TableKeys reads the public keys and addresses in the table of members, and posts them for the transport. It does that
// every two seconds, and at once when the transport misses a key. On a client, each read also renews the client's row.
// Knows: which keys count after a read. Must never know: leases, connections.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/cluster/table/table_link.h"
#include "core/local/actor/system.h"
#include "core/remote/keys/key_board.h"

namespace motet {

// Turns successive reads of the table into the keys that a node accepts.
class KeyHistory {
  public:
    // A key stays valid for this long after its row has gone. A node that leaves gives up its row before it sends its
    // last messages, and a client needs a moment to write its row again after an outage of the database.
    static constexpr Nanos kGrace = 5 * kSecond;

    std::vector<PostedKey> after_read(Nanos now, const std::vector<KeyRow> &rows);

  private:
    struct Known {
        PostedKey::Kind kind = PostedKey::Kind::client;
        std::optional<Nanos> missing_since;
    };

    std::map<CurveKey, Known> known_;
    std::deque<CurveKey> removed_;  // of members, the oldest first
};

class TableKeys final : public RefCounted {
  public:
    using Members = std::function<void(std::vector<Address>)>;

    // board: nullptr if nothing is encrypted. members: makes this node a client, and gets the addresses of the members
    // after each read.
    TableKeys(System &system, std::shared_ptr<TableLink> link, Ptr<KeyBoard> board, Members members)
        : system_(system), link_(std::move(link)), board_(std::move(board)), members_(std::move(members)) {}

    void start();
    // REQUIRES: the link is closed.
    void close();

  private:
    void tick();
    void read();
    void on_read(const Result<std::vector<KeyRow>> &rows);
    Status apply(const std::vector<KeyRow> &rows);

    System &system_;
    const std::shared_ptr<TableLink> link_;
    const Ptr<KeyBoard> board_;
    Timer timer_;
    KeyRound round_;  // without the workers; constant after start()

    // Only the answer of the one running read uses these.
    Members members_;
    KeyHistory history_;
    bool has_failed_ = false;

    std::mutex mutex_;
    bool is_reading_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_wanted_again_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
