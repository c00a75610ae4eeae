#include "core/durable/step/row_skips.h"

namespace motet::durable {

std::optional<store::RowId> RowSkips::find(const Start &start) const {
    const std::scoped_lock lock(mutex_);
    const auto found = skips_.find(start);
    return found == skips_.end() ? std::nullopt : std::optional(found->second);
}

void RowSkips::add(const Start &start, store::RowId first, int64_t puts) {
    constexpr size_t kMost = 64;  // each put looks at all
    const std::scoped_lock lock(mutex_);
    if (puts != puts_) {
        return;
    }
    if (skips_.size() >= kMost && !skips_.contains(start)) {
        skips_.clear();
    }
    skips_[start] = std::move(first);
}

void RowSkips::note_put(size_t table, const store::RowId &id) {
    const std::scoped_lock lock(mutex_);
    ++puts_;
    for (auto &[start, first] : skips_) {
        const auto precedes = [&](const store::RowId &left, const store::RowId &right) {
            return start.is_reversed ? left > right : left < right;
        };
        if (start.table == table && precedes(id, first) && (!start.behind || precedes(*start.behind, id))) {
            first = id;
        }
    }
}

int64_t RowSkips::puts() const {
    const std::scoped_lock lock(mutex_);
    return puts_;
}

}  // namespace motet::durable
