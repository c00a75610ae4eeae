#include <motet/cluster.h>

#include <algorithm>
#include <map>
#include <msgpack.hpp>
#include <string>
#include <vector>

#include "capi/src/callback.h"
#include "capi/src/objects.h"
#include "core/base/config/cluster_use.h"
#include "core/base/config/value.h"
#include "core/cluster/driver/cluster.h"
#include "core/cluster/state/event_body.h"
#include "core/cluster/state/snapshot_json.h"

using motet::Address;
using motet::Cluster;
using motet::ClusterSnapshot;
using motet::Member;
using motet::Milestone;
using namespace motet::capi;

// The texts are created once, so that the returned pointers are valid as long as the state.
struct motet_cluster_picture {
    struct Entry {
        std::string address;
        std::string status;
    };
    std::vector<Entry> members;
    std::string leader;
};

namespace {

// Runs a command for the member at an address; NULL: this node, if that is allowed.
using Command = Status (Cluster::*)(const Address &);

motet_error_t *command(motet_system_t *system, const char *address, Command what, bool own_if_null) {
    return on_cluster(system, {}, [&](Cluster &cluster) -> Status {
        if (address == nullptr) {
            return own_if_null ? (cluster.*what)(cluster.self().address) : null_argument("address");
        }
        Result<Address> parsed = Address::parse(motet::full_address(address, cluster.self().address.system));
        return parsed.ok() ? (cluster.*what)(parsed.value()) : std::move(parsed.status());
    });
}

// Returns a member of a state by its index; nullptr if there is none.
const motet_cluster_picture::Entry *entry(const motet_cluster_state_t *state, int64_t index) {
    return index >= 0 && index < motet_cluster_state_size(state) ? &state->members[static_cast<size_t>(index)]
                                                                 : nullptr;
}

// Stores in *out what describe() creates from the present state of the cluster.
template <typename Description, typename Describe>
motet_error_t *describe_cluster(motet_system_t *system, Description **out, Describe describe) {
    return on_cluster(system, {cleared(out)}, [&](Cluster &cluster) -> Status {
        *out = new Description{describe(cluster.snapshot())};
        return {};
    });
}

motet_cluster_picture picture_of(const ClusterSnapshot &snapshot) {
    motet_cluster_picture picture{{}, snapshot.leader ? snapshot.leader->text() : ""};
    for (const Member &member : snapshot.members) {
        picture.members.push_back({member.node.address.text(), status_name(member.status)});
    }
    return picture;
}

std::string encode_cluster_report(const ClusterSnapshot &snapshot) {
    std::map<std::string, std::map<std::string, std::vector<char>>> data;  // a vector of char is packed as bytes
    for (const Member &member : snapshot.members) {
        for (const auto &[key, value] : member.data) {
            data[member.node.address.text()][key].assign(value.begin(), value.end());
        }
    }
    std::vector<std::map<std::string, std::string>> suspicions;
    for (const motet::Suspicion &known : snapshot.suspicions()) {
        suspicions.push_back(
            {{"monitor", known.observer.text()}, {"subject", known.subject.text()}, {"reason", known.reason()}});
    }
    msgpack::sbuffer buffer;
    msgpack::packer packer(buffer);
    packer.pack_map(3).pack("data").pack(data).pack("suspicions").pack(suspicions).pack("state");
    const motet::ByteVector state = encode_state(snapshot);
    return std::string(buffer.data(), buffer.size()).append(state.begin(), state.end());
}

motet_error_t *call_at(motet_system_t *system, Milestone milestone, motet_cluster_fn call, void *argument,
                       motet_release_fn release) {
    return guard([&]() -> Status {
        const auto c_call = motet::make_counted<Callback<motet_cluster_fn>>(call, argument, release);
        if (call == nullptr) {
            return null_argument("call");
        }
        Result<Ptr<Cluster>> cluster = find_cluster(system);
        if (!cluster.ok()) {
            return std::move(cluster.status());
        }
        cluster.value()->when(milestone, [c_call] { c_call->run(); });
        return {};
    });
}

}  // namespace

Result<Ptr<Cluster>> motet::capi::find_cluster(const motet_system_t *system) {
    Result<Ptr<Node>> node = find_node(system);
    if (!node.ok()) {
        return std::move(node.status());
    }
    if (Ptr<Cluster> cluster = node.value()->cluster()) {
        return cluster;
    }
    return Status(Code::INVALID_STATE,
                  "this system cannot be a member of a cluster: cluster.enabled or remote.enabled is off, or "
                  "cluster.client.enabled or cluster.client.initial-contacts makes it a client of one");
}

motet_error_t *motet_cluster_join(motet_system_t *system, const char *address) {
    return command(system, address, &Cluster::join, false);
}

