#include "core/sharding/placement/allocator.h"

#include "core/base/assertion.h"
#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/local/actor/system.h"
#include "core/sharding/placement/families.h"

namespace motet {

// Returns the properties that must be equal on all nodes, as text.
static std::string describe_layout(const PartitionSettings &of) {
    return (of.count == 0 ? "a singleton" : std::to_string(of.count)) +
           (of.key.empty() ? "" : " by the key \"" + of.key + "\"") + (of.entities ? " for entities" : "") +
           of.describe_placement();
}

uint32_t layout_of(const PartitionSettings &settings) {
    constexpr uint32_t kCountAt = 18;
    const uint64_t rest = stable_hash(describe_layout(settings)) % (1 << kCountAt);
    return static_cast<uint32_t>(static_cast<uint64_t>(settings.count) << kCountAt | rest | 1);
}

static std::vector<uint32_t> hashes_of_paths(const std::vector<std::string> &paths) {
    std::vector<uint32_t> hashes;
    for (const std::string &path : paths) {
        hashes.push_back(Participation::in(path, 0).path);
    }
    return hashes;
}

Allocator::Allocator(std::string path, Ptr<Cluster> cluster, Ptr<Handover> handover, const PartitionSettings &of,
                     Ptr<durable::Durables> durables)
    : path_(std::move(path)), cluster_(std::move(cluster)), handover_(std::move(handover)),
      of_singleton_(of.count == 0), sends_only_(of.sends_only), is_automatic_(of.is_automatic), can_run_(of.can_run),
      durables_(std::move(durables)), release_names_(of.release), role_(of.role), family_(of.family),
      values_(of.shared_values()), participation_(Participation::in(path_, layout_of(of))),
      allocation_(participation_, of.role, static_cast<size_t>(of.count), *of.strategy, hashes_of_paths(of.family)),
      agreement_(static_cast<bool>(durables_)) {}

// Returns whether they have changed. A node that only sends, is refused or recovers has no layout, so it is never a
// candidate.
bool Allocator::update_records() {
    const bool stands_aside =
        sends_only_ || agreement_.refused_by() || allocation_.yields() || cluster_->term.is_recovering();
    const Records now{stands_aside ? std::nullopt : layout_, agreement_.record(), release_};
    return layout_ && exchange_records(now) != now;
}

Allocator::Records Allocator::exchange_records(const Records &records) {
    const std::lock_guard lock(records_mutex_);
    return std::exchange(records_, records);
}

// It reads the records with the lock of the cluster, so the last of several threads writes the newest.
// The records of an automatic sender would replace those of a host that the program starts on the same node.
Status Allocator::publish() {
    if (is_automatic_) {
        return {};
    }
    return cluster_->update_reserved_data(kPathsKey, [this](std::string &value) {
        const std::lock_guard lock(records_mutex_);
        std::string changed = value;
        Status status = records_.store.write_to(changed, participation_.path);
        if (status.ok()) {
            status = records_.release.write_to(changed, participation_.path);
        }
        if (!records_.layout) {
            participation_.erase_from(changed);
        } else if (status.ok()) {
            status = Participation{participation_.path, *records_.layout}.write_to(changed);
        }
        if (status.ok()) {
            value = std::move(changed);
        }
        return status;
    });
}

void Allocator::begin(Logger &log) {
    if (!is_automatic_) {
        handover_->layouts().set_own(path_, participation_.layout, values_);
    }
    const std::string store = durables_ && durables_->awaited_tables(path_).empty() ? durables_->report().id : "";
    if (!store.empty()) {
        take_store(store);
    }
    {
        const std::lock_guard lock(mutex_);
        (void)assignment(0);  // an earlier spawn on this node can have left the record of its refusal
        layout_ = participation_.layout;
        update_records();
    }
    if (const Status status = publish(); status.code() == Code::TOO_LARGE) {
        log.error("this node takes no part in " + path_ + ": " + status.message());
    }
    if (durables_ && store.empty()) {
        durables_->on_open(path_, [self = Ptr<Allocator>(this)](const std::string &id) {
            self->take_store(id);
            (void)self->assignment_of(0);
        });
    }
}

// The store counts as open for a path only when its release has a number. So no candidate lacks one, with which it
// would count as the oldest release.
void Allocator::take_store(const std::string &id) {
    const int32_t number = release_number();
    const std::lock_guard lock(mutex_);
    release_.number = static_cast<uint32_t>(number);
    agreement_.on_store(id);
}

void Allocator::end() {
    {
        const std::lock_guard lock(mutex_);
        layout_ = Participation::kEnded;
        update_records();
    }
    (void)publish();  // fails only if begin() has failed, or the system is closed
    if (!is_automatic_) {
        handover_->end(path_);
    }
}

Status Allocator::set_share(const Share &share) {
    if (Status allowed = Families::check_share(path_, family_, share); !allowed.ok() || is_automatic_) {
        return allowed;
    }
    return publish_share(&share);
}

// changed: nullptr if the program wants the same as before.
Status Allocator::publish_share(const Share *changed) {
    return cluster_->update_reserved_data(kSharesKey, [&](std::string &value) {
        const std::lock_guard lock(records_mutex_);
        const bool drains = is_drained(value);
        Share wanted = changed ? *changed : offer_.wanted;
        Status status = (drains && !sends_only_ ? Share::none() : wanted).write_to(value, participation_.path);
        if (status.ok()) {
            offer_ = {std::move(wanted), drains};
        }
        return status;
    });
}

bool Allocator::is_offer_drained() {
    const std::lock_guard lock(records_mutex_);
    return offer_.is_drained;
}

bool Allocator::must_stay() {
    const std::lock_guard lock(mutex_);
    return !is_automatic_ && assignment(0).postponed == 0 && !allocation_.yields() &&
           allocation_.gives_any_to(cluster_->self());
}

Assignment Allocator::assignment(size_t number) {
    Assignment result = cluster_->inspect([allocation = &allocation_, number](const Membership &machine, Now now) {
        return allocation->assignment(machine, now, number);
    });
    const std::optional<ChosenStore> &chosen = allocation_.chosen_store();
    if (chosen && !chosen->record.is_pending() && (!last_store_ || last_store_->record != chosen->record)) {
        last_store_ = chosen;
        takes_posts_ = false;
    }
    if (can_run_) {
        agreement_.follow(chosen,
                          chosen && agreement_.needs_witness(*chosen) ? compare_store(*durables_) : std::nullopt);
    }
    if (agreement_.refused_by()) {
        result.owner.reset();
        result.fits = result.keeps = result.reachable = result.over = result.awaits_start = result.is_blocked = false;
        result.wait = result.postponed = 0;
    }
    // An automatic sender is about to be replaced if the hosts have other settings, or if its own node has become one.
    // Its messages wait for that.
    if (is_automatic_ && (!result.fits || result.is_owned_by(cluster_->self()))) {
        result = Assignment();
    }
    return result;
}

// Returns nothing unless the chosen store is open on another node.
std::optional<durable::StoreMatch> Allocator::compare_store(durable::Durables &own) {
    const std::optional<ChosenStore> &chosen = allocation_.chosen_store();
    if (!chosen || chosen->record.is_pending() || instance_of(chosen->node.uid) == instance_of(cluster_->self().uid)) {
        return std::nullopt;
    }
    return own.compare_store(chosen->node, path_, [self = Ptr<Allocator>(this)] { (void)self->assignment_of(0); });
}

Assignment Allocator::assignment_of(size_t number) {
    constexpr Nanos kUntilAnswer = 50 * kMillisecond;
    std::unique_lock lock(mutex_);
    Assignment now = assignment(number);
    if (layout_ == Participation::kEnded) {
        return now;  // the records can belong to a later spawn
    }
    if (now.owner) {
        unowned_ = {};
    }
    Layouts::Lookup theirs;
    Address older;
    if (const Member *member = now.fits || agreement_.refused_by() ? nullptr : allocation_.overruled_by()) {
        const Nanos time = cluster_->inspect([](const Membership &, Now at) { return at.mono; });
        theirs = handover_->layouts().look_up(path_, *participation_.layout_at(*member), time);
        older = member->node.address;
        now.postponed = theirs.is_pending ? kUntilAnswer : 0;
    }
    std::string mismatch = now.fits                  ? ""
                           : agreement_.refused_by() ? describe_refusal(*agreement_.refused_by())
                                                     : describe_mismatch(*allocation_.overruled_by(), theirs);
    if (mismatch.empty() && agreement_.is_doubtful()) {  // a rolling restart must not go on meanwhile
        mismatch = path_ + " has the store " + durables_->report().name +
                   " here, but a member does not see what this node writes there, as if it were a copy; members need "
                   "the same database in store.url";
    }
    if (mismatch != mismatch_) {
        mismatch_ = std::move(mismatch);
        handover_->set_mismatch(path_, mismatch_, !theirs.is_pending);
    }
    if (layout_ && release_.number > 0) {
        release_.reach = std::max(release_.reach, allocation_.reach());
    }
    const bool has_changed = update_records();
    const bool is_share_stale =
        layout_ && !of_singleton_ && !is_automatic_ && allocation_.drains() != is_offer_drained();
    lock.unlock();
    if (!theirs.question.empty()) {
        handover_->ask_about_layout(older, theirs.question);
    }
    if (is_share_stale) {
        (void)publish_share(nullptr);
    }
    if (has_changed) {
        (void)publish();
    }
    return now;
}

std::vector<uint64_t> Allocator::digests() {
    const std::lock_guard lock(mutex_);
    std::vector<uint64_t> digests = cluster_->inspect(
        [allocation = &allocation_](const Membership &machine, Now now) { return allocation->digests(machine, now); });
    if (agreement_.refused_by()) {
        digests.assign(digests.size(), 0);
    }
    return digests;
}

void Allocator::log_moves(Logger &log) {
    std::vector<std::string> moves;
    size_t returned = 0;
    {
        const std::lock_guard lock(mutex_);
        moves = allocation_.take_moves();
        returned = allocation_.take_count_of_returned();
    }
    for (const std::string &text : moves) {
        log.write(LogLevel::info, [&] { return path_ + ": " + text; });
    }
    if (returned > 0) {
        log.warning(path_ + ": " +
                    (of_singleton_ ? "the singleton goes"
                                   : "the keys of " + std::to_string(returned) +
                                         (returned == 1 ? " partition go" : " partitions go")) +
                    " back from a newer release to this node, which has release " + std::to_string(release_number()) +
                    " and ignores newer fields. The newer one has lost more than half of its share of the hosts, as "
                    "in a rollback (docs/changes.md)");
    }
}

Status Allocator::check_post(durable::Durables &own) {
    using durable::StoreMatch;
    if (takes_posts_) {
        return {};
    }
    const durable::StoreReport store = own.report();
    const std::lock_guard lock(mutex_);
    (void)assignment(0);
    if (!last_store_ || !last_store_->excludes(StoreRecord::opened(store.id))) {
        const StoreMatch match = compare_store(own).value_or(StoreMatch::same);
        takes_posts_ = match == StoreMatch::same;
        if (match <= StoreMatch::same) {
            return {};
        }
    }
    return {Code::INCOMPATIBLE, "no member would read a post to " + path_ + " from the store " + store.name + ", as " +
                                    last_store_->node.address.text() + " reports: " +
                                    (last_store_->record.is_durable()
                                         ? "it has another store; members need the same database in store.url"
                                         : "it is not durable; set the property durable on the members that run it")};
}

std::string Allocator::mismatch() {
    const std::lock_guard lock(mutex_);
    return mismatch_;
}

std::string Allocator::describe_mismatch(const Member &older, const Layouts::Lookup &theirs) const {
    std::string difference = describe_difference(values_, theirs.values);
    if (difference.empty()) {
        difference = theirs.is_pending
                         ? "its properties here differ from those"
                         : "its number of partitions, key, role, strategy or family here differs from that";
    }
    return path_ + ": " + difference + " on " + older.node.address.text() +
           ", which is older; this node takes no part until they are the same";
}

std::string Allocator::describe_refusal(const ChosenStore &chosen) const {
    const bool are_both_durable = durables_ && chosen.record.is_durable();
    const bool is_copy = are_both_durable && StoreRecord::opened(durables_->report().id).store == chosen.record.store;
    const char *other = is_copy ? "another copy of that store" : "another store";
    return path_ +
           (are_both_durable ? " has the store " + durables_->report().name + " here, but " + other
            : durables_      ? " is durable here, but not durable"
                             : " is not durable here, but durable") +
           " in the cluster, as " + chosen.node.address.text() + " reports: this node never runs it. " +
           (are_both_durable ? "Members need the same database in store.url"
                             : "Members need the same value of the property durable") +
           "; restart this node with that of the cluster, or stop all members that run it before you change theirs";
}

std::string Allocator::describe_missing_store() {
    std::unique_lock lock(mutex_);
    const std::optional<ChosenStore> chosen = assignment(0).owner ? std::nullopt : allocation_.chosen_store();
    lock.unlock();
    if (!chosen || !chosen->record.is_durable()) {
        return {};
    }
    if (std::string own = durables_ ? durables_->hindrance() : ""; !own.empty()) {
        return own;
    }
    if (std::string tables = durables_ ? durables_->awaited_tables(path_) : ""; !tables.empty()) {
        return tables;
    }
    const std::string node = chosen->node.address.text();
    return chosen->record.stage == StoreRecord::Stage::opening ? node + " still opens its store"
           : chosen->record.is_pending()
               ? node + " cannot open its store, or waits for a table or a unique index; its log has the reason"
               : "no member that is up can run " + path_ + " from the store that has its states";
}

// While a cluster starts, partitions have no owner for some seconds.
Nanos Allocator::warn_if_unowned(System &system) {
    constexpr Nanos kUnownedPatience = 10 * kSecond;
    const Nanos now = system.clock().mono();
    {
        const std::lock_guard lock(mutex_);
        unowned_.since = unowned_.since.value_or(now);
        if (now < *unowned_.since + kUnownedPatience) {
            return *unowned_.since + kUnownedPatience - now;
        }
        if (std::exchange(unowned_.has_warned, true)) {
            return 0;
        }
    }
    system.log().warning("messages for " + path_ + " have waited for " + std::to_string(kUnownedPatience / kSecond) +
                         " s: " + describe_missing_owner());
    return 0;
}

std::string Allocator::describe_missing_owner() {
    if (std::string hindrance = cluster_->hindrance(); !hindrance.empty()) {
        return hindrance;
    }
    if (!cluster_->inspect([](const Membership &machine, Now) { return machine.state().own() && !machine.ended(); })) {
        return "this node is not a member of a cluster";
    }
    if (std::string store = describe_missing_store(); !store.empty()) {
        return store;
    }
    const auto has_role = [this](const Membership &machine, Now) {
        return std::ranges::any_of(machine.state().members(), [this](const MemberRef &member) {
            return takes_work(member->status) && member->has_role(role_);
        });
    };
    if (!role_.empty() && !cluster_->inspect(has_role)) {
        return "no member that is up has the role \"" + role_ + "\" in cluster.roles, which " + path_ + " needs";
    }
    const std::string paths = family_.empty() ? path_ : joined(family_, " and ");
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
    MOTET_ASSERT(cluster_->quorum_lease().last_token() > std::min(released->token, SharedQuorumLease::kLastToken - 1));
    if (durables_) {
        std::unique_lock lock(mutex_);
        agreement_.on_start();
        const bool awaits_witness = agreement_.awaits_witness();
        lock.unlock();
        if (!assignment_of(number).fits || awaits_witness) {
            return std::nullopt;
        }
    }
    return std::move(released->elsewhere);
}

std::optional<UniqueAddress> Allocator::keeper_of(size_t number) {
    const std::optional<uint64_t> uid = handover_->keeper_of(path_, number);
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(allocation_.others(), uid, &UniqueAddress::uid);
    return found == allocation_.others().end() ? std::nullopt : std::optional(*found);
}

std::string LocalPartition::describe() const {
    return (allocator->of_singleton() ? "the singleton " : "partition " + std::to_string(number) + " of ") +
           allocator->path();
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
    phase_ = Phase::ending;
}

bool LocalPartition::offer(Names names, std::vector<Envelope *> &messages) {
    const std::lock_guard lock(mutex_);
    if (phase_ != Phase::ending) {
        return false;
    }
    offered_ = std::move(names);
    offered_messages_.list.insert(offered_messages_.list.end(), messages.begin(), messages.end());
    return true;
}

bool LocalPartition::take_offer(std::vector<Envelope *> &messages) {
    const std::lock_guard lock(mutex_);
    std::ranges::copy(std::exchange(offered_messages_.list, {}), std::back_inserter(messages));
    taken_ = std::exchange(offered_, std::nullopt);
    return taken_.has_value();
}

void LocalPartition::publish() {
    const std::lock_guard lock(mutex_);
    left_ = std::exchange(taken_, std::nullopt);
}

bool LocalPartition::ends() const {
    const std::lock_guard lock(mutex_);
    return phase_ != Phase::serving;
}

bool LocalPartition::finish() {
    const std::lock_guard lock(mutex_);
    phase_ = phase_ == Phase::serving ? phase_ : Phase::finished;
    return phase_ == Phase::finished;
}

bool LocalPartition::take_back(bool has_asked) {
    const std::lock_guard lock(mutex_);
    if (phase_ != Phase::ending || offered_ || (left_ && !has_asked)) {
        return false;
    }
    phase_ = Phase::serving;
    left_.reset();
    return true;
}

void LocalPartition::reset() {
    const std::lock_guard lock(mutex_);
    phase_ = Phase::serving;
    left_.reset();
    is_held_up.store(false);
    has_successor.store(false);
}

std::optional<LocalPartition::Names> LocalPartition::left() const {
    const std::lock_guard lock(mutex_);
    return left_;
}

}  // namespace motet
