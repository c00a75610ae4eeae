// Stream holds the replies of an ask until its reader takes them, one future at a time.
// Knows: the ask, the items that wait. Must never know: what they mean.
#pragma once

#include <mutex>
#include <optional>

#include "core/base/lock_check.h"
#include "core/local/actor/ask/future.h"

namespace motet {

class Stream final : public RefCounted {
  public:
    // Calls Ask::send(), and has its errors. Sets on_item of the options.
    static Result<Ptr<Stream>> open(ActorRef &target, TypeId type, Bytes payload, AskOptions options,
                                    const TraceContext &trace);
    ~Stream() override;

    // See motet_stream_next().
    Result<Ptr<Future>> next();

    void cancel() { ask_->cancel(); }

  private:
    explicit Stream(const TraceContext &trace) : trace_(trace) {}
    void add(Envelope *item);
    void end(const Status &status);
    void give(Future &future, Envelope *item);

    const TraceContext trace_;
    Ptr<Ask> ask_;  // set before the first next()
    std::mutex mutex_;
    EnvelopeList items_ MOTET_GUARDED_BY(mutex_);
    std::optional<Status> end_ MOTET_GUARDED_BY(mutex_);
    Ptr<Future> reader_ MOTET_GUARDED_BY(mutex_);  // it waits for an item
};

}  // namespace motet
