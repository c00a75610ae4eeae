// Surveyor looks for what does not move in a store: messages, tasks, paths without a host, and old snapshots. It only
// reads. The pause after each request grows with its cost, so that a huge store spends little of its time on them.
//
// The path of a durable actor names its state. If a release changes the path, the actors start empty, and the old
// states lie in the store unnoticed. So do the posts for a name that is misspelled.
// Knows: for how long something may stand still. Must never know: members, the kind of store.
#pragma once

#include <map>
#include <string>

#include "core/durable/delivery/waiting_messages.h"
#include "core/durable/job/jobs.h"
#include "core/durable/step/writer_queue.h"
#include "core/durable/task/task_report.h"
#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet::durable {

class Surveyor {
  public:
    Surveyor(System &system, WriterQueue &queue) : system_(system), queue_(queue) {}

    // Adds the jobs that are due, one after the other. Their answers go to the report, which must outlive them.
    // is_quiet: the last poll has shown that no message is due. is_empty: it has shown that for this partition.
    using IsEmpty = std::function<bool(const PartitionId &)>;
    void survey(Jobs &jobs, bool is_quiet, const IsEmpty &is_empty, StoreReport &report);

    // Something has changed that an operator expects to see by this time.
    void hasten(Nanos time) {
        count_.at = std::min(count_.at, time);
        is_idle_ = false;
    }

    // The store has work, so the long pauses of an idle node end.
    void wake() { is_idle_ = false; }

    // Returns whether the last survey has found nothing that could become a problem.
    bool is_idle() const { return is_idle_; }

  private:
    struct Pace {
        Nanos at = 0;
        Nanos not_before = 0;
    };

    struct Pass {
        Jobs &jobs;
        StoreReport &report;
        bool is_quiet = false;
        bool inspects = false;
        std::shared_ptr<void> token;  // which each of its jobs has
    };

    bool is_due(const Pace &pace, Nanos longer_if_idle) const;
    void count(Pass pass, const IsEmpty &is_empty);
    void name_parked(Pass pass, int64_t count);
    void list_paths(Pass pass);
    void inspect(Pass pass, std::vector<std::string> paths, Nanos begin);
    void go_on(Pass pass);
    void judge_paths(std::span<const std::string> paths, std::span<const store::DueOfPath> due, StoreReport &report);
    void judge_inbox(std::span<const store::InboxRows> queues, StoreReport &report);
    void judge_snapshot(const std::optional<store::OldestSnapshot> &snapshot, StoreReport &report);

    System &system_;
    WriterQueue &queue_;
    UnderWay passes_;
    Pace count_;
    Pace inspection_;
    bool is_idle_ = false;
    TaskReport tasks_;
    bool has_open_tasks_ = false;
    std::map<std::string, int> unhosted_;             // in how many inspections in a row
    std::map<int64_t, std::pair<int, Nanos>> inbox_;  // the same for the first rows of the inbox, and since when
    std::string snapshot_;                            // the id of the oldest one
    Nanos snapshot_since_ = 0;
};

}  // namespace motet::durable
