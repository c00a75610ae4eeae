// A step reads rows by asking a RowReader, so that each language awaits a read as it does any other ask. The reader
// answers at once if its actor has the rows in memory, and otherwise takes the ask to the writer.
// Knows: the form of a page, and which rows this release may read. Must never know: when the store is asked.
#pragma once

#include "core/durable/step/open_step.h"

namespace motet::durable {

class RowReader final : public ActorRef {
  public:
    // cached: what the store would find.
    RowReader(const OpenStep &of, RowRead read, std::optional<store::FoundRows> cached = std::nullopt)
        : actor_(&of.cell), class_(of.of_class), queue_(of.queue),
          read_(std::make_shared<const RowRead>(std::move(read))), cached_(std::move(cached)) {}

    Code deliver(Envelope *envelope) override;
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { return actor_->system(); }
    std::string path() const override { return system().address().text() + "/system/store"; }
    uint64_t incarnation() const override { return 0; }

  private:
    std::string page_type() const;

    const Ptr<Cell> actor_;
    const TypeId class_;
    WriterQueue &queue_;
    const std::shared_ptr<const RowRead> read_;
    const std::optional<store::FoundRows> cached_;
};

// Lays RowRead::edits over the rows, and sends the page. Returns false if that needs further rows, which the question
// then asks for.
bool answer_read(Question &question, const store::FoundRows &found) MOTET_OUTWARD;

}  // namespace motet::durable
