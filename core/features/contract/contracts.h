// Contracts holds the message types that a node has declared, and drives the Exchange that compares them with those of
// other nodes. Its actor is /system/contracts.
// Knows: the cluster, the events of remoting. Must never know: messages of programs.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "core/base/snapshot.h"
#include "core/cluster/driver/cluster.h"
#include "core/features/contract/exchange.h"
#include "core/features/contract/methods.h"
#include "core/features/contract/releases.h"
#include "core/local/actor/extensions.h"

namespace motet {

class Contracts final : public Extension {
  public:
    // Adds the extension to a system, with the schemas of its configuration. REQUIRES: remoting is not open yet, so
    // that no association is missed. Errors: those of declare() and System::spawn().
    static Status open(System &system);

    // Returns the extension of a node.
    static Contracts &of(System &system) { return *system.extensions().find<Contracts>(); }

    explicit Contracts(System &system);

    // Compares the types of the members too. REQUIRES: the cluster has not started.
    void attach(Ptr<Cluster> cluster);

    // Errors: INVALID, and those of Exchange::declare().
    Status declare(std::string_view schema);

    // Returns the declared types.
    contract::Catalog catalog() const;

    // Returns the types that differ from those of other nodes.
    std::vector<contract::Report> reports() const;

    // Checks a payload, if its type is declared and is MessagePack. Errors: TYPE_MISMATCH.
    Status check(std::string_view type, Bytes payload) const;

    // Returns the schema that reads a type by its present or a former name; nullptr if none is declared. It stays valid
    // as long as this object.
    const contract::Schema *reader_of(std::string_view type) const;

    // Returns what a reader may skip in the payloads of a class: what this node has retired if it hosts the class, and
    // otherwise what its hosts have.
    std::vector<std::string> retired_in(std::string_view of_class) const;

    // Returns whether a class has had a host of another release than this node's.
    bool has_other_host(std::string_view of_class) const;

    // Returns the entry of contract::Openings for the present hosts; nothing if none opens the name. It takes no lock.
    std::optional<bool> is_opened_by_all(std::string_view name) const;

    // Returns whether a request that this host does not allow should wait, because another release lists its name in
    // that option, or may turn out to. Like a call, it waits for a moment if this node has never heard of the name.
    bool is_allowed_elsewhere(std::string_view of_class, std::vector<std::string> contract::Hosting::*option,
                              std::string_view name) const;

    // Notes whether a class is one of tasks, and returns UNTRUSTED for one that is. Its calls would otherwise wait for
    // a host of entities that never comes.
    void set_tasks(const std::string &of_class, bool is_of_tasks);
    Status check_not_tasks(const std::string &of_class) const;

    // Returns a number that rises with each declaration. It takes no lock.
    uint64_t revision() const { return revision_.load(); }

    const contract::Methods &methods() const { return methods_; }
    contract::Releases &releases() const { return releases_; }

    // See ClusterHooks::vet.
    void vet(const Member &joiner, std::function<void(Status)> answer);

    // A node that refuses must know the types of the members, because it checks later declarations against them.
    bool is_ready() const override { return is_ready_.load(std::memory_order_relaxed); }
    void close(Nanos) override;

  private:
    class Actor;

    Status spawn_actor();
    void update_openings(bool lacks_catalogs) MOTET_REQUIRES(mutex_);
    void publish();
    void wake();
    Code receive(Context &context, const Envelope &envelope);
    void carry_out(Context &context, const contract::Exchange::Effects &effects);
    void learn(const contract::Catalog &other, bool is_of_member);
    void send_reports(const Ref &subscriber, TypeRange events);
    Ptr<Cluster> cluster() const;

    System &system_;
    const contract::Mode mode_;
    std::atomic<bool> is_ready_{true};
    std::atomic<uint64_t> revision_{0};
    mutable contract::Releases releases_;
    Snapshot<contract::Openings> openings_;
    contract::Methods methods_{*this, system_.clock()};

    mutable std::mutex mutex_;
    contract::Exchange exchange_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> actor_ MOTET_GUARDED_BY(mutex_);  // nullptr without remoting, and after close()
    Ptr<Cluster> cluster_ MOTET_GUARDED_BY(mutex_);
    std::set<std::string> task_classes_ MOTET_GUARDED_BY(mutex_);
    bool is_woken_ MOTET_GUARDED_BY(mutex_) = false;
    std::map<UniqueAddress, std::function<void(Status)>> answers_ MOTET_GUARDED_BY(mutex_);  // of vet()
};

}  // namespace motet
