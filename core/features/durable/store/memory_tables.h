// MemoryTables has the rows of a store in memory. Its functions are those of a Store, and cannot fail.
// Knows: rows and claims. Must never know: connections, faults, threads.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/features/durable/store/store.h"

namespace motet::store {

class MemoryTables {
  public:
    void claim(std::span<Claim> claims);
    std::vector<Claim> check(std::span<const Claim> claims) const;
    std::vector<std::shared_ptr<const State>> load(std::span<const ActorId> actors) const;
    std::vector<Due> read(const Read &read, bool is_fenced) const;
    bool commit(const Batch &batch, bool is_fenced);
    void revoke(const std::string &path, int32_t partition);

    std::vector<StoredState> list_states(const StateQuery &query) const;
    bool delete_state(const ActorId &actor);
    std::vector<StoredMessage> list_messages(const MessageQuery &query) const;
    int64_t unpark(std::optional<int64_t> id, bool retries);
    int64_t count_parked() const { return static_cast<int64_t>(parked_.size()); }

  private:
    using Row = std::tuple<std::string, int32_t, Millis, int64_t>;  // the fields of a MessageId
    using Once = std::pair<std::string, std::string>;               // path and value

    static Row row_of(const MessageId &id) { return {id.path, id.partition, id.due, id.id}; }
    bool holds(const Claim &claim) const;
    int32_t count_of(const std::string &path, int32_t otherwise) const;
    void add(Message message);
    void put(Message message);
    std::optional<Message> take(Row row);
    std::vector<Message> take_between(const Row &first, const Row &end);
    void remind(const Reminder &reminder);

    std::map<std::pair<std::string, int32_t>, Claim> claims_;
    std::map<ActorId, std::shared_ptr<const State>> states_;
    std::map<Row, Message> messages_;
    std::map<std::pair<ActorId, std::string>, Row> named_;  // put() and take() keep these two indexes
    std::set<Row> parked_;
    std::set<Once> once_;
    std::multimap<Millis, Once> expiring_;
    int64_t last_id_ = 0;
};

}  // namespace motet::store
