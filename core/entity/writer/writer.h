// Writer makes all requests of a node to its store: it commits the steps in groups, claims partitions, loads states and
// reads stored messages. It has no thread or timer. docs/internals/store.md explains why its protocol is safe.
// Knows: claims, and which batch is in doubt. Must never know: the kind of store, handlers.
#pragma once

#include "core/entity/job/jobs.h"
#include "core/entity/writer/load_limit.h"
#include "core/entity/writer/path_watch.h"
#include "core/entity/writer/surveyor.h"
#include "core/entity/writer/suspects.h"
#include "core/entity/writer/table_upkeep.h"
#include "core/entity/writer/uploads.h"

namespace motet::durable {

class Writer {
  public:
    Writer(System &system, WriterQueue &queue, Jobs &jobs, store::Store &store);

    // Makes at most one request of each kind, and blocks meanwhile. Returns when to call it again, unless the queue
    // gets work before.
    Nanos run();

    // Stores what the actors have left behind at their stop, unless the store fails. That keeps an orderly close from
    // counting against the stored messages that it has interrupted.
    void finish();

    // Runs the jobs that were added since run(). They fail without a request if the store is not open, as it is not
    // while a batch is in doubt. are_routine: they change nothing that an operator expects to see at once.
    void run_jobs(bool are_routine = false);
    bool is_open() const { return link_.is_open; }

    // Returns the partitions of other nodes that have got posts since the last call.
    std::set<PartitionId> take_posted() { return std::exchange(posted_, {}); }

    const StoreReport &report() const { return report_; }

    // Returns the name of this node in claims and heartbeats.
    const std::string &node() const { return node_; }

  private:
    void take_requests();
    void take(Request &request);
    PartitionWriter &host(const std::shared_ptr<ClaimGroup> &partition);
    PartitionWriter *find(const Cell &actor);
    void tick();
    Nanos partitions_due() const;

    Status make_requests();
    Status serve_partitions();
    void note_result(const Status &status);
    Status open();
    Status recall();
    Status watch_paths();
    Status poll();
    Status claim();
    Status send_claims(std::span<const store::Claim> claims);
    Status load();
    Status recheck(std::span<const store::Claim> claims);
    Status read();
    void note_lag(const store::Message &message, store::Millis now);
    Status survey();
    Status serve_tables();

    Status commit();
    std::set<const PartitionWriter *> add_changes(store::Batch &batch, int64_t bytes);
    bool gathers(bool has_changes);
    void build_batch();
    Status settle();
    Status reject(const Status &why);
    void begin_anew(const std::string &why);
    void confirm(bool has_repeats);
    void confirm_steps(Now now);
    Status meet_owners(std::span<const store::Claim> own, std::span<const store::Claim> stored);
    Result<bool> resume(PartitionWriter &hosted);
    void lose_all(Code code);
    void lose(const store::Claim &own, const store::Claim *found, Code code);

    System &system_;
    WriterQueue &queue_;
    Jobs &jobs_;
    store::Store &store_;
    const std::string node_;
    PathWatch paths_{system_, store_};
    StoreReport report_;
    Nanos now_ = 0;
    struct {
        Nanos tick = 0;
        Nanos partitions = 0;  // until then, no partition needs more than the commit of its steps
        Nanos lag_reset = 0;
    } next_;
    Surveyor surveyor_{system_, queue_};
    struct {
        bool is_due = false;
        int64_t revision = 0;  // see Store::revision_if_idle()
    } poll_;

    struct {
        bool is_open = false;
        int failures = 0;  // in a row
        Nanos retry_at = 0;
        size_t claims_at_once = 4;
    } link_;
    LoadLimit load_limit_;

    std::deque<Request> requests_;
    int64_t known_ids_ = 0;
    struct {
        TableLocks locks;
        Readers readers;
        TableUpkeep upkeep;
    } tables_{TableLocks(system_), {queue_.faults(), tables_.locks}, TableUpkeep(system_)};
    Hosted hosted_;
    std::set<PartitionId> posted_;
    Suspects suspects_;
    Uploads uploads_{queue_, store_};

    std::deque<Request> steps_;          // that are not confirmed, except those that wait for a lock
    std::optional<store::Batch> batch_;  // of the first ones
    struct {
        size_t steps = 0;
        bool is_in_doubt = false;  // an attempt to commit it has had no answer
        bool is_upkeep = false;
        size_t suspects = 0;  // the store has rejected one of so many first steps
    } of_batch_;
    struct {
        store::LastCommit commit;
        Nanos time = 0;
        Nanos duration = 0;
    } last_;
    struct {
        int32_t steps = 0;  // of the posts that have gone straight to their actors since the last batch
        Nanos until = 0;
    } awaited_;
};

}  // namespace motet::durable
