// Followers answers the asks of those that follow the entities of one partition. An ask waits here until its feed has
// news. The writer runs this between its commits, so a follower sees only what is stored, and no entity takes part.
// Knows: which ask waits for which feed. Must never know: how the store is read, where the followers are.
#pragma once

#include <list>
#include <variant>

#include "core/durable/follow/feed.h"
#include "core/durable/step/writer_queue.h"

namespace motet {
class Contracts;
}

namespace motet::durable {

// Of all partitions of a node.
struct FollowLoad {
    FollowerCounts &counts;
    const Contracts &contracts;
    const int32_t page_items;
    int64_t feeds = 0;
    int64_t waiters = 0;
    int64_t cached = 0;    // bytes that the store has too
    int64_t progress = 0;  // bytes
};

class Followers {
  public:
    // An ask then gets an empty page, so that its caller can tell silence from a loss.
    static constexpr Nanos kLongestWait = 20 * kSecond;

    Followers(const Layout &layout, FollowLoad &load) : layout_(layout), load_(load) {}
    Followers(const Followers &) = delete;
    ~Followers();

    // Takes a Follow, a TaskProgress, or a step's read of the progress.
    void take(std::shared_ptr<Question> question, Nanos now) MOTET_OUTWARD;

    void claimed(Nanos now) { complete_at_ = now + 3 * kProgressPause; }
    void confirmed(const std::string &key, const Step &step, store::LastCommit commit);

    // Makes the callers ask again, and forgets all that the store has. key: nullptr stands for all.
    void fail_all(const std::string &why, const std::string *key = nullptr) MOTET_OUTWARD;

    // Makes the next serve() look at all feeds. Returns false if there are none.
    bool tick(Nanos now);

    // What a feed needs from the store.
    struct Need {
        std::pair<std::string, std::string> feed;
        std::optional<store::RowRange> range;  // none: the state of the key
        std::shared_ptr<Question> question;    // of the follower for which it asks
        std::shared_ptr<void> ticket;          // the feed has no other need while this exists
    };

    // Answers what it can, and returns what it needs for the others. The result of each goes to one of the next two
    // functions, when all commits that it can have seen are confirmed. A need that is dropped comes again.
    std::vector<Need> serve(Nanos now) MOTET_OUTWARD;
    void take_rows(const Need &need, const store::FoundRows &found) MOTET_OUTWARD;
    void take_state(const Need &need, std::shared_ptr<const store::State> state);

    bool has_work() const { return !changed_.empty(); }

  private:
    using Name = std::pair<std::string, std::string>;  // a key, and a list, "state", or a task after kTaskPrefix
    static constexpr char kTaskPrefix = '\x01';        // with which no list begins

    struct Waiter {
        std::shared_ptr<Question> question;
        FollowFields cursor;
        Nanos until = 0;
    };

    struct Entry {
        std::variant<ListFeed, StateFeed, ProgressFeed> feed;
        size_t table = 0;
        std::list<Waiter> waiters = {};
        Nanos used_at = 0;
        int64_t bytes = 0;
        int64_t most_waiters = 0;       // since the last tick
        int64_t followers = 0;          // as FollowerCounts has them
        std::weak_ptr<void> need = {};  // its ticket, unless a step has made the answer useless

        int64_t waiting_followers() const;
    };

    Entry &entry_of(const Name &name, Nanos now);
    Status add_follower(const std::shared_ptr<Question> &question, Nanos now);
    Status add_progress(const Question &question, Nanos now);
    void add_waiter(const Name &name, Waiter waiter, Nanos now);
    void serve(const Name &name, Entry &entry, Nanos now, std::vector<Need> &needs);
    void report_gap(const Question &question, const Name &name, const News &gap) const;
    Entry *find_needy(const Need &need);
    void account(Entry &entry, int64_t bytes);
    void count(const Name &name, Entry &entry, int64_t followers);

    const Layout &layout_;
    FollowLoad &load_;
    Nanos complete_at_ = INT64_MAX;  // each task that runs has reported its progress by then
    std::map<Name, Entry> entries_;
    std::set<Name> changed_;
};

}  // namespace motet::durable
