// What all stores have in common: the format, the partition of a key, and their errors.
// Knows: the contract of a Store. Must never know: a database.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/base/status.h"
#include "core/store/store.h"

namespace motet::store {

constexpr int64_t kRowSize = 256;             // what a message costs beside its data, roughly
constexpr int64_t kSurveyCostOfBacklog = 10;  // in rows of a plain count

constexpr Millis kUploadLife = 60'000;  // after which a store may delete an upload that no commit has used
constexpr const char *kPausedByFork = "it was paused by `motet state fork`";

inline uint32_t hash_of_id(std::string_view once) { return static_cast<uint32_t>(stable_hash(once)); }

// The size of a message for all limits. A row keeps the size with which it was inserted.
inline int64_t row_size(const Message &message) { return kRowSize + std::ssize(message.data); }

// The count can come from a damaged row, which must not end each process that reads it.
inline int32_t partition_of_key(std::string_view key, int32_t count) {
    return static_cast<int32_t>(stable_hash(key) % static_cast<uint64_t>(std::max(count, 1)));
}

// The id of a message for programs and operators, such as "1042-5f0c9d3e7a1b8264". The number alone would come again
// after a failover, after a restore and in another store, but the nonce does not.
std::string public_id(const Message &message);
std::optional<std::pair<int64_t, int64_t>> parse_public_id(std::string_view text);

// Returns the number of the backlog of a key, which is odd and above 0. Two keys with the same one would share a
// backlog. They would then wait for each other, but keep their order.
inline int64_t backlog_of(std::string_view key) { return static_cast<int64_t>((stable_hash(key) & INT64_MAX) | 1); }

// Returns the number of the line in which the posts of one sender to one key keep their order. It is even and above 0.
// A sender that is not an actor has a path that begins with #.
inline int64_t line_of(std::string_view key, const ActorId &sender) {
    const uint64_t hash =
        Random::mix(Random::mix(stable_hash(key) + stable_hash(sender.path)) + stable_hash(sender.key));
    return static_cast<int64_t>(hash >> 3 << 2 | 2);
}

// Returns the line in which a message waits after a failure. One that has no order with others gets a line of its own.
inline int64_t line_of(const Message &message) {
    return message.line != 0 ? message.line : line_of(message.actor.key, {"#", public_id(message)});
}

// Returns the error of a commit that would replace an earlier task by this one. PostgreSQL raises the same text.
inline std::string subject_of(const Task &task) { return "task " + std::to_string(task.serial); }
inline Status name_is_taken(const Task &task) {
    return {Code::REFUSAL, "the name of a task is taken", subject_of(task)};
}

// Returns the number of the group of a task, which is not negative. Two groups with the same one would only share their
// places.
inline int64_t group_of(const Task &task) {
    return static_cast<int64_t>(
        stable_hash(task.kind + '\0' + (task.group.empty() ? task.path + '\0' + task.key : task.group)) >> 1);
}

inline MessageId row_of(const Message &message) {
    const auto &[path, key] = message.actor;
    return {path,         partition_of_key(key, message.count), backlog_of(key), message.due, message.id, message.line,
            message.nonce};
}

// Returns the change that moves a message into its line, which is then due at this time.
inline Attempt yielding_of(const Message &message, int32_t attempts, std::string error, Millis due) {
    Attempt change{row_of(message), Attempt::Then::yields, attempts, std::move(error)};
    change.message.line = line_of(message);
    change.due = due;
    return change;
}

// Returns the word that the SQL of both stores has for it.
inline std::string_view name_of(Attempt::Then then) {
    constexpr std::string_view kNames[] = {"stays", "waits", "yields", "parks"};
    return kNames[static_cast<size_t>(then)];
}

// Returns the latest Message::due of the reminders and backlogs that are due.
inline Millis last_due(Millis now) { return std::clamp(now, kOverdue, kAtClaim - 1); }

// Returns how many expired receipts a batch deletes at most. That is more than it adds, so they cannot pile up.
int64_t purge_limit(const Batch &batch);

std::string store_id_of(uint64_t random);

// The system of `motet migrate`, which fits each store. One that it creates belongs to the first node that opens it.
constexpr const char *kAnySystem = "*";

inline bool adopts_store(const std::string &stored, const std::string &own) {
    return stored == kAnySystem && !own.empty() && own != kAnySystem;
}

// These return the errors of Store::open().
Status check_store_system(const std::string &stored, const std::string &own);
Status store_is_empty();
Status store_is_erased();

Status store_is_not_open();
Status store_is_interrupted();

}  // namespace motet::store
