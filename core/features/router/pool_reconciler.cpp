#include "core/features/router/pool_reconciler.h"

#include <algorithm>

#include "core/features/router/spread.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

Router &router_of_pool(const Cell &pool) { return static_cast<Router &>(*pool.routing()); }

Routee own_routee(const Ptr<Cell> &child, const PoolNode &node) {
    return {.ref = child, .actor = child, .own = true, .node = node.address.has_host() ? node.address.text() : ""};
}

Load load_of_routee(const Cell &routee, const Router &router) {
    const MailboxLoad load(routee);
    const bool pauses_with_backlog = routee.inbox().pauses() && load.waiting() > 0;
    return {!load.is_idle() || pauses_with_backlog, load.waiting() + router.waiting()};
}

bool is_idle_load(const Load &load) { return !load.busy && load.queued == 0; }

}  // namespace

PoolReconciler::PoolReconciler(RouterSettings settings, Factory make_routee)
    : settings_(std::move(settings)), make_routee_(std::move(make_routee)), nodes_(settings_),
      wanted_(settings_.cluster && !settings_.given.contains("router.instances") ? kMaxPoolSize
                                                                                 : settings_.first_size()) {}

Status PoolReconciler::fill(Cell &pool) {
    const std::lock_guard lock(mutex_);
    return stop_cause_ ? Status() : converge(pool, pool.system().clock().mono());
}

void PoolReconciler::adjust(int64_t change) {
    const std::lock_guard lock(mutex_);
    const int64_t from = settings_.cluster ? reachable_size() : wanted_;
    wanted_ = std::clamp<int64_t>(from + std::clamp(change, -kMaxPoolSize, kMaxPoolSize), least(),
                                  has_resizer() ? settings_.resizer.upper_bound : kMaxPoolSize);
    given_up_ = 0;
}

// The members decide the size of a pool in a cluster, so it replaces the routee.
void PoolReconciler::remove(const Cell &routee) {
    const std::lock_guard lock(mutex_);
    for (PoolNode &node : nodes_.all()) {
        if (const auto found = std::ranges::find(node.routees, &routee, &Ptr<Cell>::get); found != node.routees.end()) {
            retirement_.add(*found, node.is_remote(routee.system()));
            node.routees.erase(found);
            wanted_ -= settings_.cluster || (has_resizer() && wanted_ == least()) ? 0 : 1;
        }
    }
}

void PoolReconciler::note_answer(Bytes payload, Nanos now) {
    const std::lock_guard lock(mutex_);
    nodes_.note_answer(payload, now);
}

void PoolReconciler::note_restart(Cell &pool) {
    const std::lock_guard lock(mutex_);
    std::set<const ActorRef *> stopped;
    for (PoolNode &node : nodes_.all()) {
        std::erase_if(node.routees, [&](const Ptr<Cell> &routee) {
            return routee->stopped() && stopped.insert(routee.get()).second;
        });
    }
    router_of_pool(pool).replace([&](const Routee &routee) { return stopped.contains(routee.ref.get()); });
    wanted_ += std::exchange(given_up_, 0);
}

void PoolReconciler::begin_stop(const TraceContext &cause) {
    const std::lock_guard lock(mutex_);
    stop_cause_ = stop_cause_.value_or(cause);
}

void PoolReconciler::reconcile(Cell &pool) {
    constexpr int64_t kTimer = 1;
    std::unique_lock lock(mutex_);
    const Nanos now = pool.system().clock().mono();
    Nanos next = INT64_MAX;
    Status grown;
    if (stop_cause_) {
        drain(pool);
    } else {
        grown = converge(pool, now);
        for (const std::optional<Nanos> due : {retirement_.advance(now), nodes_.next_change(now), next_resize_}) {
            next = std::min(next, due.value_or(INT64_MAX));
        }
    }
    const bool has_ended = (stop_cause_ || wanted_ == 0) && pool.children().empty();
    const TraceContext cause = stop_cause_.value_or(CurrentTrace::get());
    lock.unlock();
    if (!grown.ok()) {
        pool.system().log().warning(pool.public_full_path() + ": the pool did not grow: " + grown.message());
    }
    if (has_ended && router_of_pool(pool).routees()->empty()) {
        pool.deliver_system(SystemMessage::certain({.kind = SystemKind::stop, .subject = {}, .trace = cause}));
    } else if (next == INT64_MAX) {
        pool.timers().cancel(kTimer);
    } else {
        (void)pool.timers().start(kTimer, {.delay = std::max<Nanos>(next - now, 0)}, types::check, {}, {});
    }
}

