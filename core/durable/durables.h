// Durables serves the durable actors of one node. It opens the store for the first of them, and runs the Writer: on a
// thread, or with a timer in a simulation.
// Knows: the actor /system/store of each node. Must never know: what the writer requests.
#pragma once

#include <condition_variable>
#include <thread>

#include "core/durable/job/jobs.h"
#include "core/durable/step/writer_queue.h"
#include "core/durable/task/task_inbox.h"
#include "core/durable/witnesses.h"
#include "core/local/actor/system.h"

namespace motet::durable {

class IndexUpkeep;
class Onlooker;
class TaskRunner;
class Writer;

class Durables final : public Extension {
  public:
    Durables(std::unique_ptr<store::Store> store, int64_t cache_size);
    ~Durables() override;

    static Durables &of(System &system) { return *system.extensions().find<Durables>(); }

    // Replaces the store of the settings. REQUIRES: open() has not been called.
    void use(std::unique_ptr<store::Store> store, const store::Thresholds &thresholds) {
        store_ = std::move(store);
        queue_.thresholds = thresholds;
    }

    // Begins to open the store, unless it has. Errors: CLOSED, NO_THREAD.
    Status open();

    // Sets the function that ends a node whose store this release cannot open. The writer's thread calls it once, with
    // an error INCOMPATIBLE. REQUIRES: open() has not been called.
    void on_unusable(std::function<void(Status)> end_node) { end_node_ = std::move(end_node); }

    WriterQueue &queue() { return queue_; }
    StoreReport report() const { return queue_.report(); }

    void add_layout(const std::shared_ptr<const Layout> &layout);

    // Returns a sentence if the class with this path, or without a path any class, waits for a table or a unique
    // index.
    std::string awaited_tables(std::string_view path = {}) const;

    // Returns the value of Props::make_gates for the actors of a partition.
    decltype(Props::make_gates) gates_of(std::shared_ptr<ClaimGroup> partition);

    // Calls a function once with the id of the store, between two requests of the writer. Until then, it
    // calls it with an empty id after each failure. For a path with a refused table or without a unique index, the
    // store counts as failed, so that other hosts keep or take its keys.
    void on_open(std::string path, std::function<void(const std::string &id)> call);

    // Runs a job after the present round of the writer; see Writer::run_jobs(). A close drops it. Errors: INVALID_STATE
    // (this node uses no store), QUEUE_FULL, CLOSED.
    Status post(Job job);

    // Waits for the first attempt to open the store, and until the tables of all that this node hosts exist, with their
    // unique indexes. Negative: no limit. Errors: TIMEOUT, CLOSED, INVALID_STATE if a table is refused or such an index
    // cannot be built, INCOMPATIBLE if this release cannot open the store.
    Status wait_for_tables(Nanos timeout);

    // Creates an actor that serves tasks. Errors: those of open(), and of TaskServer::spawn().
    Result<Ptr<Cell>> serve_tasks(Cell &parent, const Props &props, ActorName name, const TaskSettings &settings);

    // The node closes; see TaskRunner::drain() and release(). if_running is called first if it must wait for some.
    void await_tasks(std::function<void()> if_running, std::function<void()> done);
    void release_tasks();

    // See Witnesses::compare(). `then` is called between two requests of the writer.
    StoreMatch compare_store(const UniqueAddress &member, const std::string &caller, std::function<void()> then);

    // Takes the error of a close whose actors have not stopped. Returns OUTCOME_UNKNOWN if steps are unconfirmed.
    Status explain(Status late) const;

    // Extension
    Status start(System &system) override;
    std::string hindrance() const override;
    void drain(std::shared_ptr<void> hold) override;
    void close(Nanos) override;

  private:
    class Endpoint;

    void notify();
    void work();
    void simulate();
    void set_timer(Nanos time) MOTET_REQUIRES(mutex_);
    Nanos run();
    Nanos run_tasks();
    void announce_store();
    void end_if_unusable();
    Status spawn_endpoint();
    void send_wakes(const std::set<PartitionId> &posted);
    void send(const std::string &node, TypeId type, Bytes payload);
    Ptr<Cell> endpoint();
    void add_own_limits(std::vector<Problem> &problems);
    void ask_witnesses();
    void on_witness(WitnessFields fields, Ref sender);

    System *system_ = nullptr;
    WriterQueue queue_;
    Jobs jobs_;
    Witnesses witnesses_;
    std::unique_ptr<store::Store> store_;
    std::shared_ptr<Pool> pool_;            // from start()
    std::unique_ptr<Onlooker> onlooker_;    // the same
    std::unique_ptr<IndexUpkeep> indexes_;  // the same
    std::unique_ptr<Writer> writer_;        // from open() until close()
    const std::shared_ptr<TaskInbox> task_inbox_;
    std::unique_ptr<TaskRunner> tasks_;  // the same
    std::atomic<bool> serves_tasks_{false};
    std::function<void(Status)> end_node_;

    std::mutex mutex_;
    std::condition_variable changed_;                     // for the thread, and for the close
    std::condition_variable has_run_;                     // after each round of the writer
    enum class State { unused, open, closed, finished };  // finished: after the close, the thread has ended too
    State state_ MOTET_GUARDED_BY(mutex_) = State::unused;
    enum class Opening { untried, tried, impossible };  // of the store
    Opening opening_ MOTET_GUARDED_BY(mutex_) = Opening::untried;
    bool has_work_ MOTET_GUARDED_BY(mutex_) = false;
    std::thread thread_ MOTET_GUARDED_BY(mutex_);
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    bool has_delayed_commit_ MOTET_GUARDED_BY(mutex_) = false;             // in a simulation
    std::map<std::string, TaskSettings> served_ MOTET_GUARDED_BY(mutex_);  // by kind
    Ptr<Cell> endpoint_ MOTET_GUARDED_BY(mutex_);
    std::vector<std::pair<std::string, std::function<void(const std::string &)>>> on_open_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
