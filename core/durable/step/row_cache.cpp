#include "core/durable/step/row_cache.h"

namespace motet::durable {

namespace {

// These enclose all ids: a number comes before each text, and no UTF-8 has this byte.
store::RowId first_id_of(const store::RowRange &range) { return range.first.value_or(INT64_MIN); }
store::RowId last_id_of(const store::RowRange &range) { return range.last.value_or("\xff"); }

// Returns about how much memory an entry with this id takes, without its value.
size_t size_of_entry(const store::RowId &id) {
    constexpr size_t kOfNode = 128;
    const std::string *text = std::get_if<std::string>(&id);
    return kOfNode + (text ? text->size() : 0);
}

size_t size_of_range(const store::RowId &first, const store::RowId &last) {
    return std::max(size_of_entry(first), size_of_entry(last));
}

}  // namespace

// Returns the last id of the range that has this place; nullptr if there is none.
const store::RowId *RowCache::end_of_range(const Place &place) const {
    auto range = ranges_.upper_bound(place);
    return range != ranges_.begin() && (--range)->first.first == place.first && place.second <= range->second
               ? &range->second
               : nullptr;
}

std::optional<store::FoundRows> RowCache::find(size_t table, const store::RowRange &range) const {
    store::RowId first = first_id_of(range), last = last_id_of(range);
    store::FoundRows found;
    const auto take = [&](auto each, auto end) {
        for (; each != end && std::ssize(found.rows) < range.most; ++each) {
            found.rows.push_back({each->first.second, each->second});
        }
    };
    if (first > last) {
        return found;
    }
    const auto begin = rows_.lower_bound({table, first}), end = rows_.upper_bound({table, last});
    range.is_reversed ? take(std::reverse_iterator(end), std::reverse_iterator(begin)) : take(begin, end);
    if (!found.rows.empty() && std::ssize(found.rows) == range.most) {
        (range.is_reversed ? first : last) = found.rows.back().id;
    }
    const store::RowId *known = end_of_range({table, first});
    return known && last <= *known ? std::optional(std::move(found)) : std::nullopt;
}

void RowCache::add(size_t table, const store::RowRange &range, const store::FoundRows &found,
                   const RowEdits &unconfirmed) {
    store::RowId first = first_id_of(range), last = last_id_of(range);
    size_t size = 0;
    for (const auto &[id, data] : found.rows) {
        size += size_of_entry(id) + data.size();
    }
    if (size >= std::min(limit_, static_cast<size_t>(range.most_bytes)) || range.most == 0 || first > last) {
        return;
    }
    if (std::ssize(found.rows) >= range.most) {
        (range.is_reversed ? first : last) = found.rows.back().id;
    }
    make_room(size + size_of_range(first, last));
    add_range(table, std::move(first), std::move(last));
    for (const auto &[id, data] : found.rows) {
        set({table, id}, &data);
    }
    for (const auto &[id, row] : unconfirmed) {
        set({table, id}, row ? &row->data : nullptr);
    }
    make_room(0);
}

// The new range takes in all that overlap it.
void RowCache::add_range(size_t table, store::RowId first, store::RowId last) {
    auto each = ranges_.upper_bound({table, first});
    if (end_of_range({table, first})) {
        first = (--each)->first.second;
    }
    for (; each != ranges_.end() && each->first <= Place(table, last); each = ranges_.erase(each)) {
        bytes_ -= size_of_range(each->first.second, each->second);
        last = std::max(last, each->second);
    }
    const size_t size = size_of_range(first, last);
    ranges_.emplace(Place(table, std::move(first)), std::move(last));
    bytes_ += size;
}

void RowCache::apply(const StepRows &step) {
    for (const auto &[table, through] : step.cleared) {
        const auto end = through == INT64_MAX ? rows_.lower_bound({table + 1, 0}) : rows_.upper_bound({table, through});
        for (auto each = rows_.lower_bound({table, 0}); each != end; each = rows_.erase(each)) {
            bytes_ -= size_of_entry(each->first.second) + each->second.size();
        }
    }
    for (const auto &[place, row] : step.changes) {
        set(place, row ? &row->data : nullptr);
        make_room(0);
    }
}

// nullptr deletes the row.
void RowCache::set(const Place &place, const std::string *data) {
    if (const auto old = rows_.extract(place)) {
        bytes_ -= size_of_entry(place.second) + old.mapped().size();
    }
    if (data && end_of_range(place)) {
        rows_.emplace(place, *data);
        bytes_ += size_of_entry(place.second) + data->size();
    }
}

void RowCache::make_room(size_t more) {
    if (bytes_ + more > limit_) {
        ranges_.clear();
        rows_.clear();
        bytes_ = 0;
    }
}

}  // namespace motet::durable
