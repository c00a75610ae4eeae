#include "core/sharding/directory/entity_directory.h"

#include <algorithm>
#include <ranges>

#include "core/base/config/cluster_use.h"
#include "core/base/text.h"
#include "core/durable/properties.h"
#include "core/features/contract/contracts.h"
#include "core/features/router/router.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"
#include "core/sharding/directory/entity_finder.h"
#include "core/sharding/handover/remote_proxy.h"
#include "core/sharding/partition/partition_host.h"
#include "core/sharding/placement/store_agreement.h"

namespace motet {

EntityRoute::Way way_through(const Ptr<Cell> &router) {
    EntityRoute::Way way;
    const Snapshot<Routees>::Reading proxies = static_cast<const Router &>(*router->routing()).routees();
    way.memory = std::make_shared<const std::vector<Ptr<Cell>>>(std::from_range,
                                                                proxies->list | std::views::transform(&Routee::actor));
    way.proxies = *way.memory;
    way.router = way.proxies.empty() ? nullptr : router;  // it has none if it has already stopped
    return way;
}

EntityDirectory &EntityDirectory::of(System &system) {
    return static_cast<EntityDirectory &>(*system.extensions().entities());
}

Status EntityDirectory::start(System &system) {
    shared_.system = &system;
    shared_.wake = [this] { wake(); };
    shared_.can_have_cluster = allows_cluster(system.config());
    nodes_ = &AvailableNodes::of(system);
    system.extensions().set_entities(this);
    return {};
}

Ptr<EntityGroup> EntityDirectory::group(std::string_view name) {
    {
        const Snapshot<Routes>::Reading taken = taken_.read();
        if (const auto found = taken->find(name); found != taken->end()) {
            return found->second;
        }
    }
    return route_of(name);
}

// Any name in a message makes an entry, so those that nothing uses are removed whenever their number has doubled.
Ptr<EntityRoute> EntityDirectory::route_of(std::string_view name) {
    constexpr size_t kFew = 64;
    const std::lock_guard lock(mutex_);
    if (const auto found = entries_.find(name); found != entries_.end()) {
        return found->second.route;
    }
    if (entries_.size() >= prune_at_) {
        std::erase_if(entries_, [](const auto &each) {
            const Entry &entry = each.second;
            return entry.route->references() == 1 && !entry.hosted.router && !entry.route->has_waiting();
        });
        prune_at_ = 2 * entries_.size() + kFew;
    }
    const auto route = make_counted<EntityRoute>(std::string(name), shared_);
    entries_.emplace(name, Entry{route});
    return route;
}

void EntityDirectory::join_by_store() {
    PartitionHost *const host = shared_.system->extensions().find<PartitionHost>();
    if (const Ptr<Cluster> cluster = host ? host->cluster() : nullptr) {
        cluster->join_by_store(false);
    }
}

// The route opens at once unless it has already been in use, so that the first messages need not wait for the actor.
Result<Ptr<Cell>> EntityDirectory::host(const PartitionSettings &settings, Cell &user, const Props &props,
                                        const std::string &name) {
    PartitionHost &host = *shared_.system->extensions().find<PartitionHost>();
    const Ptr<EntityRoute> route = route_of(name);
    if (durable::find_durability(props)) {
        join_by_store();  // first, so that no partition claims its keys for a cluster of this node alone
    }
    Result<Ptr<Cell>> router = host.spawn(settings, user, props, ActorName::of(name), route);
    if (!router.ok()) {
        return router;
    }
    Entry entry{route, way_through(router.value()), settings};  // the old one is destroyed after the lock is released
    if (const std::lock_guard lock(mutex_); !is_closed_) {
        if (!taken_.read()->contains(name)) {
            route->set_way(entry.hosted);
            (void)route->open_if_idle();
        }
        std::swap(entries_[name], entry);
    }
    wake();
    if (const Ptr<Cluster> cluster = host.cluster()) {
        cluster->found_if_alone();
    }
    return router;
}

// A name stays open after its host has stopped here. The clients that use this node then reach the other hosts.
bool EntityDirectory::is_open_to_clients(std::string_view name) const {
    const auto is_open = [](const auto &each) { return !each.second.settings.open_to_clients.empty(); };
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(name);
    return name.empty() ? std::ranges::any_of(entries_, is_open) : found != entries_.end() && is_open(*found);
}

// A client sends all its messages through one host, whichever release has their keys. So that host also admits what
// another member opens. But no host may have the name without opening it, since that code does not expect clients. The
// host of the key cannot check this itself, because it gets the message from a member.
Opening EntityDirectory::opening_of(std::string_view name, std::string_view type) const {
    const bool is_call = type.size() > name.size() && type.starts_with(name) && type[name.size()] == '.';
    const std::string_view method = is_call ? type.substr(name.size() + 1) : "";
    const auto is_meant = [&](const std::string &each) { return each == type || (is_call && folded(each) == method); };
    std::unique_lock lock(mutex_);
    const auto found = entries_.find(name);
    const bool is_open_here =
        found != entries_.end() && std::ranges::any_of(found->second.settings.open_to_clients, is_meant);
    lock.unlock();
    if (!is_call || folded(method) != method) {
        return is_open_here ? Opening::open : Opening::closed;
    }
    const Contracts &contracts = Contracts::of(*shared_.system);
    if (const std::optional<bool> by_all = contracts.is_opened_by_all(type); by_all || is_open_here) {
        return by_all.value_or(true) ? Opening::open : Opening::in_other_release;
    }
    return contracts.is_allowed_elsewhere(name, &contract::Hosting::open, method) ? Opening::in_other_release
                                                                                  : Opening::closed;
}

// A member publishes that it takes part together with the record of its store. One that only sends publishes neither.
bool EntityDirectory::lacks_store(const std::string &name) const {
    PartitionHost *const host = shared_.system->extensions().find<PartitionHost>();
    const Ptr<Cluster> cluster = host ? host->cluster() : nullptr;
    const Participation any = Participation::in(host_path(name), 0);
    return cluster && cluster->inspect([&any](const Membership &machine, Now) {
        return any.oldest_participant(machine.state()) &&
               std::ranges::none_of(machine.state().members(), [&any](const MemberRef &member) {
                   return StoreRecord::of(*member, any.path).is_durable();
               });
    });
}

void EntityDirectory::wake() {
    std::unique_lock lock(mutex_);
    const Ptr<Cell> actor = actor_;
    const bool is_first = !std::exchange(has_spawned_, true) && !is_closed_;
    lock.unlock();
    if (actor) {
        actor->deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {}));
    } else if (const Ptr<Cell> parent = is_first ? shared_.system->guardians().system() : Ptr<Cell>()) {
        (void)shared_.system->spawn(*parent, entity_finder_props(*this), kEntityFinder);
    }
}

