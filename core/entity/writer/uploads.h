// Uploads sends large states to the store on a second connection, before their steps enter a batch. Writing megabytes
// takes far longer than a commit, and all other actors of the node would wait for that. The commit then only names the
// upload. So steps are still committed one batch at a time, and an upload that fails costs nothing but time.
// Knows: which actors wait for it. Must never know: claims, batches.
#pragma once

#include <condition_variable>
#include <thread>
#include <unordered_map>

#include "core/entity/step/writer_queue.h"

namespace motet::durable {

// Only the writer calls it. Its thread starts with the first large state.
class Uploads {
  public:
    Uploads(WriterQueue &queue, const store::Store &store)
        : queue_(queue), original_(store), is_possible_(store.connect_again() != nullptr) {}
    ~Uploads();

    // Takes a step with a large state, and each later one of the same actor, to keep their order. They return through
    // the queue as Request::Kind::uploaded. Returns false if it leaves the step to the caller, as it does with these.
    bool take(Request &step);

  private:
    void work();
    void upload(std::deque<Request> &steps, store::Store &store);

    WriterQueue &queue_;
    const store::Store &original_;
    const bool is_possible_;
    std::unordered_map<const Cell *, int32_t> away_;  // how many steps of each actor
    std::thread thread_;
    bool is_open_ = false;  // only that thread uses it

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<Request> waiting_ MOTET_GUARDED_BY(mutex_);
    std::shared_ptr<store::Store> store_ MOTET_GUARDED_BY(mutex_);
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet::durable
