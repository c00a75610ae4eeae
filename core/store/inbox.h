// The request of a Store that turns the rows of the table `inbox` into posts. docs/inbox.md describes that table as
// applications see it. A move needs no claim and can be repeated, because it posts only the rows that it has deleted.
// Knows: which post a row becomes. Must never know: what its arguments mean.
#pragma once

#include <functional>

#include "core/store/store.h"

namespace motet::store {

// The type of such a post is its class, a dot, its method as the row has it, and this. Its data is the JSON of the row.
constexpr std::string_view kInboxSuffix = "+json";

// The posts of one move.
struct Portion {
    int64_t first_id = 0;
    int64_t last_id = 0;  // 0: there are none
    int64_t nonce = 0;
};

// The ordinary or the background rows of one class. Their posts have a line of their own at each key.
struct InboxQueue {
    std::string entity;
    std::string path;
    int32_t count = 1;  // as in Message
    bool is_background = false;
    std::vector<Portion> earlier = {};  // for the pace of background rows; see pace_queue()
};

struct InboxMove {
    std::vector<InboxQueue> queues;
    int32_t most = 0;    // of each queue, from its lowest id. Ids commit out of order, so a cursor would skip rows
    std::string origin;  // of the posts
    Millis now = 0;
    int64_t nonce = 0;  // as in Batch
};

// The result for one queue.
struct Moved {
    std::vector<Portion> portions = {};  // the earlier ones that still have new posts, and that of this move
    std::vector<std::string> keys = {};  // of the rows that it has found
    bool waits = false;                  // for the earlier portions
    bool is_locked = false;              // another session holds a lock on the table or on a row
};

// Begins the result for a queue. It waits while more than a quarter of a portion is new: its posts have not been read,
// or wait behind another one in the backlog of their key. To wait for all would let one slow key stop a whole backfill.
Moved pace_queue(const InboxQueue &queue, int32_t most, const std::function<int64_t(const Portion &)> &count_new_posts);

// Returns the post of a row, without its type and data.
Message post_of_row(const InboxQueue &queue, const std::string &key, std::string_view traceparent);

}  // namespace motet::store
