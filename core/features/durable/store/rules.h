// What all stores have in common: the format, the partition of a key, and their errors.
// Knows: the contract of a Store. Must never know: a database.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/features/durable/store/store.h"

namespace motet::store {

constexpr int64_t kStoreFormat = 1;

inline int32_t partition_of_key(std::string_view key, int32_t count) {
    return static_cast<int32_t>(stable_hash(key) % static_cast<uint64_t>(count));
}

// Returns the latest Message::due of the reminders that a read returns.
inline Millis last_due(const Read &read) { return std::clamp(read.now, kOverdue, kAtClaim - 1); }

// Returns how many expired values of `once` a batch deletes at most. That is more than it adds, so they cannot pile up.
int64_t purge_limit(const Batch &batch);

std::string store_id_of(uint64_t random);

// These return the errors of Store::open().
Status check_store_format(int64_t format);
Status check_store_system(const std::string &stored, const std::string &own);
Status store_is_empty();
Status store_is_erased();

Status store_is_not_open();
Status store_is_interrupted();

}  // namespace motet::store
