// StoreLink is the writer's connection to the store. It opens that, spaces out the attempts after a failure, and keeps
// the report by which other threads see how the store is doing.
// Knows: whether the store works. Must never know: what is requested.
#pragma once

#include <optional>

#include "core/durable/job/jobs.h"
#include "core/durable/step/writer_queue.h"
#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet::durable {

class StoreLink {
  public:
    StoreLink(System &system, WriterQueue &queue, store::Store &connection, Pool &pool, Jobs &jobs);

    store::Store &store;
    StoreReport report;

    // Connects, unless it is open.
    Status open();
    bool is_open() const { return is_open_; }

    // Returns whether it was never open, and the error in the report says why no repetition will open it.
    bool is_unusable() const { return is_unusable_; }

    // Follows an error of the store, after which the next request must be open().
    void close() { is_open_ = false; }

    // Publishes the report. since: the start of the requests that run now; none if they have ended.
    void set_busy(std::optional<Nanos> since);

    // Takes the answers of the pool; see Jobs::take_answers(). Their errors do not concern this connection.
    void take_answers(bool is_between_batches);

    // Notes the result of a round of requests. After an error, the next round must wait until retry_at().
    void end_round(const Status &status, Nanos begin);
    bool is_failing() const { return report.failures > 0; }
    Nanos retry_at() const { return retry_at_; }

  private:
    System &system_;
    WriterQueue &queue_;
    Pool &pool_;
    Jobs &jobs_;
    bool is_open_ = false;
    bool is_unusable_ = false;
    Nanos retry_at_ = 0;
};

}  // namespace motet::durable