motet_error_t *motet_cluster_join_seeds(motet_system_t *system, const char *seeds) {
    return on_cluster(system, {{"seeds", seeds}}, [&](Cluster &cluster) -> Status {
        Result<std::vector<Address>> addresses =
            Address::parse_all(motet::full_addresses(seeds, cluster.self().address.system));
        return addresses.ok() ? cluster.join(addresses.value()) : std::move(addresses.status());
    });
}

motet_error_t *motet_cluster_prepare_for_full_shutdown(motet_system_t *system) {
    return on_cluster(system, {}, [&](Cluster &cluster) { return cluster.prepare_for_shutdown(); });
}

motet_error_t *motet_cluster_subscribe(motet_system_t *system, const motet_ref_t *subscriber, int32_t initial) {
    if (initial == MOTET_INITIAL_STATE_AS_SNAPSHOT) {
        return motet_system_subscribe(system, subscriber, "cluster");
    }
    return guard({{"subscriber", subscriber}}, [&]() -> Status {
        if (initial != MOTET_INITIAL_STATE_AS_EVENTS) {
            return {Code::INVALID, "initial " + std::to_string(initial) + " is none of MOTET_INITIAL_STATE_*"};
        }
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok()) {
            return std::move(node.status());
        }
        Result<Ptr<Cluster>> cluster = find_cluster(system);
        if (!cluster.ok()) {
            return std::move(cluster.status());
        }
        if (Status local = check_subscriber(node.value()->system(), subscriber); !local.ok()) {
            return local;
        }
        cluster.value()->subscribe_with_events(*to_actor(subscriber));
        return {};
    });
}

motet_error_t *motet_cluster_on_up(motet_system_t *system, motet_cluster_fn call, void *argument,
                                   motet_release_fn release) {
    return call_at(system, Milestone::up, call, argument, release);
}

motet_error_t *motet_cluster_on_removed(motet_system_t *system, motet_cluster_fn call, void *argument,
                                        motet_release_fn release) {
    return call_at(system, Milestone::removed, call, argument, release);
}

motet_error_t *motet_cluster_leave(motet_system_t *system, const char *address) {
    return command(system, address, &Cluster::leave, true);
}

motet_error_t *motet_cluster_down(motet_system_t *system, const char *address) {
    return command(system, address, &Cluster::down, false);
}

motet_error_t *motet_cluster_wait_up(motet_system_t *system, int64_t timeout_ns) {
    return guard([&]() -> Status {
        const Ptr<Node> node = systems().find(system);
        if (Status of_store = node ? node->store_error() : Status(); !of_store.ok()) {
            return of_store;
        }
        if (node && node->closed() && node->cluster()) {
            if (Status ended = node->cluster()->wait_up(0); ended.code() == Code::JOIN_REFUSED) {
                return ended;  // the refusal has closed it
            }
        }
        if (node && motet::is_cluster_client(node->system().config())) {
            return node->wait_up(to_timeout(timeout_ns));
        }
        Result<Ptr<Cluster>> cluster = find_cluster(system);
        return cluster.ok() ? node->wait_up(to_timeout(timeout_ns)) : std::move(cluster.status());
    });
}

motet_error_t *motet_cluster_set_data(motet_system_t *system, const char *key, const uint8_t *data, size_t size) {
    return on_cluster(system, {{"key", key}, {"data", data, size}}, [&](Cluster &cluster) {
        return cluster.set_data(key, std::string(reinterpret_cast<const char *>(data), data ? size : 0));
    });
}

motet_error_t *motet_cluster_remove_data(motet_system_t *system, const char *key) {
    return on_cluster(system, {{"key", key}}, [&](Cluster &cluster) { return cluster.set_data(key, std::nullopt); });
}

motet_error_t *motet_cluster_report(motet_system_t *system, motet_bytes_t **out) {
    return describe_cluster(system, out, encode_cluster_report);
}

motet_error_t *motet_cluster_snapshot(motet_system_t *system, motet_bytes_t **out) {
    return describe_cluster(system, out, [](const ClusterSnapshot &snapshot) { return to_json(snapshot); });
}

motet_error_t *motet_cluster_state(motet_system_t *system, motet_cluster_state_t **out) {
    return describe_cluster(system, out, picture_of);
}

int64_t motet_cluster_state_size(const motet_cluster_state_t *state) {
    return state != nullptr ? static_cast<int64_t>(state->members.size()) : 0;
}

const char *motet_cluster_state_address(const motet_cluster_state_t *state, int64_t index) {
    const auto *member = entry(state, index);
    return member != nullptr ? member->address.c_str() : nullptr;
}

const char *motet_cluster_state_status(const motet_cluster_state_t *state, int64_t index) {
    const auto *member = entry(state, index);
    return member != nullptr ? member->status.c_str() : nullptr;
}

const char *motet_cluster_state_leader(const motet_cluster_state_t *state) {
    return state != nullptr && !state->leader.empty() ? state->leader.c_str() : nullptr;
}

void motet_cluster_state_free(motet_cluster_state_t *state) { delete state; }
