// Tickets lets a span start on one node and end on another. The node that hands a span off is its home: it keeps the
// span, decides which finish is the first, and exports it. See docs/tracing.md.
#pragma once

#include <atomic>
#include <mutex>

#include "core/base/lock_check.h"
#include "core/features/ticket/protocol.h"
#include "core/features/ticket/ticket_table.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/spawn/modules.h"

namespace motet {

extern const Module kTicketModule;

// All methods can be called from any thread.
class Tickets final : public Extension {
  public:
    explicit Tickets(const Config &config);

    // Creates the actor /system/tickets. Errors: those of System::spawn().
    Status start(System &system) override;

    // Takes a span, and returns its ticket. Errors: QUEUE_FULL, CLOSED; the caller then keeps the span.
    Result<std::string> hand_off(std::unique_ptr<Span> &span);

    // Answers a question of a node, and exports the span if the question finishes it. Returns nothing if the question
    // is malformed.
    std::optional<TicketAnswer> answer(const TicketQuestion &question, const std::string &node);

    // Exports a span whose home is lost, and returns its duration. end: by the wall clock. Errors: INVALID_STATE if
    // this node has done that before.
    Result<Nanos> finish_orphan(const FinishRequest &request, uint64_t finish, Nanos end);

    // Exports the spans whose time is over.
    void expire();

    // Returns when to call expire(). If that is INT64_MAX, the next hand_off() sends the actor a check.
    Nanos deadline() const;

    // Returns the number of spans that this node has finished without their home.
    uint64_t orphaned() const { return orphaned_.load(std::memory_order_relaxed); }

    // Open spans are not exported: the node that finishes one later exports it as orphaned.
    void close(Nanos) override;

  private:
    void set_actor(Ptr<Cell> actor);
    void export_span(std::unique_ptr<Span> span, const FinishRequest &request, const std::string &node, Nanos duration,
                     Attribute accuracy);

    System *system_ = nullptr;  // from start() on
    std::atomic<uint64_t> orphaned_{0};
    mutable std::mutex mutex_;
    Ptr<Cell> actor_ MOTET_GUARDED_BY(mutex_);  // none after close()
    TicketTable table_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
