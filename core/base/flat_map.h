// A hash table whose entries lie in one array. A search misses the cache once, where std::unordered_map does so three
// times. Adding or removing an entry moves others, and so invalidates all iterators.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assertion.h"

namespace motet {

template <typename Value> class FlatMap {
  public:
    using Iterator = typename std::vector<std::pair<std::string, Value>>::iterator;

    Iterator begin() { return entries_.begin(); }
    Iterator end() { return entries_.end(); }
    bool empty() const { return entries_.empty(); }

    Iterator find(std::string_view key) {
        const uint32_t number = empty() ? 0 : slots_[place_of(key)].number;
        return number == 0 ? end() : begin() + (number - 1);
    }

    // REQUIRES: no entry has this key.
    Iterator add(std::string key, Value value) {
        MOTET_ASSERT(find(key) == end());
        if (2 * entries_.size() >= slots_.size()) {
            const std::vector<Slot> old =
                std::exchange(slots_, std::vector<Slot>(std::max<size_t>(8, 2 * slots_.size())));
            for (const Slot slot : old) {
                if (slot.number != 0) {
                    put(slot);
                }
            }
        }
        const uint32_t hash = hash_of(key);
        entries_.emplace_back(std::move(key), std::move(value));
        put({hash, static_cast<uint32_t>(entries_.size())});
        return end() - 1;
    }

    void erase(Iterator entry) {
        const size_t place = place_of(entry->first);
        slots_[place_of(entries_.back().first)].number = slots_[place].number;
        std::iter_swap(entry, end() - 1);
        entries_.pop_back();
        slots_[place] = {};
        for (size_t later = wrap(place + 1); slots_[later].number != 0; later = wrap(later + 1)) {
            put(std::exchange(slots_[later], {}));  // a search must not end at the gap
        }
        if (4 * entries_.size() < entries_.capacity()) {
            entries_.shrink_to_fit();
        }
    }

  private:
    struct Slot {
        uint32_t hash = 0;
        uint32_t number = 0;  // of its entry, from 1; 0 if it is free
    };

    static uint32_t hash_of(std::string_view key) { return static_cast<uint32_t>(std::hash<std::string_view>()(key)); }
    size_t wrap(size_t place) const { return place & (slots_.size() - 1); }

    // Returns the place of the slot for a key, or that of a free one.
    size_t place_of(std::string_view key) const {
        const uint32_t hash = hash_of(key);
        for (size_t place = wrap(hash);; place = wrap(place + 1)) {
            const Slot slot = slots_[place];
            if (slot.number == 0 || (slot.hash == hash && entries_[slot.number - 1].first == key)) {
                return place;
            }
        }
    }

    void put(Slot slot) {
        size_t place = wrap(slot.hash);
        while (slots_[place].number != 0) {
            place = wrap(place + 1);
        }
        slots_[place] = slot;
    }

    std::vector<std::pair<std::string, Value>> entries_;
    std::vector<Slot> slots_;  // a power of two; at least half of them are free
};

}  // namespace motet
