// A Feed is one thing of one entity that has followers: a list, its state, or the progress of a task. It keeps the
// latest part in memory, so that followers which are up to date cost the store nothing. Knows: cursors. Must never
// know: asks, the store.
#pragma once

#include <deque>

#include "core/call/follow.h"
#include "core/durable/step/progress.h"
#include "core/durable/step/step_rows.h"
#include "core/store/store.h"

namespace motet::durable {

constexpr int64_t kMaxPageBytes = int64_t{256} << 10;  // unless it has only one item

// What a feed has for one cursor.
struct News {
    enum class Kind : uint8_t { none, page, needs_store, gap };

    Kind kind = Kind::none;
    int64_t after = 0;  // the next cursor
    uint64_t mark = 0;
    std::string type = {};  // for a gap, its description
    std::vector<std::string> items = {};
    store::LastCommit commit = {};  // a part of the next cursor of a list
};

// Replaces the cursor that a program has given by the fields for which it stands. Errors: INVALID.
Status resolve_cursor(FollowFields &fields);

// A store that has gone back gives the numbers of lost rows to new ones. So a cursor also names a commit after which
// the list had all its rows, and a follower gets a page only if the store still has that commit.
//
// As a text, the cursor of a row is its number, a dot, and three numbers in hexadecimal: the mark of its list, and the
// writer and number of that commit.
class ListFeed {
  public:
    ListFeed(std::string type, int32_t page_items) : type_(std::move(type)), page_items_(page_items) {}

    News news(const FollowFields &cursor) const;

    // Returns the range that the store must read, and takes its result. Commits can come between these, except one that
    // deletes the list.
    store::RowRange range(const FollowFields &cursor) const;
    News take(const store::RowRange &range, const store::FoundRows &found);

    // These two remove the commit from a cursor if the store has it. The first knows only the last change of the list.
    // The second takes a read for the writer of that cursor, and returns whether it could.
    void accept(FollowFields &cursor) const;
    static bool accept(FollowFields &cursor, const store::FoundRows &found);
    static News gap_of_lost_commit();

    void confirmed(const StepRows &rows, size_t table, store::LastCommit commit);

    // Keeps at most this many bytes, and returns how many it has.
    int64_t shrink(int64_t most);

  private:
    // These require the counter.
    int64_t resolve(const FollowFields &cursor) const;
    uint64_t mark() const;
    News empty_page(int64_t after) const;
    std::string item_of(int64_t number, std::string_view row) const;
    bool is_of_erased_list(const FollowFields &cursor) const;

    const std::string type_;
    const int32_t page_items_;
    std::optional<store::Counter> counter_;
    std::deque<std::string> items_;  // those of the last numbers, without any that is missing
    int64_t bytes_ = 0;
};

class StateFeed {
  public:
    // type: of the item while there is no state.
    explicit StateFeed(std::string type) : type_(std::move(type)) {}

    News news(const FollowFields &cursor);
    void set(std::shared_ptr<const store::State> state);
    int64_t shrink(int64_t most);

  private:
    uint64_t mark();

    const std::string type_;
    std::shared_ptr<const store::State> state_;  // nullptr: it is not in memory
    uint64_t mark_ = 0;                          // a hash of it; 0: not computed
};

class ProgressFeed {
  public:
    explicit ProgressFeed(int32_t page_items) : page_items_(page_items) {}

    // A run gives the events begin, item for each of its items, and end. A later run can begin without that end.
    // is_complete: a task that runs would have reported by now.
    News news(const FollowFields &cursor, bool is_complete) const;

    // has_room: for further items.
    ProgressAnswer take(const Progress &progress, bool has_room, Nanos now);

    // The entity has canceled or replaced the task, or has handled its outcome.
    void end();

    // Forgets a task whose node has fallen silent. Returns whether it still has one.
    bool expire(Nanos now);

    bool is_known() const { return serial_ != 0; }
    const std::vector<std::string> &items() const { return items_; }
    int64_t shrink(int64_t) const { return bytes_; }

  private:
    void drop_items();

    int32_t page_items_;
    uint64_t serial_ = 0;
    std::pair<int64_t, int64_t> run_;  // the start of the task, and its run
    bool is_live_ = false;
    bool has_ended_ = false;
    Nanos heard_at_ = 0;
    std::string type_ = "task.event";
    std::vector<std::string> items_;
    int64_t bytes_ = 0;
};

}  // namespace motet::durable
