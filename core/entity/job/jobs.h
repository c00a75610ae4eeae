// A job is a request to the store that needs no particular connection, and a function that takes its answer. The
// request is plain data, and reaches no actor and no state of the node. Only the second function does, on the thread of
// the writer. So the code that adds a job does not depend on where its request runs.
//
// The jobs run in turn, between the commits. No partition or actor of the writer comes or goes between the start of
// one of its own jobs and the answer, and the functions that take these answers rely on that.
// Knows: which jobs wait. Must never know: what they request, claims, actors.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <vector>

#include "core/base/lock_check.h"
#include "core/store/store.h"

namespace motet::durable {

// make_job() creates it.
struct Job {
    std::function<void(store::Store &)> ask;

    // Returns the error of the store, unless that leaves it open. why_not: the answer if ask() was not called.
    std::function<Status(Status why_not)> take;

    // Unless empty, it is called just before the job runs, and false drops the job.
    std::function<bool()> is_wanted = {};
};

// ask(store, request) returns a Status or a Result, which take(request, answer) gets. It is a method, or a function
// without captures. Its store is StoreQueries, StoreAdmin or the whole Store, whichever it takes.
template <typename Request, typename Ask, typename Take> Job make_job(Request request, Ask ask, Take take) {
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
    return {[both, call](store::Store &store) { both->second.emplace(call(store, both->first)); },
            [both, take = std::move(take)](Status why_not) -> Status {
                return take(both->first, both->second ? std::move(*both->second) : Answer(std::move(why_not)));
            }};
}

// One thread makes all calls, except post().
class Jobs {
  public:
    // The function that takes an answer can add further jobs.
    void add(Job job) { line_.push_back(std::move(job)); }

    template <typename Request, typename Ask, typename Take> void add(Request request, Ask ask, Take take) {
        add(make_job(std::move(request), ask, std::move(take)));
    }

    // Keeps a job of another thread until add_posted(). Errors: QUEUE_FULL, CLOSED.
    Status post(Job job);
    void add_posted();

    bool is_empty() const { return line_.empty(); }

    // Run the first job, or give it this error as its answer. REQUIRES: there is one.
    Status run_first(store::Store &store);
    void fail_first(Status why);

    // Runs jobs that belong together. The first error of the store drops the rest.
    Status run_all(store::Store &store);
    void clear() { line_.clear(); }

    // Drops the posted jobs. Any thread can call it.
    void close();

  private:
    std::optional<Job> take_first();

    std::deque<Job> line_;

    std::mutex mutex_;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::vector<Job> posted_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