// No sender uses a routee after the entrance has closed, so each pill comes after all messages of its routee. A shared
// mailbox must be empty first, because a pill would overtake it.
void PoolReconciler::drain(Cell &pool) {
    Router &router = router_of_pool(pool);
    router.close_entrance();
    SharedMailbox *const shared = router.shared_mailbox();
    std::vector<Ptr<Cell>> routees = retirement_.take_all();
    if (!shared || shared->is_empty_or_notify()) {
        for (PoolNode &node : nodes_.all()) {
            std::ranges::move(std::exchange(node.routees, {}), std::back_inserter(routees));
        }
    }
    for (const Ptr<Cell> &routee : routees) {
        if (shared) {
            shared->leave(*routee);  // waits for the message that it is being given
        }
        routee->deliver_unbounded(Envelope::certain(types::poison_pill, {}, nullptr, stop_cause_.value()));
    }
}

// The list of the router changes in one step, so that it is not empty for a moment.
Status PoolReconciler::converge(Cell &pool, Nanos now) {
    Router &router = router_of_pool(pool);
    Change change;
    forget_stopped(pool.system(), now, change);
    follow_nodes(pool, now, change);
    run_resizer(router, now, change);
    Status created = apply_spread(pool, now, change);
    const auto leaves = [&](const Routee &routee) { return change.leaving.contains(routee.ref.get()); };
    std::erase_if(change.joining, leaves);  // a recalled routee can be one too many
    router.note_missing(missing(), reason_);
    if (!change.joining.empty() || !change.leaving.empty()) {
        router.replace(leaves, change.joining);
    }
    return created;
}

// A routee that stops in a pool of one node has been meant to, by the program or by its supervision. Across nodes, such
// an end cannot be told from the close of its host.
void PoolReconciler::forget_stopped(const System &system, Nanos now, Change &change) {
    for (PoolNode &node : nodes_.all()) {
        std::erase_if(node.routees, [&](const Ptr<Cell> &routee) {
            if (!routee->stopped()) {
                return false;
            }
            change.leaving.insert(routee.get());
            const bool has_started = routee->state().lifecycle().failed_at() != FailedAt::start;
            const std::string failure(end_reason_of(*routee));
            const bool is_replaced = !has_started || node.address.has_host() || (has_resizer() && wanted_ == least());
            if (is_replaced) {
                nodes_.note_loss(node, system, now);
            } else {
                --wanted_;
                given_up_ += has_resizer() || failure.empty() ? 0 : 1;
            }
            if (is_replaced || !failure.empty()) {
                reason_ = "the last one" + (node.is_remote(system) ? ", at " + node.address.text() + "," : "") +
                          (has_started ? " has ended" : " could not start") + (failure.empty() ? "" : ": " + failure);
            }
            return true;
        });
    }
}

// The routees of a node that is absent only for a moment keep their memory.
void PoolReconciler::follow_nodes(Cell &pool, Nanos now, Change &change) {
    nodes_.update(pool, now);
    for (PoolNode &node : nodes_.all()) {
        if (!node.is_available()) {
            for (Ptr<Cell> &routee : std::exchange(node.routees, {})) {
                retire(node, std::move(routee), change);
            }
        } else if (node.routees.empty()) {
            node.routees = retirement_.recall(node.address);
            for (const Ptr<Cell> &routee : node.routees) {
                change.joining.push_back(own_routee(routee, node));
            }
        }
    }
}

