// IndexUpkeep has the declared indexes built that the tables of this node's classes lack, one at a time. The code of a
// class relies on its unique indexes, so it is held back on this node until these have been found once.
// Knows: which indexes are missing, and when to try again. Must never know: how a store builds one, or which node does.
#pragma once

#include "core/durable/job/jobs.h"
#include "core/durable/step/writer_queue.h"
#include "core/local/actor/system.h"

namespace motet::durable {

struct IndexBuild {
    store::TableRef table;
    store::Index index;
    std::string fields;  // see published_fields()
    store::Millis now = 0;
};

// Calls StoreQueries::build_index(). Further error: INVALID if a unique index would miss states that are not published.
Status check_and_build(store::StoreQueries &store, const IndexBuild &build);

// The thread of the writer calls advance(). Any thread can call the others.
class IndexUpkeep {
  public:
    struct Hold {
        enum class Stage : uint8_t { none, unchecked, building, failed };

        Stage stage = Stage::none;
        std::string text = {};  // a sentence
    };

    // notify: asks for a round of the writer.
    IndexUpkeep(System &system, WriterQueue &queue, std::function<void()> notify)
        : system_(system), queue_(queue), notify_(std::move(notify)) {}

    // Follows WriterQueue::add_layout().
    void add(const Layout &layout);

    // Adds the jobs that look for the indexes, and then begin the next build.
    void advance(Jobs &jobs);
    bool is_due() const { return check_at_ != INT64_MAX && system_.clock().mono() >= check_at_; }

    // Returns what holds back the class with a path: an index, or a table that is unchecked or refused. Without a path,
    // it returns the hold with the latest stage.
    Hold hold(std::string_view path = {}) const;

    void add_problems(std::vector<Problem> &problems) const;

  private:
    struct Wanted {
        store::TableRef table;
        const store::Index *index;  // in that table
        std::string fields;         // see published_fields()
        bool holds_back = false;
        bool is_checked = false;
        bool is_missing = false;
        bool is_complete = false;  // although it may be missing; see TableIndexes::enforced
        bool is_busy = false;      // its table; see TableIndexes
        std::string blocker = {};
        Nanos since = 0;  // of its absence, or of the present blocker
        Nanos build_at = 0;
        std::string error = {};   // of the last build
        bool has_failed = false;  // that error is a verdict of the database, and not one of the connection
        int32_t failures = 0;

        std::string name() const;
        std::string describe() const;
    };

    void note_found(const store::TableRef &table, const store::TableIndexes &found);
    void build_next(Jobs &jobs);
    void make_way(Jobs &jobs, Nanos now) MOTET_REQUIRES(mutex_);
    Status note_built(Wanted &wanted, Status status, Nanos begin);

    System &system_;
    WriterQueue &queue_;
    const std::function<void()> notify_;
    UnderWay builds_;
    std::atomic<Nanos> check_at_{INT64_MAX};

    mutable std::mutex mutex_;
    std::vector<std::shared_ptr<Wanted>> wanted_ MOTET_GUARDED_BY(mutex_);  // those of one table are neighbors
};

}  // namespace motet::durable
