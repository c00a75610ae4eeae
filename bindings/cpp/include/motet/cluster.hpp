// Cluster: which nodes belong together, which of them are up, and which can be reached. See motet/cluster.h.
//
//     system.cluster().join_seeds({"motet.tcp://shop@10.0.0.1:2551"});
//     system.cluster().wait_up(30s);
//     for (const motet::cluster::Member &member : system.cluster().state().members) {
//         std::cout << member.address << " is " << member.status << "\n";
//     }
//
// An actor that subscribes to "cluster" first receives a ClusterState, and then a message for each change, such as
// MemberUp.
//
// Threads: every function may be called from any thread.
#pragma once

#include <motet/cluster.h>
#include <motet/discovery.hpp>
#include <motet/quorum_lease.hpp>
#include <motet/signals.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace motet {

// Values that a member shares with all others, by key. A value has any bytes.
using MemberData = std::map<std::string, std::string>;

// The statement of a member (monitor) that another member (subject) does not respond. A single suspicion does not make
// a member unreachable.
struct Suspicion {
    std::string monitor;
    std::string subject;
    std::string reason;
    MOTET_FIELDS(monitor, subject, reason)
};

// What a subscriber of "cluster" receives first: one ClusterState, or the events that lead to this state.
enum class InitialState : std::int32_t {
    as_snapshot = MOTET_INITIAL_STATE_AS_SNAPSHOT,
    as_events = MOTET_INITIAL_STATE_AS_EVENTS,
};

// The membership of a system. It does not own the system.
class Cluster {
  public:
    explicit Cluster(motet_system_t *system) : system_(system) {}

    // Joins the cluster of the node at this address. A node that joins its own address starts a new cluster. Does not
    // wait until the node is up: use wait_up().
    void join(const std::string &address) const {
        detail::check(motet_cluster_join(system_, detail::to_text(address)));
    }

    // Joins a cluster through seed nodes. The first one that is a member admits this node.
    void join_seeds(const std::vector<std::string> &seeds) const;

    // Makes this node leave the cluster in order, or the member at an address.
    void leave() const { detail::check(motet_cluster_leave(system_, nullptr)); }
    void leave(const std::string &address) const {
        detail::check(motet_cluster_leave(system_, detail::to_text(address)));
    }

    // Declares a member down. Use it only if the member no longer runs.
    void down(const std::string &address) const {
        detail::check(motet_cluster_down(system_, detail::to_text(address)));
    }

    // Prepares the shutdown of the whole cluster. From then on, no node can join or become up.
    void prepare_for_full_shutdown() const { detail::check(motet_cluster_prepare_for_full_shutdown(system_)); }

    // Subscribes an actor of this system to "cluster", as Events::subscribe() does. initial: what it receives first.
    void subscribe(const Ref &subscriber, InitialState initial) const {
        detail::check(motet_cluster_subscribe(system_, subscriber.get(), static_cast<std::int32_t>(initial)));
    }

    // Calls a function once: on_up() when this node is up and may act, on_removed() when this node was removed from its
    // cluster or its system has ended. If that has happened already, the function is called at once. Otherwise it runs
    // on a thread of the engine, so it must not block.
    template <class = void> void on_up(std::function<void()> call) const {
        call_back(motet_cluster_on_up, std::move(call));
    }
    template <class = void> void on_removed(std::function<void()> call) const {
        call_back(motet_cluster_on_removed, std::move(call));
    }

    // Sets the lookup of nodes for cluster.discovery.method = "custom". Replaces a previous one. It is kept until
    // another one is set, or the system has ended.
    template <class = void> void set_discovery(std::shared_ptr<Discovery> discovery) const;

    // The quorum lease. Check it before each act that two nodes must never do at the same time.
    [[nodiscard]] QuorumLease quorum_lease() const { return QuorumLease(system_); }

