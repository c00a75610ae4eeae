#include "core/sharding/partition/partition_host.h"

#include <algorithm>
#include <map>

#include "core/base/text.h"
#include "core/durable/durables.h"
#include "core/durable/properties.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"
#include "core/sharding/handover/remote_proxy.h"
#include "core/sharding/partition/partition_proxy.h"
#include "core/sharding/partition/partition_router.h"
#include "core/sharding/partition/report.h"
#include "core/sharding/partition/singleton_supervision.h"

namespace motet {

namespace {

// Without its quorum lease, a node cannot know that the others have not given its actors to another node.
class QuorumLeaseGate final : public InputGate {
  public:
    explicit QuorumLeaseGate(Ptr<Cluster> cluster, std::shared_ptr<const SingletonSupervision> singleton = nullptr)
        : cluster_(std::move(cluster)), singleton_(std::move(singleton)) {}
    bool allows_handlers() const override { return cluster_->fencing_token() != 0; }

    std::string describe_wait(bool in_detail) const override {
        if (allows_handlers()) {
            return singleton_ ? singleton_->describe_wait(in_detail) : "";
        }
        const std::string hindrance = in_detail ? cluster_->hindrance() : "";
        return (cluster_->term.has_table() ? "waits for a lease from the database" : "waits for the quorum lease") +
               (hindrance.empty() ? "" : ", since " + hindrance);
    }

