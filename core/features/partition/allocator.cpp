#include "core/features/partition/allocator.h"

#include "core/base/hash.h"
#include "core/features/partition/families.h"
#include "core/local/actor/system.h"

namespace motet {

// Returns the properties that must be equal on all nodes, as text.
static std::string describe_layout(const PartitionSettings &of) {
    return (of.count == 0 ? "a singleton" : std::to_string(of.count)) +
           (of.key.empty() ? "" : " by the key \"" + of.key + "\"") + (of.entities ? " with an actor for each" : "") +
           of.describe_placement();
}

// The position of the count, so that others can read it.
static constexpr uint32_t kCountAt = 18;

static uint32_t layout_for(int64_t count, std::string_view text) {
    const uint64_t rest = stable_hash(text) % (1 << kCountAt);
    return static_cast<uint32_t>(static_cast<uint64_t>(count) << kCountAt | rest | 1);
}

static std::vector<uint32_t> hashes_of_paths(const std::vector<std::string> &paths) {
    std::vector<uint32_t> hashes;
    for (const std::string &path : paths) {
        hashes.push_back(Participation::in(path, 0).path);
    }
    return hashes;
}

Allocator::Allocator(std::string path, Ptr<Cluster> cluster, Ptr<Handover> handover, const PartitionSettings &of)
    : path_(std::move(path)), cluster_(std::move(cluster)), handover_(std::move(handover)),
      of_singleton_(of.count == 0), sends_only_(of.sends_only), role_(of.role), family_(of.family),
      text_(describe_layout(of)), participation_(Participation::in(path_, layout_for(of.count, text_))),
      allocation_(participation_, of.role, static_cast<size_t>(of.count), *of.strategy, hashes_of_paths(of.family)) {}

// A node that only sends has no record, so it is never a candidate.
Status Allocator::participate(uint32_t layout) {
    const Participation own{participation_.path, layout};
    return cluster_->update_reserved_data(kPathsKey, [this, own](std::string &value) {
        if (!sends_only_) {
            return own.write_to(value);
        }
        own.erase_from(value);
        return Status();
    });
}

void Allocator::begin(Logger &log) {
    if (const Status status = participate(participation_.layout); status.code() == Code::TOO_LARGE) {
        log.error("this node takes no part in " + path_ + ": " + status.message());
    }
}

void Allocator::end() {
    (void)participate(Participation::kEnded);  // fails only if begin() has failed, or the system is closed
    handover_->end(path_);
}

Status Allocator::set_share(const Share &share) {
    if (Status allowed = Families::check_share(path_, family_, share); !allowed.ok()) {
        return allowed;
    }
    return cluster_->update_reserved_data(
        kSharesKey, [&](std::string &value) { return share.write_to(value, participation_.path); });
}

Assignment Allocator::assignment(size_t number) {
    return cluster_->inspect([allocation = &allocation_, number](const Membership &machine, Now now) {
        return allocation->assignment(machine, now, number);
    });
}

Assignment Allocator::look(size_t number) {
    const std::lock_guard lock(mutex_);
    const Assignment now = assignment(number);
    if (now.owner) {
        unowned_since_.reset();
        has_warned_ = false;
    }
    std::string mismatch = now.fits ? "" : describe_mismatch(*allocation_.overruled_by());
    if (mismatch != mismatch_) {
        mismatch_ = std::move(mismatch);
        handover_->set_mismatch(path_, mismatch_);
    }
    return now;
}

void Allocator::log_moves(Logger &log) {
    std::vector<std::string> moves;
    {
        const std::lock_guard lock(mutex_);
        moves = allocation_.take_moves();
    }
    for (const std::string &text : moves) {
        log.write(LogLevel::info, [&] { return path_ + ": " + text; });
    }
}

std::string Allocator::describe_mismatch(const Member &older) const {
    const uint32_t count = *participation_.layout_at(older) >> kCountAt;
    const bool same_count = count == participation_.layout >> kCountAt;
    return "the partitions " + path_ + " are " + text_ + " here, but " +
           (same_count   ? "with another key, role, strategy, family or entities"
            : count == 0 ? "a singleton"
                         : std::to_string(count)) +
           " on " + older.node.address.text() + ", which is older: this node has none until they are the same";
}

// While a cluster starts, partitions have no owner for some seconds.
Nanos Allocator::warn_if_unowned(System &system) {
    constexpr Nanos kUnownedPatience = 10 * kSecond;
    const Nanos now = system.clock().mono();
    {
        const std::lock_guard lock(mutex_);
        unowned_since_ = unowned_since_.value_or(now);
        if (now < *unowned_since_ + kUnownedPatience) {
            return *unowned_since_ + kUnownedPatience - now;
        }
        if (std::exchange(has_warned_, true)) {
            return 0;
        }
    }
    system.log().warning("messages for " + path_ + " have waited for " + std::to_string(kUnownedPatience / kSecond) +
                         " s: " + describe_missing_owner());
    return 0;
}

std::string Allocator::describe_missing_owner() const {
    if (!cluster_->inspect([](const Membership &machine, Now) { return machine.state().own() && !machine.ended(); })) {
        return "this node is not a member of a cluster";
    }
    std::string paths = family_.empty() ? path_ : "";
    for (const std::string &path : family_) {
        paths += (paths.empty() ? "" : " and ") + path;
    }
    return "no member that is up" + (role_.empty() ? "" : " and has the role \"" + role_ + "\"") + " has spawned " +
           paths + " with a handler";
}

std::optional<Handover::Names> Allocator::ask_for(size_t number) {
    StateVersion state;
    std::vector<UniqueAddress> others;
    {
        const std::lock_guard lock(mutex_);
        const Assignment now = assignment(number);
        if (now.wait > 0 || !now.is_owned_by(cluster_->self())) {
            return std::nullopt;
        }
        state = allocation_.version();
        others = allocation_.others();
    }
    std::optional<Handover::Released> released = handover_->ask_all(path_, number, state, others);
    if (!released || !cluster_->raise_token_above(released->token)) {
        return std::nullopt;
    }
    return std::move(released->elsewhere);
}

bool LocalPartition::is_free() {
    std::optional<Names> busy = allocator->ask_for(number);
    const std::lock_guard lock(mutex_);
    if (busy) {
        elsewhere_ = std::move(*busy);
    }
    return busy.has_value();
}

LocalPartition::Names LocalPartition::elsewhere() const {
    const std::lock_guard lock(mutex_);
    return elsewhere_;
}

void LocalPartition::begin_to_end() {
    const std::lock_guard lock(mutex_);
    ends_ = true;
}

void LocalPartition::leave(Names names) {
    const std::lock_guard lock(mutex_);
    if (ends_) {
        left_ = std::move(names);
    }
}

bool LocalPartition::ends() const {
    const std::lock_guard lock(mutex_);
    return ends_;
}

bool LocalPartition::take_back() {
    const std::lock_guard lock(mutex_);
    ends_ = false;
    return std::exchange(left_, std::nullopt).has_value();
}

std::optional<LocalPartition::Names> LocalPartition::left() const {
    const std::lock_guard lock(mutex_);
    return left_;
}

}  // namespace motet
