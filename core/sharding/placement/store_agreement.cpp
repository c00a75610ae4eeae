#include "core/sharding/placement/store_agreement.h"

#include "core/base/hash.h"

namespace motet {

StoreRecord StoreRecord::opened(std::string_view id) {
    return {Stage::open, static_cast<uint32_t>(stable_hash(id)) >> 2};
}

StoreRecord StoreRecord::of(const Member &member, uint32_t path) {
    const std::optional<uint32_t> bits = Participation{~path}.layout_at(member);
    return bits ? StoreRecord{static_cast<Stage>(*bits & 3), *bits >> 2} : StoreRecord();
}

Status StoreRecord::write_to(std::string &value, uint32_t path) const {
    const Participation record{~path, store << 2 | static_cast<uint32_t>(stage)};
    if (is_durable()) {
        return record.write_to(value);
    }
    record.erase_from(value);
    return {};
}

// A store in use comes before age: an older member can spawn the actors late, or open its store late. A member that
// takes part comes before one that may only report the store, because it is the better witness.
std::optional<ChosenStore> ChosenStore::in(const State &state, uint32_t path, std::string_view role) {
    const Member *user = nullptr, *reporter = nullptr, *oldest = nullptr, *unfailed = nullptr;
    for (const MemberRef &member : state.members()) {
        const auto keep_older = [&member](const Member *&kept) {
            kept = !kept || older(*member, *kept) ? member.get() : kept;
        };
        const StoreRecord record = StoreRecord::of(*member, path);
        const std::optional<uint32_t> layout = Participation{path}.layout_at(*member);
        if (layout == Participation::kEnded || member->status == MemberStatus::removed) {
            continue;
        }
        if (record.stage == StoreRecord::Stage::in_use) {
            keep_older(layout ? user : reporter);
        } else if (layout && Participation{path, *layout}.is_candidate(*member, role)) {
            keep_older(oldest);
            if (record.is_durable() && record.stage != StoreRecord::Stage::failed) {
                keep_older(unfailed);
            }
        }
    }
    user = user ? user : reporter;
    const Member *chosen = user ? user : unfailed && StoreRecord::of(*oldest, path).is_durable() ? unfailed : oldest;
    return chosen ? std::optional(ChosenStore{StoreRecord::of(*chosen, path), chosen->node}) : std::nullopt;
}

bool ChosenStore::admits(const StoreRecord &other) const {
    return !record.is_pending() && !other.is_pending() && !excludes(other);
}

bool ChosenStore::excludes(const StoreRecord &other) const {
    return record.is_durable() != other.is_durable() ||
           (!record.is_pending() && !other.is_pending() && record.store != other.store);
}

void StoreAgreement::on_store(std::string_view id) {
    if (own_.is_pending()) {
        own_ = id.empty() ? StoreRecord{StoreRecord::Stage::failed} : StoreRecord::opened(id);
    }
}

void StoreAgreement::on_start() {
    if (own_.stage == StoreRecord::Stage::open && !awaits_witness_) {
        own_.stage = StoreRecord::Stage::in_use;
    }
}

bool StoreAgreement::needs_witness(const ChosenStore &chosen) const {
    return own_.stage == StoreRecord::Stage::open && !is_refused_ && chosen.admits(own_);
}

// A node that joins a store in use gets no partitions until it is confirmed, so a refusal disturbs no other member.
// Nodes that start together divide the partitions at once, and each only waits before it starts its own.
void StoreAgreement::follow(const std::optional<ChosenStore> &chosen, std::optional<durable::StoreMatch> match) {
    using durable::StoreMatch;
    const auto is_in_use = [](const std::optional<ChosenStore> &one) {
        return one && one->record.stage == StoreRecord::Stage::in_use;
    };
    if (is_refused_ ? !is_in_use(seen_) && is_in_use(chosen) && chosen->excludes(own_)
                    : !is_in_use(seen_) || is_in_use(chosen)) {
        seen_ = chosen;
    }
    is_doubtful_ = match != StoreMatch::same && (is_doubtful_ || match == StoreMatch::doubtful);
    const bool is_copy = match ? match == StoreMatch::copy : is_doubtful_;  // its last witness has left
    is_refused_ = is_refused_ || (seen_ && (seen_->excludes(own_) || is_copy));
    awaits_witness_ = match && match != StoreMatch::same;
    shows_open_ = shows_open_ || (chosen && !own_.is_pending() && !(is_in_use(chosen) && awaits_witness_));
    if (!is_refused_ && is_in_use(seen_)) {
        on_start();
    }
}

StoreRecord StoreAgreement::record() const {
    if (is_refused_) {
        return seen_->record.stage == StoreRecord::Stage::in_use ? seen_->record : StoreRecord();
    }
    return own_.stage == StoreRecord::Stage::open && !shows_open_ ? StoreRecord{StoreRecord::Stage::opening} : own_;
}

}  // namespace motet