void EntityDirectory::attach(Cell &actor) {
    if (const std::lock_guard lock(mutex_); !is_closed_) {
        actor_ = Ptr<Cell>(&actor);
    }
}

std::vector<EntityDirectory::Entry> EntityDirectory::take_entries() {
    const Nanos now = shared_.system->clock().mono();
    std::vector<Entry> entries;
    const std::lock_guard lock(mutex_);
    for (const auto &[name, entry] : entries_) {
        if (entry.is_hosted() || entry.route->needs_way(now) || taken_.read()->contains(name)) {
            entries.push_back(entry);
        }
    }
    if (entries.size() > taken_.read()->size()) {
        taken_.change([&](Routes &taken) {
            for (const Entry &entry : entries) {
                taken.emplace(entry.route->name(), entry.route);
            }
        });
    }
    return entries;
}

void EntityDirectory::forget(const std::vector<std::string> &names) {
    const std::lock_guard lock(mutex_);
    taken_.change([&](Routes &taken) {
        for (const std::string &name : names) {
            taken.erase(name);
        }
    });
}

void EntityDirectory::note_names(const Address &member, std::set<std::string> names) {
    const AvailableNodes::Nodes available = nodes_->all();
    const std::lock_guard lock(mutex_);
    reported_[member] = std::move(names);
    if (reported_.size() > 2 * available.size()) {
        std::erase_if(reported_, [&](const auto &each) {
            const auto next = available.lower_bound({each.first, 0});
            return next == available.end() || !(next->first.address == each.first);
        });
    }
}

