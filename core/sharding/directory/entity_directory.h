// EntityDirectory has the names of entities that this node hosts or sends to, with a route for each.
//
// Its actor, /system/entities, finds the ways of these routes and answers the questions of other nodes
// (entity_finder.h). It is created at the first use, so a node without entities has no cost.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/snapshot.h"
#include "core/cluster/state/available_nodes.h"
#include "core/sharding/partition/entity_route.h"
#include "core/sharding/placement/partition_settings.h"

namespace motet {

// All methods can be called from any thread.
class EntityDirectory final : public EntityProvider {
  public:
    struct Entry {
        Ptr<EntityRoute> route;
        EntityRoute::Way hosted = {};     // empty unless the program has hosted the name here
        PartitionSettings settings = {};  // with which it has done so

        bool is_hosted() const { return hosted.router && !hosted.router->stopped(); }
    };

    // For Module::extend.
    static Result<Ptr<Extension>> make(const Config &) { return Ptr<Extension>(make_counted<EntityDirectory>()); }
    static EntityDirectory &of(System &system);

    // Spawns the proxies of this node below /user, and returns their parent. REQUIRES: the node can be a member.
    // Errors: those of PartitionHost::spawn().
    Result<Ptr<Cell>> host(const PartitionSettings &settings, Cell &user, const Props &props, const std::string &name);

    // EntityProvider
    Ptr<EntityGroup> group(std::string_view name) override;
    bool is_open_to_clients(std::string_view name) const override;
    Opening opening_of(std::string_view name, std::string_view type) const override;
    bool lacks_store(const std::string &name) const override;
    bool shares_entities(const Address &node) const override { return nodes_->has_peer(node); }
    void join_by_store() override;

    // Extension
    Status start(System &system) override;
    std::string explain_wait(const std::string &path, bool in_detail) override;
    Ref find_next_host(const Envelope &unsent, std::string_view path) override;
    void drain(std::shared_ptr<void> hold) override;
    void close(Nanos) override;

    // Returns why this node has no way to the entities with a name.
    std::string describe_missing_host(const std::string &name) const;

    // ---- For the actor

    // It calls this before it first reads the entries.
    void attach(Cell &actor);

    // Returns the entries that are hosted, need a way, or were taken before. From then on, only the actor changes the
    // ways of their routes, until it calls forget() for them.
    std::vector<Entry> take_entries();
    void forget(const std::vector<std::string> &names);

    // Keeps the names that a member has reported, for errors.
    void note_names(const Address &member, std::set<std::string> names);

    // Lets the shutdown continue.
    void end_drain();
    bool is_draining() const;

  private:
    using Routes = std::map<std::string, Ptr<EntityRoute>, std::less<>>;

    Ptr<EntityRoute> route_of(std::string_view name);
    void wake() MOTET_OUTWARD;

    EntityRoute::Shared shared_;
    AvailableNodes *nodes_ = nullptr;
    mutable std::mutex mutex_;
    std::map<std::string, Entry, std::less<>> entries_ MOTET_GUARDED_BY(mutex_);
    size_t prune_at_ MOTET_GUARDED_BY(mutex_) = 0;  // a number of entries
    // The routes whose ways the actor may change. These are the ones in use, so most references are made without the
    // lock. It changes only under the lock.
    Snapshot<Routes> taken_;
    std::map<Address, std::set<std::string>> reported_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> actor_ MOTET_GUARDED_BY(mutex_);
    bool has_spawned_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::shared_ptr<void> drain_ MOTET_GUARDED_BY(mutex_);
};

// Returns the way through the proxies below the actor that PartitionHost::spawn() has returned.
EntityRoute::Way way_through(const Ptr<Cell> &router);

}  // namespace motet
