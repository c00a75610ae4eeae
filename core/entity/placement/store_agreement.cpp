#include "core/entity/placement/store_agreement.h"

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

// A store in use comes before age: an older member can spawn the actors late, or open its store late.
std::optional<ChosenStore> ChosenStore::in(const State &state, uint32_t path, std::string_view role) {
    const Member *user = nullptr, *oldest = nullptr, *unfailed = nullptr;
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
            keep_older(user);
        } else if (layout && Participation{path, *layout}.is_candidate(*member, role)) {
            keep_older(oldest);
            if (record.is_durable() && record.stage != StoreRecord::Stage::failed) {
                keep_older(unfailed);
            }
        }
    }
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
    if (own_.stage == StoreRecord::Stage::open) {
        own_.stage = StoreRecord::Stage::in_use;
    }
}

void StoreAgreement::follow(const std::optional<ChosenStore> &chosen) {
    const auto is_in_use = [](const std::optional<ChosenStore> &one) {
        return one && one->record.stage == StoreRecord::Stage::in_use;
    };
    if (is_refused_ ? !is_in_use(seen_) && is_in_use(chosen) && chosen->excludes(own_)
                    : !is_in_use(seen_) || is_in_use(chosen)) {
        seen_ = chosen;
    }
    is_refused_ = is_refused_ || (seen_ && seen_->excludes(own_));
    if (!is_refused_ && is_in_use(seen_)) {
        on_start();
    }
}

StoreRecord StoreAgreement::record() const {
    return !is_refused_ ? own_ : seen_->record.stage == StoreRecord::Stage::in_use ? seen_->record : StoreRecord();
}

}  // namespace motet