  private:
    const Ptr<Cluster> cluster_;
    const std::shared_ptr<const SingletonSupervision> singleton_;
};

}  // namespace

Result<Ptr<PartitionHost>> PartitionHost::create(Ptr<System> system, Ptr<Cluster> cluster,
                                                 std::function<void()> on_lingering) {
    auto host = Ptr<PartitionHost>::adopt(new PartitionHost(system, std::move(cluster), std::move(on_lingering)));
    Result<Ptr<Handover>> handover =
        Handover::create(std::move(system), [host](std::string_view partitions, std::string_view state) {
            return host->still_has(partitions, state);
        });
    if (!handover.ok()) {
        return std::move(handover.status());
    }
    const std::lock_guard lock(host->mutex_);
    host->handover_ = std::move(handover.value());
    return host;
}

Result<Ptr<Cell>> PartitionHost::spawn(const PartitionSettings &layout, Cell &parent, const Props &props,
                                       ActorName name, Ptr<EntityRoute> route) {
    System &system = parent.system();
    Ptr<Cluster> cluster;
    Ptr<Handover> handover;
    {
        const std::lock_guard lock(mutex_);
        cluster = cluster_;
        handover = handover_;
    }
    if (!cluster) {
        return Status(Code::CLOSED, "actor \"" + name.text() + "\" was not created: the system is closing");
    }
    const auto all = Ptr<PartitionHost>(this);
    const Ptr<Props> one = props.for_made();
    one->strategies[SpawnStage::distribution] = nullptr;
    const std::string path = shared_path(ActorPath::parse(parent.path() + "/" + name.text()).value().local_text());
    // The routees of a pool inherit these props, and the pool replaces them by its own rules.
    const bool is_one_actor = layout.count == 0 && !one->strategies[SpawnStage::composition];
    one->input_gate = std::make_shared<QuorumLeaseGate>(
        cluster, is_one_actor ? SingletonSupervision::add_to(*one, system, path) : nullptr);
    const bool has_family = layout.count > 0 && !layout.is_automatic;
    const Ptr<durable::Durables> durables(
        layout.can_run && durable::find_durability(props) ? &durable::Durables::of(system) : nullptr);
    const auto allocator = make_counted<Allocator>(path, cluster, handover, layout, durables);
    Status wrong = has_family ? families_.check(path, layout) : Status();
    if (wrong.ok() && !layout.is_automatic) {
        wrong = make_room(*cluster, path);
    }
    if (!wrong.ok()) {
        return Status(wrong.code(), "actor \"" + name.text() + "\": " + wrong.message());
    }
    const std::shared_ptr<const Starter> starter =
        make_starter(system, layout, one, cluster, allocator, std::move(route));
    if (starter->layout && !parent.children().find(name.text())) {  // first, because an entity can post at once
        durable::Durables::of(system).add_layout(starter->layout);
    }
    Result<Ptr<Cell>> made =
        layout.count > 0
            ? spawn_partitions(all, cluster, allocator, parent, props, starter, std::move(name))
            : system.spawner().create(
                  parent, proxy_props(all, cluster, make_counted<LocalPartition>(allocator), props, starter),
                  std::move(name));
    if (made.ok()) {
        if (has_family) {
            families_.add(path, layout, made.value());
        }
        if (allocator->has_records()) {
            ended_.remove(path);
        }
        remember({made.value(), allocator, layout.count});
    }
    return made;
}

Ptr<Cluster> PartitionHost::cluster() {
    const std::lock_guard lock(mutex_);
    return cluster_;
}

Status PartitionHost::make_room(Cluster &cluster, const std::string &path) {
    size_t others = 0;
    std::vector<Spawned> stopped;  // destroyed after the lock is released
    {
        const std::lock_guard lock(mutex_);
        stopped.append_range(
            std::ranges::stable_partition(spawned_, [](auto &each) { return !each.actor->stopped(); }));
        spawned_.resize(spawned_.size() - stopped.size());
        for (const Spawned &each : spawned_) {
            others += each.allocator->has_records() && each.allocator->path() != path ? 1 : 0;
        }
    }
    for (const Spawned &each : stopped) {
        if (each.allocator->has_records()) {
            ended_.add(each.allocator->path());
        }
    }
    return ended_.make_room(cluster, path, others);
}

void PartitionHost::remember(Spawned spawned) {
    const std::lock_guard lock(mutex_);
    if (cluster_) {
        spawned_.push_back(spawned);
    }
}

std::unique_ptr<PartitionHost::Hold> PartitionHost::begin(Ptr<LocalPartition> local) {
    auto one = std::make_unique<Hold>(Ptr<PartitionHost>(this), std::move(local), true);
    const std::lock_guard lock(mutex_);
    if (leaving_ || !cluster_ || cluster_->term.is_recovering()) {
        return nullptr;
    }
    one->term = cluster_->term.number();
    running_.insert(one.get());
    cluster_->term.add_acts(1);
    if (running_.size() == 1) {
        has_canceled_ = false;
        watch_right();
    }
    return one;
}

std::unique_ptr<PartitionHost::Hold> PartitionHost::wait(Ptr<LocalPartition> local, bool others_wait) {
    auto one = std::make_unique<Hold>(Ptr<PartitionHost>(this), std::move(local), others_wait);
    const std::lock_guard lock(mutex_);
    waiting_.insert(one.get());
    return one;
}

void PartitionHost::let_go(const Hold &one) {
    std::vector<std::function<void()>> none_left;
    {
        const std::lock_guard lock(mutex_);
        if (running_.erase(&one) > 0 && cluster_) {
            cluster_->term.add_acts(-1);
        }
        waiting_.erase(&one);
        if (running_.empty() && waiting_.empty()) {
            none_left.swap(none_left_);
        }
        if (running_.empty() && none_runs_) {
            none_left.push_back(std::exchange(none_runs_, nullptr));
        }
    }
    for (const std::function<void()> &call : none_left) {
        call();
    }
}

void PartitionHost::leave(bool now, std::function<void()> none_left) {
    Ptr<System> system;
    {
        const std::lock_guard lock(mutex_);
        leaving_ = true;
        hurries_.store(now);
        if (system_ && (!running_.empty() || !waiting_.empty())) {
            none_left_.push_back(none_left);
            system = system_;
        }
    }
    if (system) {
        system->events().publish(types::check, {});
    } else {
        none_left();
    }
}

void PartitionHost::await_actors(std::function<void()> done) {
    if (const std::lock_guard lock(mutex_); leaving_ && !running_.empty()) {
        none_runs_ = std::move(done);
        return;
    }
    done();
}

// Checks again when the quorum lease ends, because it usually was renewed. After its end, checks more
// often, because a handler can have started at the last moment.
void PartitionHost::watch_right() {
    constexpr Nanos kOften = 100 * kMillisecond;
    const auto tick = [](RefCounted &object, int64_t, uint64_t) {
        auto &all = static_cast<PartitionHost &>(object);
        const Ptr<Cluster> cluster = all.cluster();
        const bool cancels = cluster && cluster->fencing_token() == 0 && cluster->may_be_replaced();
        std::unique_lock lock(all.mutex_);
        if (!all.cluster_ || all.running_.empty()) {
            return;
        }
        const Ptr<System> system = all.system_;
        const bool has_canceled = std::exchange(all.has_canceled_, cancels);
        all.watch_right();
        lock.unlock();
        if (cancels) {
            system->dispatchers().polled().cancel_disallowed(!has_canceled);
        }
    };
    const Nanos next = std::max(cluster_->quorum_lease().until(), system_->clock().mono() + kOften);
    system_->timers().cancel(right_timer_);
    system_->timers().schedule_at(right_timer_, next, {tick, Ptr<RefCounted>(this)});
}

// Reads the state of the cluster first. Everything that starts later reads it again after it was stored here.
std::optional<Handover::Kept> PartitionHost::still_has(std::string_view path, std::string_view state) {
    Ptr<Cluster> cluster;
    {
        const std::lock_guard lock(mutex_);
        cluster = cluster_;
    }
    const StateVersion present = cluster ? cluster->version() : StateVersion();
    const uint64_t member = cluster ? cluster->term.uid() : 0;
    std::vector<std::pair<Ptr<LocalPartition>, bool>> partitions;  // and whether it runs there
    {
        const std::lock_guard lock(mutex_);
        for (const auto *some : {&running_, &waiting_}) {
            for (const Hold *one : *some) {
                // The others have already waited for the actors of an earlier term, as for those of any removed member.
                const bool is_void = some == &running_ && one->term != (cluster ? cluster->term.number() : 0);
                if (one->others_wait() && !is_void && one->partition().allocator->path() == path) {
                    partitions.emplace_back(&one->partition(), some == &running_);
                }
            }
        }
    }
    Handover::Kept kept;
    for (const auto &[local, runs] : partitions) {
        const Assignment now = local->assignment();
        if (!now.fits) {  // the asking node has another layout, so its numbers have another meaning
            return std::nullopt;
        }
        if (now.is_owned_by(cluster->self()) && now.postponed == 0) {  // else the asking node may have the next owners
            continue;
        }
        if (std::optional<LocalPartition::Names> left = runs ? local->left() : std::nullopt) {
            kept.actors[local->number] = std::move(*left);
        } else {
            kept.whole.insert(local->number);
        }
    }
    if (!cluster || present.fingerprint.text() != state || cluster->version() != present) {
        return std::nullopt;
    }
    kept.member = member;
    kept.token = cluster->quorum_lease().last_token();  // last, so that no actor that has ended had a higher one
    return kept;
}

PartitionHost::Remainder PartitionHost::remainder() {
    std::vector<Spawned> spawned;
    {
        const std::lock_guard lock(mutex_);
        spawned = spawned_;
    }
    std::erase_if(spawned, [](const Spawned &each) { return each.actor->stopped(); });
    for (const Spawned &each : spawned) {  // all publish their shares first, because one counts for its whole family
        (void)each.allocator->assignment_of(0);
    }
    Remainder rest;
    for (const Spawned &each : spawned) {
        if (each.allocator->must_stay()) {
            rest.staying.insert(each.allocator->path());
        }
    }
    std::set<const LocalPartition *> moving;
    const std::lock_guard lock(mutex_);
    for (const auto *some : {&running_, &waiting_}) {
        for (const Hold *one : *some) {
            if (one->others_wait() && !rest.staying.contains(one->partition().allocator->path())) {
                moving.insert(&one->partition());
            }
        }
    }
    rest.moving = moving.size();
    return rest;
}

bool PartitionHost::has_backlog(const std::string &path) {
    std::vector<Ptr<LocalPartition>> partitions;
    {
        const std::lock_guard lock(mutex_);
        for (const Hold *held : waiting_) {
            if (held->partition().waiting > 0 && held->partition().allocator->path() == path) {
                partitions.emplace_back(&held->partition());
            }
        }
    }
    return std::ranges::any_of(partitions, [](const Ptr<LocalPartition> &each) {
        const Assignment now = each->assignment();
        return !now.owner || now.reachable;
    });
}

std::string PartitionHost::mismatch() {
    Ptr<Handover> handover;
    {
        const std::lock_guard lock(mutex_);
        handover = handover_;
    }
    return handover ? handover->mismatch() : "";
}

void PartitionHost::close(Nanos) {
    Ptr<System> system;  // destroyed after the lock is released
    Ptr<Cluster> cluster;
    Ptr<Handover> handover;
    std::vector<Spawned> spawned;
    {
        const std::lock_guard lock(mutex_);
        spawned.swap(spawned_);
        if (system_) {
            system_->timers().cancel(right_timer_);
        }
        system = std::exchange(system_, nullptr);
        cluster = std::exchange(cluster_, nullptr);
        handover = std::exchange(handover_, nullptr);
    }
    if (handover) {
        handover->close();
    }
    families_.close();
}

static std::string describe_cause(const LocalPartition &partition) {
    const Assignment assignment = partition.assignment();
    const std::string hindrance = partition.allocator->hindrance();
    return !hindrance.empty()      ? hindrance
           : !assignment.owner     ? partition.allocator->describe_missing_owner()
           : !assignment.reachable ? "its owner " + assignment.owner->address.text() + " is unreachable"
                                   : "it belongs to " + assignment.owner->address.text() +
                                         ", where it starts when all members have confirmed that it has ended";
}

static std::string describe_wait(const PartitionsReport &report, const LocalPartition &longest, size_t partitions) {
    const std::string cause = describe_cause(longest);
    return std::to_string(report.waiting) + " messages have waited up to " +
           std::to_string(report.longest_wait / kSecond) + " s for " + longest.describe() +
           (partitions > 1 ? " and " + std::to_string(partitions - 1) + " more" : "") + ": " + cause;
}

std::vector<PartitionsReport> PartitionHost::reports(Nanos now) {
    constexpr Nanos kUsualWait = 5 * kSecond;
    std::map<std::string, PartitionsReport> reports;
    std::map<std::string, std::map<size_t, Ptr<LocalPartition>>> waits;  // by path and number
    {
        const std::lock_guard lock(mutex_);
        for (const Spawned &each : spawned_) {
            if (!each.actor->stopped()) {
                reports[each.allocator->path()] = {
                    each.allocator->path(), each.count, {}, each.allocator->starts, each.allocator->release_number()};
            }
        }
        for (const Hold *held : running_) {
            if (const auto report = reports.find(held->partition().allocator->path()); report != reports.end()) {
                report->second.here.push_back(held->partition().number);
            }
        }
        for (const Hold *held : waiting_) {
            if (held->partition().waiting > 0 && reports.contains(held->partition().allocator->path())) {
                waits[held->partition().allocator->path()][held->partition().number] =
                    Ptr<LocalPartition>(&held->partition());
            }
        }
    }
    std::vector<PartitionsReport> list;
    for (auto &[path, report] : reports) {
        std::sort(report.here.begin(), report.here.end());
        const LocalPartition *longest = nullptr;
        for (const auto &[number, partition] : waits[path]) {
            const Nanos since = partition->waiting_since;
            report.waiting += partition->waiting;
            if (now - since > report.longest_wait) {
                report.longest_wait = now - since;
                longest = partition.get();
            }
        }
        if (report.longest_wait >= kUsualWait) {
            report.problem = describe_wait(report, *longest, waits[path].size());
        }
        list.push_back(std::move(report));
    }
    return list;
}

std::string PartitionHost::explain_partition(const std::string &path, size_t number) {
    Ptr<LocalPartition> partition;
    {
        const std::lock_guard lock(mutex_);
        for (const Hold *held : waiting_) {
            if (LocalPartition &one = held->partition(); one.number == number && one.allocator->path() == path) {
                partition = Ptr<LocalPartition>(&one);
            }
        }
    }
    if (!partition || partition->waiting == 0) {
        return {};
    }
    return (partition->allocator->of_singleton() ? "the singleton" : "its partition") +
           (" does not run: " + describe_cause(*partition));
}

// The name of the proxy of a partition ends with its number.
static size_t number_of_proxy(std::string_view path) {
    return whole_number<size_t>(path.substr(path.find_last_not_of("0123456789") + 1)).value_or(0);
}

std::string PartitionHost::explain_wait(const std::string &path, bool in_detail) {
    Ptr<Allocator> allocator;
    {
        const std::lock_guard lock(mutex_);
        for (const Spawned &each : spawned_) {
            if (each.allocator->path() == (each.count == 0 ? path : path.substr(0, path.rfind('/')))) {
                allocator = each.allocator;
            }
        }
    }
    const Ptr<Cluster> own = allocator ? cluster() : nullptr;
    if (own && own->term.has_table() && own->fencing_token() == 0) {
        return "its node " + QuorumLeaseGate(own).describe_wait(in_detail);
    }
    if (!allocator || !in_detail) {
        return {};
    }
    const std::string store = allocator->describe_missing_store();
    return !store.empty() ? store
                          : explain_partition(allocator->path(), allocator->of_singleton() ? 0 : number_of_proxy(path));
}

std::vector<PartitionsReport> partition_reports(System &system) {
    PartitionHost *host = system.extensions().find<PartitionHost>();
    return host ? host->reports(system.clock().mono()) : std::vector<PartitionsReport>();
}

}  // namespace motet