// It runs after each batch of messages, and each second until the pool is idle. The count of messages then begins at 0,
// so the first message to an idle pool causes a check.
void PoolReconciler::run_resizer(Router &router, Nanos now, Change &change) {
    const auto per_batch = static_cast<uint64_t>(settings_.resizer.messages_per_resize);
    const bool is_due = next_resize_ && now >= *next_resize_;
    const uint64_t batches = (router.counted_messages() + per_batch - 1) / per_batch;
    if (!has_resizer() || (std::exchange(batches_, batches) == batches && !is_due)) {
        return;
    }
    std::vector<Load> loads;
    for (const PoolNode &node : nodes_.all()) {
        for (const Ptr<Cell> &routee : node.routees) {
            loads.push_back(load_of_routee(*routee, router));
        }
    }
    const int64_t by = size_change(settings_.resizer, loads);
    if (by > 0) {
        wanted_ = std::max(wanted_, std::ssize(loads) + by);
    }
    // It waits for the routees that it has retired before. A load that swings would otherwise pile them up.
    int64_t surplus = retirement_.empty() ? std::min(-by, wanted_ - least()) : 0;
    for (PoolNode &node : nodes_.all()) {
        for (auto i = std::ssize(node.routees) - 1; i >= 0 && surplus > 0; --i) {
            if (is_idle_load(load_of_routee(*node.routees[static_cast<size_t>(i)], router))) {
                retire(node, node.routees[static_cast<size_t>(i)], change);
                node.routees.erase(node.routees.begin() + i);
                --surplus;
                --wanted_;
            }
        }
    }
    if (is_due) {
        batches_ = 0;
        // A routee that has yet to start may be one too many by then.
        const bool is_idle = router.restart_count() == 0 && by >= 0 && std::ssize(loads) >= wanted_ &&
                             std::ranges::all_of(loads, is_idle_load);
        next_resize_ = is_idle ? std::nullopt : std::optional(now + kSecond);
    } else if (!next_resize_) {
        next_resize_ = now + kSecond;
    }
}

// A node in its pause keeps its share. Creates in turn, so that neighbors in the list are on different nodes.
Status PoolReconciler::apply_spread(Cell &pool, Nanos now, Change &change) {
    std::vector<PoolNode *> nodes;
    std::vector<int64_t> counts;
    for (PoolNode &node : nodes_.all()) {
        if (node.is_available()) {
            nodes.push_back(&node);
            counts.push_back(std::ssize(node.routees));
        }
    }
    counts = spread_routees(std::move(counts), reachable_size(), nodes_.are_stable(now));
    Status failed;
    for (bool has_changed = true; std::exchange(has_changed, false);) {
        for (size_t i = 0; i < nodes.size(); ++i) {
            PoolNode &node = *nodes[i];
            if (std::ssize(node.routees) > counts[i]) {
                retire(node, std::move(node.routees.back()), change);
                node.routees.pop_back();
                has_changed = true;
            } else if (std::ssize(node.routees) < counts[i] && node.takes_routees(now)) {
                if (Result<Ptr<Cell>> made = make_routee_(pool, node.address); made.ok()) {
                    pool.watch(*made.value());
                    node.routees.push_back(made.value());
                    change.joining.push_back(own_routee(made.value(), node));
                    has_changed = true;
                } else {
                    failed = std::move(made.status());
                    reason_ = "the last one could not be created: " + failed.message();
                    node.pause(now);
                }
            }
        }
    }
    return failed;
}

void PoolReconciler::retire(const PoolNode &node, Ptr<Cell> routee, Change &change) {
    change.leaving.insert(routee.get());
    const bool is_remote = node.is_remote(routee->system());
    retirement_.add(std::move(routee), is_remote, node.is_available() ? std::nullopt : std::optional(node.address));
}

// Returns how many of the wanted routees fit on the available nodes.
int64_t PoolReconciler::reachable_size() {
    const int64_t most_on_node = settings_.cluster ? settings_.max_instances_per_node : kMaxPoolSize;
    return std::min(wanted_, most_on_node * std::ranges::count_if(nodes_.all(), &PoolNode::is_available));
}

// In a cluster, router.instances is only a limit, but a pool needs one routee.
int64_t PoolReconciler::missing() {
    int64_t missing = given_up_ + (settings_.cluster ? std::max<int64_t>(reachable_size(), 1) : wanted_);
    for (const PoolNode &node : nodes_.all()) {
        missing -= std::ssize(node.routees);
    }
    return missing;
}

}  // namespace motet
