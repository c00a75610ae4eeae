// A job is a request to the store that needs no particular connection, and a function that takes its answer. The
// request is plain data, and reaches no actor and no state of the node. Only the second function does, on the thread of
// the writer. So the code that adds a job does not depend on where its request runs.
//
// If the store gains from that, a job runs in the Pool, and commits go on beside it. The second function must then
// expect that actors, claims and partitions have come and gone meanwhile. Only a job of Lane::in_turn is safe from
// that. It runs on the writer's own connection, as any job does for which the pool has none. Knows: which jobs wait.
// Must never know: what they request, claims, actors.
#pragma once

#include <algorithm>
#include <atomic>
#include <optional>
#include <type_traits>

#include "core/durable/job/pool.h"

namespace motet::durable {

// Counts the jobs that have one of its tokens, and have not ended. That stays true however a job ends.
class UnderWay {
  public:
    std::shared_ptr<void> token() const { return token_; }
    size_t count() const { return static_cast<size_t>(token_.use_count() - 1); }
    bool any() const { return count() > 0; }

  private:
    std::shared_ptr<void> token_ = std::make_shared<char>();
};

// make_job() creates it.
struct Job {
    Lane lane = Lane::in_turn;
    std::function<bool(store::Store &)> ask;  // returns false after an error

    // Returns the error of the store, unless that leaves it open. why_not: the answer if ask() was not called.
    std::function<Status(Status why_not)> take;

    // Unless empty, any thread calls it just before the job runs, and false drops the job.
    std::function<bool()> is_wanted = {};

    std::shared_ptr<void> token = {};  // see UnderWay
};

// ask(store, request) returns a Status or a Result, which take(request, answer) gets. It is a method, or a function
// without captures. Its store is StoreQueries, StoreAdmin or the whole Store, whichever it takes.
template <typename Request, typename Ask, typename Take> Job make_job(Lane lane, Request request, Ask ask, Take take) {
    static_assert(!std::is_class_v<Ask> || std::is_empty_v<Ask>, "all that it needs belongs in the request");
    const auto call = [ask](store::Store &store, const Request &own) {
        if constexpr (std::is_invocable_v<Ask, store::StoreQueries &, const Request &>) {
            return std::invoke(ask, store.queries(), own);
        } else if constexpr (std::is_invocable_v<Ask, store::StoreAdmin &, const Request &>) {
            return std::invoke(ask, store.admin(), own);
        } else {
            return std::invoke(ask, store, own);
        }
    };
    using Answer = std::invoke_result_t<decltype(call), store::Store &, const Request &>;
    const auto both = std::make_shared<std::pair<Request, std::optional<Answer>>>(std::move(request), std::nullopt);
    return {lane, [both, call](store::Store &store) { return both->second.emplace(call(store, both->first)).ok(); },
            [both, take = std::move(take)](Status why_not) -> Status {
                return take(both->first, both->second ? std::move(*both->second) : Answer(std::move(why_not)));
            }};
}

// One thread makes all calls, except post() and close().
class Jobs {
  public:
    // Without a pool, all jobs run in turn. on_answer is called by any thread when take_answers() has something to do.
    // is_parallel: otherwise only Lane::watch uses the pool.
    void use(Pool &pool, const Clock &clock, bool is_parallel, std::function<void()> on_answer);

    // The function that takes an answer can add further jobs.
    void add(Job job) { line_.push_back(std::move(job)); }

    template <typename Request, typename Ask, typename Take>
    void add(Lane lane, Request request, Ask ask, Take take, std::shared_ptr<void> token = nullptr) {
        add(make_job(lane, std::move(request), ask, std::move(take)));
        line_.back().token = std::move(token);
    }

    // Returns how many of so many things one job for callers should read. In a pool, several small jobs let the server
    // read cold pages side by side.
    size_t part_of(size_t count) const {
        return is_parallel_ ? std::clamp<size_t>(count / Pool::kOfCallers + 1, 8, 64) : std::max<size_t>(count, 1);
    }

    // Keeps a job of another thread until add_posted(). Errors: QUEUE_FULL, CLOSED.
    Status post(Job job);
    void add_posted();

    // Returns whether a posted job has ended since the last call.
    bool has_ended_posted();

    bool is_empty() const { return line_.empty(); }

    // Run the first job or send it to the pool, or give it this error as its answer. REQUIRES: there is one.
    Status run_first(store::Store &store);
    void fail_first(Status why);

    // Does that for all jobs. The first error of this connection is the answer of the rest.
    Status run_all(store::Store &store);
    void clear() { line_.clear(); }

    // Takes the answers that have come from the pool. Those for callers and steps, in the lanes before Lane::operators,
    // wait until no batch is open or in doubt. Returns the last error.
    Status take_answers(bool is_between_batches);

    // Returns since when the pool has had the oldest routine job, and how long the last one has taken.
    std::optional<Nanos> routine_since() const;
    std::optional<Nanos> take_routine_time() { return std::exchange(routine_time_, std::nullopt); }

    // Waits for the routine jobs in the pool and takes their answers. All further jobs run in turn.
    void leave_pool();

    // Drops the posted jobs, and takes no further ones.
    void close();

    // Drops all other jobs. REQUIRES: the pool is closed.
    void drop_answers();

  private:
    struct Sent {
        Job job;
        enum class Fate : uint8_t { has_run, is_unwanted, has_no_connection, lacks_memory } fate = Fate::has_run;
    };

    void send(Job job);

    std::deque<Job> line_;
    Pool *pool_ = nullptr;
    const Clock *clock_ = nullptr;
    bool is_parallel_ = false;
    std::function<void()> on_answer_;
    std::deque<Nanos> routine_since_;
    std::optional<Nanos> routine_time_;
    size_t added_posted_ = 0;  // and not known to have ended
    std::atomic<bool> has_answers_{false};

    std::mutex mutex_;
    std::condition_variable answered_;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    UnderWay of_others_;
    std::vector<Job> posted_ MOTET_GUARDED_BY(mutex_);
    std::list<Sent> answers_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
