// RowsRef is what a handler can do with one collection in its step. motet/binding/step.h describes the functions.
#pragma once

#include "core/durable/step/step_ref.h"

namespace motet::durable {

class RowsRef {
  public:
    static constexpr int32_t kMaxRead = 10'000;
    static constexpr int32_t kAll = INT32_MAX;  // as a limit: the read fails if it has more than kMaxRead rows

    // Errors: INVALID.
    static Result<RowsRef> of(const StepRef &step, std::string_view collection);

    Result<int64_t> last_number() const;
    Status put(std::optional<std::string_view> id, TypeId type, Bytes payload) const;  // no id: it is appended
    Status erase(std::string_view id) const;
    Status clear(int64_t through) const;

    // These return readers.
    Result<Ref> get(std::string_view id) const;
    Result<Ref> read(std::string_view after, std::string_view before, int32_t limit) const;
    static Result<Ref> read_progress(const StepRef &step, std::string_view task);

  private:
    RowsRef(const StepRef &step, size_t index) : step_(step), actor_(step.actor()), index_(index) {}

    const store::Table &table() const { return *actor_.partition->layout->tables[index_]; }
    bool is_list() const { return table().kind == store::Table::Kind::list; }
    Status invalid(const std::string &why) const;
    Result<store::RowId> parse(std::string_view id, int64_t least) const;
    store::Counter counter(const OpenStep::Access &open) const {
        return is_list() ? open.counter(index_) : store::Counter();
    }
    Status check_replaced(std::string_view id, const contract::Schema &schema) const;
    Result<Ref> make_reader(RowRead read) const;

    const StepRef step_;
    DurableActor &actor_;
    const size_t index_;  // in Layout::tables
};

}  // namespace motet::durable
