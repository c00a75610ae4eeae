// The members that run the actors with one path must have the same store, or all have none. Otherwise a state would be
// lost when its actor moves. docs/wire-protocol.md has the rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/durable/witnesses.h"
#include "core/sharding/placement/participation.h"

namespace motet {

// What a member has published about its store for one path. It is a second record beside its Participation.
struct StoreRecord {
    enum class Stage : uint8_t { opening, failed, open, in_use, not_durable };

    Stage stage = Stage::not_durable;
    uint32_t store = 0;  // a hash of its id, once it is open

    static StoreRecord opened(std::string_view id);
    static StoreRecord of(const Member &member, uint32_t path);
    // Writes it into the value of kPathsKey. Errors: TOO_LARGE.
    Status write_to(std::string &value, uint32_t path) const;

    bool is_durable() const { return stage != Stage::not_durable; }
    bool is_pending() const { return stage <= Stage::failed; }
    bool operator==(const StoreRecord &) const = default;
};

// The record that counts for a path.
struct ChosenStore {
    StoreRecord record;
    UniqueAddress node;

    // Returns nothing if no member with the role takes part.
    static std::optional<ChosenStore> in(const State &state, uint32_t path, std::string_view role);

    // A member with a record can run the actors, or never can. While a store opens, neither is true.
    bool admits(const StoreRecord &other) const;
    bool excludes(const StoreRecord &other) const;
};

// The part of this node. It remembers what it has seen, because the members with the chosen store can all end.
class StoreAgreement {
  public:
    explicit StoreAgreement(bool is_durable)
        : own_{is_durable ? StoreRecord::Stage::opening : StoreRecord::Stage::not_durable} {}

    // Call follow() after each of these. id: empty if the store has failed to open.
    void on_store(std::string_view id);
    void on_start();

    // Returns whether the chosen store has the same id, so that it could be a copy, and this node has not begun yet.
    bool needs_witness(const ChosenStore &chosen) const;

    // match: with the chosen store; none if no other member has to confirm it.
    void follow(const std::optional<ChosenStore> &chosen, std::optional<durable::StoreMatch> match = {});

    bool awaits_witness() const { return awaits_witness_; }
    bool is_doubtful() const { return is_doubtful_; }

    // Returns nullptr unless this node is refused, which is final.
    const ChosenStore *refused_by() const { return is_refused_ ? &*seen_ : nullptr; }

    // Returns what this node publishes. A refused node names the store in use, so that later members are refused too.
    StoreRecord record() const;

  private:
    StoreRecord own_;
    std::optional<ChosenStore> seen_;
    bool is_refused_ = false;
    bool awaits_witness_ = false;
    bool is_doubtful_ = false;
    bool shows_open_ = false;  // it is never taken back, because that would move partitions
};

}  // namespace motet