    // Waits until this node is up and may act (motet/quorum_lease.hpp). If the node is up but may not act yet, the call
    // waits for that too, but at most 2 s longer. It also waits until the tables of the rows that this node hosts
    // exist. Do not call it in a handler. Throws Code::timeout; join_refused with the reason; invalid_state if a
    // table cannot be used; or closed. A client is up while it knows the members, and one of them answers.
    void wait_up(std::chrono::milliseconds timeout = std::chrono::seconds(20)) const {
        detail::check(motet_cluster_wait_up(system_, Duration(timeout).nanoseconds()));
    }

    // The present state as this node sees it.
    template <class = void> [[nodiscard]] cluster::ClusterState state() const { return report().state; }

    // Shares a small value of this node with all members, such as the port of another service, or replaces it. See
    // motet/cluster.h for the limits. It may be called before the node joins.
    void set_data(const std::string &key, std::string_view value) const {
        detail::check(motet_cluster_set_data(system_, detail::to_text(key),
                                             reinterpret_cast<const std::uint8_t *>(value.data()), value.size()));
    }
    // Removes a value of this node, if there is one.
    void remove_data(const std::string &key) const {
        detail::check(motet_cluster_remove_data(system_, detail::to_text(key)));
    }

    // The data of all members that have some, by address: data().at(address).at("port").
    template <class = void> [[nodiscard]] std::map<std::string, MemberData> data() const;

    // The present suspicions, with their reasons.
    template <class = void> [[nodiscard]] std::vector<Suspicion> suspicions() const { return report().suspicions; }

    // The present state as JSON. See motet_cluster_snapshot().
    [[nodiscard]] std::string snapshot() const {
        return detail::made_text([&](motet_bytes_t **out) { return motet_cluster_snapshot(system_, out); });
    }

  private:
    struct Report {
        cluster::ClusterState state;
        std::map<std::string, std::map<std::string, std::vector<char>>> data;
        std::vector<Suspicion> suspicions;
        MOTET_FIELDS(state, data, suspicions)
    };

    template <class = void> [[nodiscard]] Report report() const {
        return detail::read_report<Report>(system_, motet_cluster_report);
    }

    using CallBack = motet_error_t *(*)(motet_system_t *, motet_cluster_fn, void *, motet_release_fn);
    template <class = void> void call_back(CallBack at, std::function<void()> call) const {
        using Kept = std::function<void()>;
        detail::check(at(
            system_, [](void *argument) { (*static_cast<Kept *>(argument))(); }, new Kept(std::move(call)),
            [](void *argument) { delete static_cast<Kept *>(argument); }));
    }

    motet_system_t *system_;
};

inline void Cluster::join_seeds(const std::vector<std::string> &seeds) const {
    std::string joined;
    for (const std::string &seed : seeds) {
        joined += (joined.empty() ? "" : ",") + seed;
    }
    detail::check(motet_cluster_join_seeds(system_, detail::to_text(joined)));
}

template <class> void Cluster::set_discovery(std::shared_ptr<Discovery> discovery) const {
    using Kept = std::shared_ptr<Discovery>;
    auto kept = discovery == nullptr ? nullptr : std::make_unique<Kept>(std::move(discovery));
    const auto ask = [](motet_discovery_request_t *raw, void *argument) noexcept {
        DiscoveryRequest::Request::pass_on<DiscoveryRequest>(
            raw, [&](const DiscoveryRequest &request) { (*static_cast<Kept *>(argument))->lookup(request); });
    };
    const motet_discovery_fn function = kept ? +ask : nullptr;
    detail::check(motet_discovery_set(system_, function, kept.release(),
                                      [](void *argument) { delete static_cast<Kept *>(argument); }));
}

template <class> std::map<std::string, MemberData> Cluster::data() const {
    std::map<std::string, MemberData> data;
    for (const auto &[address, values] : report().data) {
        for (const auto &[key, value] : values) {
            data[address][key].assign(value.begin(), value.end());
        }
    }
    return data;
}

}  // namespace motet