std::string EntityDirectory::describe_missing_host(const std::string &name) const {
    const bool is_client = is_cluster_client(shared_.system->config());
    const MemberPeers peers = nodes_->peers();
    PartitionHost *const host = shared_.system->extensions().find<PartitionHost>();
    if (const Ptr<Cluster> cluster = host ? host->cluster() : nullptr; cluster && !cluster->hindrance().empty()) {
        return cluster->hindrance();
    }
    if (peers.standing != Standing::up && is_client && shared_.system->config().is_set("cluster.url")) {
        return "no member answers this client: the database of cluster.url does not answer, no member is up and "
               "reachable, or none opens entities to clients (the option open_to_clients)";
    }
    if (peers.standing != Standing::up) {
        return is_client ? "no member answers this client: none is up and reachable, or none opens entities to clients "
                           "(the option open_to_clients)"
               : peers.standing == Standing::alone ? "this node does not host \"" + name +
                                                         "\" and has not joined a cluster; start a host in the same "
                                                         "working directory, or set cluster.url"
                                                   : "this node is not a member of a cluster that is up";
    }
    std::set<std::string> names;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[member, reported] : reported_) {
            if (peers.reachable.contains(member)) {
                names.insert(reported.begin(), reported.end());
            }
        }
        for (const auto &[own, entry] : entries_) {
            if (entry.is_hosted()) {
                names.insert(own);
            }
        }
    }
    if (names.contains(name)) {
        return "no host of \"" + name + "\" answers";
    }
    const std::string list = names.empty() ? "none" : joined(names);
    return is_client ? "no member hosts \"" + name +
                           "\" and opens it to clients (the option open_to_clients); the open entities are: " + list
                     : "no member hosts \"" + name + "\"; the entities of this cluster are: " + list;
}

std::string EntityDirectory::explain_wait(const std::string &path, bool in_detail) {
    if (!is_lasting_path(path) || !in_detail) {
        return {};
    }
    const std::string name = path.substr(0, path.find('/'));
    const Ptr<EntityRoute> route = route_of(name);
    if (!route->is_open()) {
        return describe_missing_host(name);
    }
    const size_t count = route->way().proxies.size();
    PartitionHost *host = count > 0 ? shared_.system->extensions().find<PartitionHost>() : nullptr;
    return host ? host->explain_partition(host_path(name), hash_of_entity(path.substr(name.size() + 1)) % count) : "";
}

// The path tells whether a proxy or a route of this node has sent the message. Its hops do not, because an entity can
// forward its own message anywhere.
Ref EntityDirectory::find_next_host(const Envelope &unsent, std::string_view path) {
    System &system = *shared_.system;
    const std::string entity(addressed_entity(unsent));
    const std::string name = entity.substr(0, entity.find('/'));
    const std::string instance = std::string("/") + kInstanceName;
    const std::string proxy(path.ends_with(instance) ? path.substr(0, path.size() - instance.size()) : "");
    if (!entity.empty() &&
        (path == "/entities/" + entity || proxy.starts_with(host_path(name) + "/" + std::string(kProxyPrefix)))) {
        return make_counted<EntityRef>(system, route_of(name), entity.substr(name.size() + 1));
    }
    const Result<Ref> found = proxy.empty() ? Result<Ref>(Ref()) : system.resolve(proxy);
    const Cell *own = found.ok() ? Cell::from(found.value().get()) : nullptr;
    return own && own->is_proxy() && is_among_hops(*own, unsent) ? found.value() : Ref();
}

// A program may send and close at once. The actor limits the wait.
void EntityDirectory::drain(std::shared_ptr<void> hold) {
    if (shared_.system->guardians().closing()) {
        return;
    }
    {
        const std::lock_guard lock(mutex_);
        if (!has_spawned_) {
            return;
        }
        drain_.swap(hold);
    }
    wake();
}

bool EntityDirectory::is_draining() const {
    const std::lock_guard lock(mutex_);
    return drain_.use_count() > 0;
}

void EntityDirectory::end_drain() {
    std::shared_ptr<void> hold;  // released after the lock
    const std::lock_guard lock(mutex_);
    hold.swap(drain_);
}

void EntityDirectory::close(Nanos) {
    decltype(entries_) entries;
    Ptr<Cell> actor;
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        entries.swap(entries_);
        taken_.change([](Routes &taken) { taken.clear(); });
        actor = std::move(actor_);
    }
    end_drain();
    for (const auto &[name, entry] : entries) {
        entry.route->close();
    }
}

}  // namespace motet
